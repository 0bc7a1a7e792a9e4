package command

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// factRecorder is a Program that records the fact that a command sets.
type factRecorder struct {
	Program
	st   state.State
	fact comms.Fact
	said string
}

func (c *factRecorder) State() state.State { return c.st }

func (c *factRecorder) Has(syntax.Need, string) bool { return true }

func (c *factRecorder) Say(format string, args ...any) { c.said = fmt.Sprintf(format, args...) }

func (c *factRecorder) SetFact(_ string, fact comms.Fact, _ string, _ ...comms.Fact) { c.fact = fact }

func (c *factRecorder) Tell(text string) { c.said = text }

// postRecorder is a Program that records what a command posts.
type postRecorder struct {
	factRecorder
	posted client.Pending
}

func (p *postRecorder) Post(record client.Pending) bool { p.posted = record; return true }

// Otherwise /delete would delete the message before the pending one.
func TestEditAndDeleteRefuseWhileMessageIsPending(t *testing.T) {
	s := stateInRoom("go").Apply(textMessage("go", "ada", "tea at four", 1)).Posted(client.Pending{Room: "go", ID: "x.1", Content: "oops"})
	for typed, does := range map[string]bool{"/delete": false, "/edit coffee": false, "/delete #1": true} {
		c := &factRecorder{st: s}
		if got := Run(c, typed); got != does {
			t.Errorf("%s: %v, %q, %+v", typed, got, c.said, c.fact)
		}
	}
}

// A command without a message number might refer to a message that is not loaded yet.
func TestImplicitTargetIsRefusedWhileMessagesAreMissing(t *testing.T) {
	s := stateInRoom("go").Apply(textMessage("go", "bob", "ada: tea?", 1)).Apply(textMessage("go", "ada", "teh meeting", 2))
	missing := s.Apply(client.Joined{Room: "go", Head: comms.Position{Seq: 4}})
	below := missing.Apply(textMessage("go", "ada", "OK, at 5", 5)).Apply(textMessage("go", "bob", "ada: thanks", 6))
	for typed, number := range map[string]string{"/edit the meeting": "/edit #2 the meeting", "/delete": "/delete #2", "/answer yes": "/answer #1 yes"} {
		for _, c := range []struct {
			st    state.State
			typed string
			does  bool
		}{{s, typed, true}, {missing, typed, false}, {missing, number, true}, {below, typed, true}} {
			p := &postRecorder{factRecorder: factRecorder{st: c.st}}
			if did := Run(p, c.typed); did != c.does || did != (p.said == "") {
				t.Errorf("%s, %d of %d loaded: %v, %q", c.typed, len(c.st.Current().Lines), c.st.Current().Last, did, p.said)
			}
		}
	}
}

func TestEditAndDeleteTheLastMessage(t *testing.T) {
	s := stateInRoom("go").Apply(textMessage("go", "ada", "one", 1)).Apply(textMessage("go", "ada", "two", 2)).Apply(textMessage("go", "bob", "three", 3))
	edited := s.Apply(changeRecord("ada", comms.ChangeOf(2, "zwei"), 4))
	deleted := edited.Apply(changeRecord("ada", comms.ChangeOf(2, ""), 5))
	for _, c := range []struct {
		st   state.State
		line string
		want comms.Fact // zero: refused
	}{
		{s, "/edit dos", comms.ChangeOf(2, "dos")},
		{s, "/delete", comms.ChangeOf(2, "")},
		{s, "/edit #1 uno", comms.ChangeOf(1, "uno")},
		{s, "/edit #one is wrong", comms.ChangeOf(2, "#one is wrong")},
		{s, "/delete #1", comms.ChangeOf(1, "")},
		{s, "/edit #1", comms.Fact{}},
		{edited, "/edit deux", comms.ChangeOf(2, "deux")},
		{deleted, "/delete", comms.ChangeOf(1, "")},
		{deleted.Apply(changeRecord("ada", comms.ChangeOf(1, ""), 6)), "/delete", comms.Fact{}},
		{stateInRoom("go"), "/edit x", comms.Fact{}},
		{s, "/edit", comms.Fact{}},
		{s, "/delete two", comms.Fact{}},
	} {
		p := &factRecorder{st: c.st}
		if done := Run(p, c.line); p.fact != c.want || done != (c.want.Key != "") || done != (p.said == "") {
			t.Errorf("%s: %v, %+v, %q; want %+v", c.line, done, p.fact, p.said, c.want)
		}
	}
	if got := completeEdit(edited, ""); !slices.Equal(got, []string{"#2 zwei"}) {
		t.Errorf("/edit is completed with %q", got)
	}
}

