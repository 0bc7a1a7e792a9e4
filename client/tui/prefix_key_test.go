package tui

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client/state"
)

func TestPrefixKeyAddsAlt(t *testing.T) {
	const prefix, esc = "\x0f", "\x1b[27u"
	for name, c := range map[string]struct {
		keys, room, draft string
		overlay           int
	}{
		"the palette":               {prefix + "k", "general", "", state.OverlayPalette},
		"with a capital, as phones": {prefix + "K", "general", "", state.OverlayPalette},
		"only one key":              {prefix + "ahi", "go", "hi", state.OverlayNone},
		"a key without a shortcut":  {prefix + "ok", "general", "ok", state.OverlayNone},
		"a new line":                {"one" + prefix + "\rtwo", "general", "one\ntwo", state.OverlayNone},
		"Esc cancels":               {prefix + esc + "k", "general", "k", state.OverlayNone},
		"a second one cancels":      {prefix + prefix + "k", "general", "k", state.OverlayNone},
		"before a paste":            {prefix + "\x1b[200~a\x1b[201~k", "general", "ak", state.OverlayNone},
		"in a paste":                {"\x1b[200~" + prefix + "a\x1b[201~", "general", "a", state.OverlayNone},
		"Esc is no prefix":          {esc + "k", "general", "k", state.OverlayNone},
	} {
		a, s := newTestApp(t, 44, 22, chatState())
		a.receiveKeys(c.keys)
		if a.st.Active != c.room || a.st.Draft().String() != c.draft || a.st.Overlay != c.overlay {
			t.Errorf("%s: got %q in #%s with the overlay %d, want %+v", name, a.st.Draft().String(), a.st.Active, a.st.Overlay, c)
		}
		s.Fini()
	}
}

func TestStatusLineShowsThePrefix(t *testing.T) {
	a, s := newTestApp(t, 44, 22, chatState())
	defer s.Fini()
	a.Say("a notice")
	a.receiveKeys("\x0f")
	a.draw()
	if want := "Alt + next key · Alt-K rooms"; !strings.Contains(dump(s), want) {
		t.Errorf("want %q in:\n%s", want, dump(s))
	}
}

// TestSentenceAfterEscIsPostedWhole types each character separately, or each word at once as a phone's keyboard does.
func TestSentenceAfterEscIsPostedWhole(t *testing.T) {
	words := strings.Fields("a question about your salary good kind maybe hello 1 2 the Xmas OK OH OAuth OS [x] [Draft] [A]: über ] > _ я")
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		var sentence []string
		for range 1 + random.IntN(5) {
			sentence = append(sentence, words[random.IntN(len(words))])
		}
		want := strings.Join(sentence, " ") + "."
		chunks := strings.Split(want, "")
		if seed%4 == 0 {
			chunks = strings.SplitAfter(want, " ")
		}
		a, s := newTestApp(t, 80, 24, chatState())
		earlier := len(a.st.Room("general").Waiting)
		pause := func() time.Duration { return time.Duration(100+random.IntN(1901)) * time.Millisecond }
		sendWithPauses(t, a, 0, pause, append(append([]string{"\x1b"}, chunks...), "\r")...)
		waiting := a.st.Room("general").Waiting[earlier:]
		if len(waiting) != 1 || waiting[0].Content != want || a.st.Active != "general" {
			t.Errorf("seed %d: #general gets %+v and #%s is open, want %q in #general", seed, waiting, a.st.Active, want)
		}
		s.Fini()
	}
}
