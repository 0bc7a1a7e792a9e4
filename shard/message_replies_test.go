package shard

import (
	"slices"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
	"positivity-exchange/shard/roomlog/memlog"
)

// TestRepliesKeepTheirReference covers live events, history, edits and resends.
func TestRepliesKeepTheirReference(t *testing.T) {
	ada := loginAccount(t, run(t, optionsOn(t, memlog.NewStore().Open())).opts.Listener.Addr().String(), "ada")
	ada.join("go", nil)
	ada.post("a1", "lunch?")
	to := comms.Answer{User: "ada", Seq: 1}
	answer := comms.SendMessage{Room: "go", ID: "a2", Content: to.Content("yes"), Answers: 1}
	var got []string
	note := func(r comms.Record) {
		t.Helper()
		if what, _, ok := r.Answer(); !ok || what != to {
			t.Errorf("%q answers %+v", r.Content, what)
		}
		got = append(got, r.Content)
	}
	ada.send(answer)
	note(ada.message().Record())
	answer.Again = true
	ada.send(answer)
	note(ada.message().Record())
	for range 2 { // the second edit is a no-op
		if code := ada.change(comms.ChangeOf(2, "no")); code != "" {
			t.Error(code)
		}
	}
	ada.send(answer)
	for m := ada.message(); ; m = ada.message() {
		if m.ID == "a2" {
			note(m.Record())
			break
		}
	}
	page := ada.history(comms.History{Room: "go", From: 2, Limit: 9})
	if len(page.Records) != 2 {
		t.Errorf("the page has %+v", page.Records)
	}
	note(page.Records[0])
	if want := []string{"ada #1: yes", "ada #1: yes", "ada #1: no", "ada #1: no"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestReplyStaysInItsThread(t *testing.T) {
	opts := optionsOn(t, memlog.NewStore().Open())
	ada := loginAccount(t, run(t, opts).opts.Listener.Addr().String(), "ada")
	ada.join("go", nil)
	ada.post("a1", "lunch?")
	ada.send(comms.SendMessage{Room: "go", ID: "a2", Content: "ada #1: yes", Answers: 1, InThread: true})
	if m := ada.message(); m.Seq != 2 || !m.Fields.InThread() {
		t.Errorf("got %+v, want message 2 in its thread", m)
	}
	reaction := comms.Reaction{Seq: 2, Emoji: "👍"}.Fact()
	for _, change := range []comms.Fact{reaction, comms.ChangeOf(2, "no"), comms.DeletionOf(2)} {
		if code := ada.change(change); code != "" {
			t.Fatal(code)
		}
		if got := ada.history(comms.History{Room: "go", From: 2, Limit: 1}).Records[0]; !got.Fields.InThread() {
			t.Errorf("after %v: got %+v, want it in its thread", change, got)
		}
	}
	if code := ada.change(comms.ChangeOf(2, "back")); code != comms.CodeNotAllowed {
		t.Errorf("editing the deleted reply: got %q, want %q", code, comms.CodeNotAllowed)
	}
}

func TestOnlyRepliesInRoomsGetThreadField(t *testing.T) {
	for m, want := range map[comms.SendMessage]bool{
		{Room: "go", Answers: 1}: true,
		{Room: "go"}:             false,
		{Room: "go", ID: comms.Part{Of: "a", Number: 2, Count: 2}.ID()}: true,
		{Room: comms.Conversation("ada", "bob"), Answers: 1}:            false,
	} {
		m.InThread = true
		if got := withThreadField("", m, func(room string) bool { return group.IsDirect(room, nil) }).InThread(); got != want {
			t.Errorf("%+v: got %v, want %v", m, got, want)
		}
	}
}
