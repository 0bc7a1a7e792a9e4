package client_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// A server may reject an unknown command without repeating its room and tag.
func TestUnknownCommandAsksForAnUpgrade(t *testing.T) {
	c, s := connected(t, "s1")
	c.set(func() {
		c.intercept = func(server string, command comms.Command) comms.Event {
			if _, ok := command.(comms.SearchRoom); ok {
				return comms.Error{Code: comms.CodeUnknownType, Message: `no command is named "search_room"`}
			}
			return nil
		}
	})
	_, err := s.Search(t.Context(), comms.SearchRoom{Room: "go", Text: "x", Limit: 1})
	var refused *client.RefusedError
	if !errors.As(err, &refused) || !strings.Contains(err.Error(), "upgrade the server") {
		t.Errorf("got %v", err)
	}
	if _, err := s.History(t.Context(), comms.History{Room: "go", Limit: 1}); err != nil {
		t.Errorf("history afterwards: %v", err)
	}
}

func TestSearchFollowsRedirectAndRetries(t *testing.T) {
	c, s := connected(t, "s1", "s2")
	busy := 2
	c.set(func() {
		c.owner["tea"] = "s2"
		c.records["tea"] = []comms.Record{{Seq: 1, User: "bob", Content: "green"}}
		c.intercept = func(server string, command comms.Command) comms.Event {
			if q, ok := command.(comms.SearchRoom); ok && server == "s2" && busy > 0 {
				busy--
				return comms.Error{Code: comms.CodeNotReady, Message: "busy", Room: q.Room, Tag: q.Tag, Retry: 1}
			}
			return nil
		}
	})
	page, err := s.Search(t.Context(), comms.SearchRoom{Room: "tea", Text: "GREEN", Limit: 1})
	if err != nil || len(page.Records) != 1 || page.From != 1 {
		t.Errorf("got %+v, %v", page, err)
	}
	for _, q := range []comms.SearchRoom{{Room: "tea", Text: " ", Limit: 1}, {Room: "tea", Text: "x"}} {
		if _, err := s.Search(t.Context(), q); err == nil {
			t.Errorf("%+v was asked", q)
		}
	}
}

// The router's first rejection must not hide that the shard is the one that does not respond.
func TestQueryForgetsRoutersRejectionOnceTheRoomIsLocated(t *testing.T) {
	c, s := connected(t, "s1")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	hasRejected := false
	c.set(func() {
		c.intercept = func(_ string, command comms.Command) comms.Event {
			switch command := command.(type) {
			case comms.Locate:
				if !hasRejected && command.Room == "tea" {
					hasRejected = true
					return comms.Error{Code: comms.CodeNoShard, Room: command.Room, Message: "no shard is running"}
				}
			case comms.SearchRoom:
				cancel()
				return comms.SearchPage{Room: "other"} // not a response to the search
			}
			return nil
		}
	})
	_, err := s.Search(ctx, comms.SearchRoom{Room: "tea", Text: "x", Limit: 1})
	if _, isRefused := errors.AsType[*client.RefusedError](err); isRefused || !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want only the context's error", err)
	}
}
