package shard

import (
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog/memlog"
)

// TestReactionsReachAllReaders checks that members get an event for each reaction, and that later readers find the
// reactions on the message.
func TestReactionsReachAllReaders(t *testing.T) {
	addr := serveOn(t, memlog.NewStore().Open())
	ada, bob, carol := loginAccount(t, addr, "ada"), login(t, addr, "bob"), login(t, addr, "carol")
	ada.join("go", nil)
	bob.join("go", nil)
	seq := ada.post("a1", "lunch?")
	hears := func(user, text string, want comms.Reaction) {
		t.Helper()
		m := bob.message()
		fact, _ := m.Fields.Fact()
		if to, reacts := fact.Reaction(); m.User != user || m.Content != text || !reacts || to != want {
			t.Errorf("got %+v", m)
		}
	}
	bob.message()
	thumbs, eyes := comms.Reaction{Seq: seq, Emoji: "👍"}, comms.Reaction{Seq: seq, Emoji: "👀"}
	back := eyes
	back.Back = true
	for _, step := range []struct {
		by   *testClient
		to   comms.Reaction
		text string // what other members receive; "" for no event
	}{
		{ada, thumbs, "reacted 👍 to ada's message"},
		{ada, thumbs, ""}, // a duplicate, as from a second device
		{ada, back, ""},
		{ada, eyes, "reacted 👀 to ada's message"},
		{ada, back, "removed 👀 from ada's message"},
	} {
		if code := step.by.change(step.to.Fact()); code != "" {
			t.Fatal(code)
		}
		if step.text != "" {
			hears("ada", step.text, step.to)
		}
	}
	if code := bob.change(thumbs.Fact()); code != "" {
		t.Fatal(code)
	}
	const all = `"reacted":5,"reactions":{"👍":["ada","bob?"]}`
	if got := carol.history(comms.History{Room: "go", From: seq, Limit: 1}).Records[0]; got.Fields != all || got.Content != "lunch?" {
		t.Errorf("a page has %+v", got)
	}
	whole, brief := carol.history(comms.History{Room: "go", From: 1, Limit: 100}), carol.history(comms.History{Room: "go", From: 1, Limit: 100, Brief: true})
	if got := brief.Records; len(whole.Records) != 5 || len(got) != 2 || got[0] != whole.Records[0] || got[1].Seq != 5 || got[1].Skipped != 3 {
		t.Errorf("a brief page has %+v", got)
	}
	if got := carol.history(comms.History{Room: "go", From: 2, Limit: 100, Brief: true}).Records; len(got) != 4 {
		t.Errorf("a brief page without the message has %+v", got)
	}
	carol.join("go", &comms.Position{})
	if got := carol.message(); got.Seq != seq || got.Fields != "" && got.Fields != all {
		t.Errorf("a late joiner got %+v", got)
	}
	if code := ada.change(comms.ChangeOf(seq, "dinner?")); code != "" {
		t.Fatal(code)
	}
	if got := carol.history(comms.History{Room: "go", From: seq, Limit: 1}).Records[0]; got.Content != "dinner?" || len(got.Fields.Reactions()) != 1 || got.Fields.Change() != comms.ChangeEdited {
		t.Errorf("edited: %+v", got)
	}
	if page, ok := bob.ask(comms.SearchRoom{Room: "go", Text: "reacted", Limit: 9}).(comms.SearchPage); ok && len(page.Records) > 0 {
		t.Errorf("a search finds reactions: %+v", page)
	}
	if code := ada.change(comms.ChangeOf(seq, "")); code != "" {
		t.Fatal(code)
	}
	if got := carol.history(comms.History{Room: "go", From: seq, Limit: 1}).Records[0]; got.Content != comms.DeletedWords || len(got.Fields.Reactions()) != 0 {
		t.Errorf("deleted: %+v", got)
	}
	for what, to := range map[string]comms.Reaction{"a deleted message": thumbs, "a reaction": {Seq: seq + 1, Emoji: "👍"}} {
		if code := ada.change(to.Fact()); code != comms.CodeNotAllowed {
			t.Errorf("a reaction to %s: %q", what, code)
		}
	}
	if code := ada.change(comms.Reaction{Seq: 999, Emoji: "👍"}.Fact()); code != comms.CodeBadRange {
		t.Errorf("a reaction to nothing: %q", code)
	}
}
