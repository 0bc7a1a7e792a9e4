package tui

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/markup"
)

// TestEditorWritesToItsOriginalRoom covers rooms that are left or refused while the editor is open.
func TestEditorWritesToItsOriginalRoom(t *testing.T) {
	editor := filepath.Join(t.TempDir(), "editor")
	if err := os.WriteFile(editor, []byte("#!/bin/sh\necho for go alone > \"$1\"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("VISUAL", editor)
	for name, c := range map[string]struct {
		meanwhile      func(*app)
		open, tea, say string
	}{
		"nothing happens": {func(*app) {}, "go", "half", ""},
		"it is left":      {func(a *app) { a.applySessionEvent(client.Left{Room: "go"}) }, "tea", "half", "the edited text is in your draft in #go"},
		"it has gone":     {func(a *app) { a.st = a.st.Forget("go") }, "tea", "half", "the edited text is in your draft in #go"},
	} {
		t.Run(name, func(t *testing.T) {
			a, until := newOfflineApp(t, "tea", "")
			a.typed("half")
			a.st = a.st.Open("go").Take("go")
			a.openEditor()
			c.meanwhile(a)
			until("the editor has ended", func() bool { return !a.editor.open })
			if r := a.st.Room("go"); r == nil || r.Draft.String() != "for go alone" || a.st.Active != c.open || a.st.Room("tea").Draft.String() != c.tea || a.st.Notice != c.say {
				t.Errorf("in #%s with the notice %q: %+v", a.st.Active, a.st.Notice, a.st.Rooms)
			}
		})
	}
}

// TestFocusReturnsAfterTheEditor includes terminals that report only changes of focus.
func TestFocusReturnsAfterTheEditor(t *testing.T) {
	t.Setenv("VISUAL", "true")
	for _, term := range []string{"xterm-256color", "tmux-256color"} {
		t.Run(term, func(t *testing.T) {
			t.Setenv("TERM", term)
			t.Setenv("TMUX", "")
			t.Setenv("STY", "")
			a, until := newOfflineApp(t, "tea", "")
			a.openEditor()
			if !a.st.Blurred {
				t.Error("px is looked at while the editor has the terminal")
			}
			until("the editor has ended", func() bool { return !a.editor.open })
			if a.st.Blurred {
				t.Error("nobody looks at px")
			}
		})
	}
}

func TestInvalidUTF8FromEditorStaysVisible(t *testing.T) {
	a, s := newTestApp(t, 80, 24, chatState())
	defer s.Fini()
	a.editor.room = "general"
	a.applyEditedDraft([]byte("M\xfcller\n\xcf\xf0\xe8\xe2\xe5\xf2\n")) // Latin-1, Windows-1251
	if got, want := a.st.Current().Draft.String(), "M\ufffdller\n"+strings.Repeat("\ufffd", 6); got != want || markup.Clean(got) != want {
		t.Errorf("the line is %q, and reads %q", got, markup.Clean(got))
	}
}

// TestEditorCommandChoice expects the first installed editor among those configured, and vi if none is configured.
func TestEditorCommandChoice(t *testing.T) {
	there := t.TempDir()
	for _, name := range []string{"vi", "nano"} {
		if err := os.WriteFile(filepath.Join(there, name), []byte("#!/bin/sh\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for name, c := range map[string]struct{ visual, editor, path, want string }{
		"none is named":        {"", "", there, "vi"},
		"one with an argument": {"", "nano -w", there, "nano -w"},
		"both":                 {"vi", "nano", there, "vi"},
		"one of them is there": {"code --wait", "nano", there, "nano"},
		"none of them is":      {"code --wait", "emacs", there, "cannot find code or emacs: set EDITOR to your editor"},
		"not even vi":          {"", "", t.TempDir(), "cannot find vi: set EDITOR to your editor"},
	} {
		t.Setenv("PATH", c.path)
		t.Setenv("VISUAL", c.visual)
		t.Setenv("EDITOR", c.editor)
		words, err := editorCommand()
		got := strings.Join(words, " ")
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
