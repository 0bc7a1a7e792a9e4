package tui

import (
	"strings"
	"testing"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/state"
)

func TestMessageIsDisplayedWithItsLastLine(t *testing.T) {
	for name, overlay := range map[string]int{"the room": state.OverlayNone, "copy mode": state.OverlayBare} {
		st := chatState().ReadAll().Update("general", func(r *state.Room) { r.Waiting = nil })
		for seq := uint64(5); seq < 40; seq++ {
			st = st.Apply(testMessage("general", "bob", "ticket", seq))
		}
		a, s := newTestApp(t, 80, 24, st)
		defer s.Fini()
		a.st = a.st.Apply(testMessage("general", "bob", "minutes\none\ntwo\n@ada please sign", 40))
		a.st = a.st.Update("general", func(r *state.Room) { r.Under = 1 })
		a.st.Overlay = overlay
		a.draw()
		if got := dump(s); !strings.Contains(got, "minutes") || a.st.Current().Mentions() != 1 {
			t.Errorf("%s: %d mentions, want 1, on\n%s", name, a.st.Current().Mentions(), got)
		}
		press(a, tcell.KeyPgDn)
		if got := a.st.Current().Mentions(); got != 0 {
			t.Errorf("%s: %d mentions after scrolling, want 0, on\n%s", name, got, dump(s))
		}
	}
}

func TestFoldShowsTheMention(t *testing.T) {
	log := strings.Repeat("a line of the log\n", 30)
	for _, text := range []string{
		log + "@ada please sign\n" + log,
		log + "```\n@ada is quoted\n```\n@ada please sign",
		strings.Repeat("word ", 1000) + "@ada please sign",
	} {
		a, s := newTestApp(t, 80, 24, chatState().Apply(testMessage("general", "bob", text, 5)))
		defer s.Fini()
		a.draw()
		if got := dump(s); !strings.Contains(got, "@ada please sign") || !strings.Contains(got, " more") {
			t.Errorf("the message is not folded around its mention:\n%s", got)
		}
	}
}

func TestMentionIsSeenWithItsFirstAndLastLine(t *testing.T) {
	for name, open := range map[string]func(*app){
		"the room":  func(*app) {},
		"copy mode": func(a *app) { a.st.Overlay = state.OverlayBare },
	} {
		a, s := newTestApp(t, 80, 24, room(1, 30))
		defer s.Fini()
		open(a)
		a.draw()
		a.st = a.st.Apply(testMessage("go", "bob", "@ada please sign\none\ntwo\nthe end", 31))
		isAbove := func() bool { // It draws a frame that leaves no trace.
			before := a.st
			a.draw()
			a.st = before
			return !strings.Contains(dump(s), "please sign")
		}
		for seq := uint64(32); !isAbove(); seq++ {
			a.st = a.st.Apply(testMessage("go", "bob", "ticket", seq))
		}
		a.draw()
		if got := dump(s); !strings.Contains(got, "the end") || a.st.Current().Mentions() != 1 {
			t.Errorf("%s: %d mentions, want 1, on\n%s", name, a.st.Current().Mentions(), got)
		}
		a.st = a.st.Update("go", func(r *state.Room) {
			r.ScrollTo(31, 0)
			r.Under = 1
		})
		a.draw()
		if got := dump(s); strings.Contains(got, "the end") || a.st.Current().Mentions() != 0 {
			t.Errorf("%s: %d mentions, want 0, on\n%s", name, a.st.Current().Mentions(), got)
		}
	}
}
