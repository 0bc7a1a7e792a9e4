package chat

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// ErrorText describes a request's error for the user.
func ErrorText(err error) string {
	var refused *client.RefusedError
	switch late := errors.Is(err, context.DeadlineExceeded); {
	case late && errors.As(err, &refused): // every attempt before the deadline was rejected
		return "not done yet: " + refused.Message
	case late:
		return "no answer from the cluster"
	}
	return err.Error()
}

// RoomErrorText formats an error about a room so that the room's label appears once.
func RoomErrorText(label string, err error) string {
	if text := err.Error(); strings.Contains(text, label) {
		return text
	}
	return label + ": " + err.Error()
}

// ReportNotice returns the notice that lists who received a report.
func ReportNotice(told []string) string {
	return strings.Join(told, ", ") + " knows of it; only you see that"
}

// DeleteRecent deletes a user's recent messages in a room, and returns a notice about the result.
func DeleteRecent(ctx context.Context, s *client.Session, room, user string, lately time.Duration) (text string, err error) {
	seqs, err := s.SaidBy(ctx, room, user, time.Now().Add(-lately))
	if err != nil || len(seqs) == 0 {
		return user + " has said nothing here lately", err
	}
	return fmt.Sprint(len(seqs), " deleted of what ", user, " has said"), s.Delete(ctx, room, seqs...)
}

// PublishNotice returns a notice with the address of a room's public web page.
func PublishNotice(ctx context.Context, s *client.Session, room string) string {
	address, err := s.PageAddress(ctx, room)
	if err != nil {
		return "nobody reads it on the web yet: " + ErrorText(err)
	}
	return "everybody reads it at " + address
}

// SetFact applies changes to a room's settings. If only is not empty, it requires the user named in the first change
// to be under that sanction.
func SetFact(ctx context.Context, s *client.Session, room, only string, changes []comms.Fact) error {
	if only != "" {
		facts, err := s.Facts(ctx, room)
		if user := strings.TrimPrefix(changes[0].Key, comms.FactRole); err != nil || !state.HasSanction(facts, user, only) {
			return cmp.Or(err, fmt.Errorf("%s is not %s here; px room %s lists who is", user, only, room))
		}
	}
	set := func(fact comms.Fact) error { return s.SetFact(ctx, room, fact) }
	list := func() ([]comms.Fact, error) { return s.Facts(ctx, room) }
	for _, fact := range changes {
		if err := state.SetWithFallback(fact, set, list); err != nil {
			return err
		}
	}
	return nil
}

// Rewrite replaces setFact for an edit or deletion of a message that may have several parts.
func Rewrite(ctx context.Context, s *client.Session, room, _ string, facts []comms.Fact) error {
	seqs, _ := facts[0].Messages()
	return s.Rewrite(ctx, room, seqs[0], facts[0].Value)
}

// WhereIs returns a sentence that names the shard serving a room. label is the room's display name.
func WhereIs(ctx context.Context, s *client.Session, room, label string) (text string, err error) {
	at, err := s.Where(ctx, room)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%s is served by %s at %s, epoch %d", label, at.Shard, at.Addr, at.Epoch), nil
}