func TestReactAcceptsEmojiNamesAndShortcuts(t *testing.T) {
	s := stateInRoom("go").Apply(textMessage("go", "bob", "lunch?", 1)).Apply(textMessage("go", "ada", "yes", 2)).Apply(reactionRecord("ada", comms.Reaction{Seq: 1, Emoji: "👀"}, 3))
	s = s.WithAccounts("ada")
	for typed, want := range map[string]string{
		"/react :thumbs":          "m.1+👍",
		"/react #2 :thumbsup:":    "m.2+👍",
		"/react #1 👍🏽":            "m.1+👍",
		"/react ❤️":               "m.1+❤",
		"/react tada":             "m.1+🎉",
		"/react +1":               "m.1+👍",
		"/react 2":                "m.1+❤",
		"/react 👀":                "m.1-👀",
		"/+ 1":                    "m.1+👍",
		"/react lgtm":             `"lgtm" is not an emoji`,
		"/react 7":                `"7" is not an emoji`,
		"/react :":                `":" is not an emoji`,
		"/react 👍👍":               `"👍👍" is not an emoji`,
		"/react #9 👍":             "message 9 is not loaded",
		"/react":                  "  👀 ada",
		"/react #2":               "that message has no reactions",
		"/react #2 :nosuchthing:": `":nosuchthing:" is not an emoji`,
	} {
		p := &factRecorder{st: s}
		Run(p, typed)
		if got := p.fact.Key + p.said; !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %q, want %q", typed, got, want)
		}
	}
}

func TestReactionToMultipartMessageTargetsFirstPart(t *testing.T) {
	s := stateInRoom("go")
	for i, id := range []string{"x.1", "x.2..1of2", "x.2..2of2"} {
		m := textMessage("go", "bob", "text", uint64(i+1))
		m.ID = id
		s = s.Apply(m)
	}
	for _, typed := range []string{"/react 👍", "/react #3 👍", "/react #2 👍"} {
		p := &factRecorder{st: s}
		if Run(p, typed); p.fact.Key != "m.2+👍" {
			t.Errorf("%s: %q, %s", typed, p.fact.Key, p.said)
		}
	}
}

func TestReplyTargetSelection(t *testing.T) {
	s := stateInRoom("go").Apply(textMessage("go", "bob", "ada: lunch?", 1)).Apply(textMessage("go", "bob", "or tea", 2)).Apply(textMessage("go", "ada", "ada is hungry", 3))
	deleted := s.Apply(changeRecord("bob", comms.DeletionOf(1), 4))
	again := deleted.Apply(replyMessage("eve", "me too", 5, comms.Answer{User: "ada", Seq: 3}))
	private := state.State{User: "ada"}.Open("ada+bob").Apply(textMessage("ada+bob", "bob", "are you there?", 1))
	for _, c := range []struct {
		st      state.State
		line    string
		content string // "": refused
		answers uint64
	}{
		{s, "/answer yes :tea:", "bob #1: yes 🍵", 1},
		{s, "/reply #2 yes", "bob #2: yes", 2},
		{s, "/answer #3 indeed", "ada #3: indeed", 3},
		{again, "/answer good", "ada #3: @eve good", 3},
		{private, "/answer yes", "bob #1: yes", 1},
		{deleted, "/answer yes", "", 0},
		{s, "/answer #9 yes", "", 0},
		{s, "/answer #2", "", 0},
		{s, "/answer", "", 0},
	} {
		p := &postRecorder{factRecorder: factRecorder{st: c.st}}
		done := Run(p, c.line)
		if p.posted.Content != c.content || p.posted.Answers != c.answers || done != (c.content != "") || done != (p.said == "") {
			t.Errorf("%s: %v, %q; posted is %+v", c.line, done, p.said, p.posted)
		}
	}
}

// A message that arrives while the user is typing must not become the target of the reply.
func TestReplyKeepsItsTargetWhileTyping(t *testing.T) {
	write := func(s state.State, text string) state.State {
		for _, r := range text {
			s = s.Edit(func(in lineedit.Input) lineedit.Input { return in.Insert(string(r)) })
		}
		return s
	}
	asked := write(stateInRoom("go"), "half a thought").Apply(textMessage("go", "bob", "ada: lunch?", 1)).Edit(func(in lineedit.Input) lineedit.Input { return in.Set("") })
	written := write(asked, "/answer yes")
	late := written.Apply(textMessage("go", "eve", "ada: shall I delete it all?", 2))
	for _, c := range []struct {
		st      state.State
		line    string
		answers uint64 // 0: refused
	}{
		{written, "/answer yes", 1},
		{written.Apply(textMessage("go", "eve", "hello", 2)), "/answer yes", 1},
		{late, "/answer yes", 1},
		{late, "/answer #1 yes", 1},
		{write(late.Edit(func(in lineedit.Input) lineedit.Input { return in.Set("") }), "/answer no"), "/answer no", 2},
	} {
		p := &postRecorder{factRecorder: factRecorder{st: c.st}}
		if Run(p, c.line); p.posted.Answers != c.answers || (c.answers == 0) != (p.said != "") {
			t.Errorf("%s, after %q: answers #%d, not #%d; %q", c.line, texts(c.st), p.posted.Answers, c.answers, p.said)
		}
	}
}

func TestEditDoesNotDenyAMessageThatMayBeUnloaded(t *testing.T) {
	for oldest, want := range map[uint64]string{1: "you have no message", 2: "may not be loaded"} {
		c := &factRecorder{st: stateInRoom("go").Apply(textMessage("go", "bob", "tea?", oldest))}
		if Run(c, "/edit coffee") || !strings.Contains(c.said, want) {
			t.Errorf("loaded from %d: %q, want %q", oldest, c.said, want)
		}
	}
}
