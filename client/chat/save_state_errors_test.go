package chat

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// TestUnusableStateDirectoryIsReported expects a notice at once, and an error at exit if text is lost.
func TestUnusableStateDirectoryIsReported(t *testing.T) {
	for name, c := range map[string]struct {
		typed string
		lost  string
	}{
		"a draft":   {"half a thought", "1 draft"},
		"nothing":   {"", ""},
		"a message": {"hello\nhello\n", "2 unsent messages"},
		"both":      {"hello\nhalf", "1 unsent message and 1 draft"},
	} {
		t.Run(name, func(t *testing.T) {
			f := chattest.Serve(t, "general")
			a, until := newOfflineFrontEnd(t, "general", "")
			ctx, cancel := context.WithCancel(t.Context())
			a.effects.Ctx, a.persist.name, a.opts.Routers = ctx, "", []string{f.Addr()}
			if err := os.WriteFile(os.Getenv("XDG_STATE_HOME"), nil, 0o600); err != nil { // a file in place of the directory
				t.Fatal(err)
			}
			a.logIn(f.Addr(), "ada", true)
			until("in the room", func() bool { r := a.st.Current(); return r != nil && r.Joined })
			if !strings.Contains(a.st.Notice, "not a directory") || !strings.HasSuffix(a.st.Notice, "; drafts and unsent messages will not be saved") {
				t.Errorf("the notice is %q", a.st.Notice)
			}
			f.Kill()
			until("the server is missed", func() bool { return !a.st.Router.Up })
			a.typed("\n" + c.typed) // Enter confirms the change of rooms
			err := a.saveAndStop(cancel)
			a.st = state.State{}
			a.persist, a.session = persistence{core: a.core}, nil
			switch {
			case c.lost == "" && err != nil:
				t.Errorf("nothing is lost: %v", err)
			case c.lost != "" && (err == nil || !strings.HasPrefix(err.Error(), "cannot save "+c.lost+": ")):
				t.Errorf("at the end: %v", err)
			}
		})
	}
}

// TestFullDiskIsReportedOnce matters because a notice hides the status line. A later failure is reported again.
func TestFullDiskIsReportedOnce(t *testing.T) {
	tempHome(t)
	a := newFrontEnd(t, state.State{})
	a.persist.openProfile("r:1", "ada")
	defer a.persist.profile.Close()
	full := filepath.Join(os.Getenv("XDG_STATE_HOME"), "positivity-exchange", "ada_r_1", "client.json.tmp")
	saves := func(draft string) (notice string) {
		a.st = a.st.Open("go").Edit(func(in lineedit.Input) lineedit.Input { return in.Set(draft) })
		a.st.Notice, a.persist.savedAt = "", time.Time{}
		a.persist.save(false) //nolint:errcheck // the test checks the notice
		return a.st.Notice
	}
	for range 2 {
		if err := os.Mkdir(full, 0o700); err != nil { // makes writing the file fail
			t.Fatal(err)
		}
		if got := saves("half"); !strings.Contains(got, "client.json.tmp") {
			t.Errorf("at first the notice is %q", got)
		}
		if got := saves("half a thought"); got != "" {
			t.Errorf("said again: %q", got)
		}
		if err := os.Remove(full); err != nil {
			t.Fatal(err)
		}
		if got := saves("a thought"); got != "" {
			t.Errorf("with room on the disk: %q", got)
		}
	}
}

// TestSecondClientOfAProfileSavesNothing also checks the error at its exit.
func TestSecondClientOfAProfileSavesNothing(t *testing.T) {
	tempHome(t)
	first, err := profile.Open("ada@r:1")
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	a := newFrontEnd(t, state.State{})
	a.persist.openProfile("r:1", "ada")
	a.st = a.st.Open("go").Edit(func(in lineedit.Input) lineedit.Input { return in.Set("half a thought") })
	_, cancel := context.WithCancel(t.Context())
	if err := a.saveAndStop(cancel); err == nil || !strings.Contains(err.Error(), "another client is already open with this username") {
		t.Errorf("at the end: %v", err)
	}
}

// TestSaveErrorOfPreviousProfileIsReported expects it when the next profile opens, which may be unwritable too, and
// again at exit.
func TestSaveErrorOfPreviousProfileIsReported(t *testing.T) {
	for next, also := range map[string]string{"r:2": "; " + profile.ErrInUse.Error(), "r:3": ""} {
		t.Run(next, func(t *testing.T) {
			tempHome(t)
			for _, place := range []string{"ada@r:1", "ada@r:2"} {
				first, err := profile.Open(place)
				if err != nil {
					t.Fatal(err)
				}
				defer first.Close()
			}
			a := newFrontEnd(t, state.State{})
			a.persist.openProfile("r:1", "ada")
			a.st = a.st.Open("go").Queue(client.Pending{Room: "go", ID: "1", Content: "hello"})
			a.persist.openProfile(next, "ada")
			lost := "cannot save 1 unsent message: " + profile.ErrInUse.Error()
			if a.st.Notice != lost+also {
				t.Errorf("the notice is %q", a.st.Notice)
			}
			_, cancel := context.WithCancel(t.Context())
			if err := a.saveAndStop(cancel); err == nil || err.Error() != lost {
				t.Errorf("at the end: %v", err)
			}
		})
	}
}

func TestSecondClientLosesOnlyItsOwnChanges(t *testing.T) {
	for typed, lost := range map[string]string{"": "", " and more": "1 draft"} {
		tempHome(t)
		first, err := profile.Open("ada@r:1")
		if err != nil {
			t.Fatal(err)
		}
		defer first.Close()
		if err := first.Save(state.Saved{
			Active: "go", Rooms: map[string]state.SavedRoom{"go": {Draft: "half a thought"}, "tea": {Draft: "/who", Aside: "a line"}},
			Outbox: []state.SavedMessage{{Room: "go", ID: "1", Text: "hello", Failed: "too long"}},
		}); err != nil {
			t.Fatal(err)
		}
		a := newFrontEnd(t, state.State{Page: state.PageChat})
		a.persist.openProfile("r:1", "ada")
		a.openInitialRoom()
		a.edit(func(in lineedit.Input) lineedit.Input { return in.Insert(typed) })
		_, cancel := context.WithCancel(t.Context())
		err = a.saveAndStop(cancel)
		if lost == "" && err != nil || lost != "" && (err == nil || !strings.HasPrefix(err.Error(), "cannot save "+lost+": ")) {
			t.Errorf("%q typed: %v", typed, err)
		}
	}
}

// TestFullDiskErrorNamesTheLostText expects a notice while the user types, and an error at exit about text that was
// not saved earlier.
func TestFullDiskErrorNamesTheLostText(t *testing.T) {
	for typed, lost := range map[string]string{"": "", " and more": "cannot save 1 draft: "} {
		tempHome(t)
		a := newFrontEnd(t, state.State{})
		a.persist.openProfile("r:1", "ada")
		a.st = a.st.Open("go").Edit(func(in lineedit.Input) lineedit.Input { return in.Set("half a thought") })
		if err := a.persist.save(true); err != nil {
			t.Fatal(err)
		}
		if err := os.Mkdir(filepath.Join(os.Getenv("XDG_STATE_HOME"), "positivity-exchange", "ada_r_1", "client.json.tmp"), 0o700); err != nil { // makes writing the file fail
			t.Fatal(err)
		}
		a.st = a.st.Open("tea").Open("go").Edit(func(in lineedit.Input) lineedit.Input { return in.Insert(typed) })
		a.persist.savedAt = time.Time{}
		a.persist.save(false) //nolint:errcheck // the test checks the notice
		if typed != "" && !strings.HasPrefix(a.st.Notice, "your input is not saved: ") {
			t.Errorf("while one writes, the notice is %q", a.st.Notice)
		}
		err := a.persist.leaveProfile()
		if lost == "" && err != nil || lost != "" && (err == nil || !strings.HasPrefix(err.Error(), lost)) {
			t.Errorf("%q typed: %v", typed, err)
		}
	}
}

// TestFailedSaveIsRetried also checks that a failure at exit is an error.
func TestFailedSaveIsRetried(t *testing.T) {
	dir := tempHome(t)
	a := newFrontEnd(t, state.State{})
	a.persist.openProfile("r:1", "ada")
	a.st = a.st.Open("go").Edit(func(in lineedit.Input) lineedit.Input { return in.Set("a draft") })
	home := filepath.Join(dir, "XDG_STATE_HOME")
	if err := os.Rename(home, home+"-away"); err != nil { // as if the disk were full
		t.Fatal(err)
	}
	if err := a.persist.save(true); err == nil || a.st.Notice == "" {
		t.Errorf("saved nowhere: %v, %q", err, a.st.Notice)
	}
	if err := os.Rename(home+"-away", home); err != nil {
		t.Fatal(err)
	}
	if err := a.persist.save(true); err != nil {
		t.Error(err)
	}
	if saved, err := a.persist.profile.Load(); err != nil || saved.Rooms["go"].Draft != "a draft" {
		t.Errorf("%+v, %v", saved, err)
	}
	if err := a.persist.profile.Close(); err != nil {
		t.Fatal(err)
	}
}

func TestSaveWarningIsOnlyShownWhileItHolds(t *testing.T) {
	st := chatState().Update("general", func(r *state.Room) { r.Waiting = nil })
	a := newFrontEnd(t, st.Posted(client.Pending{Room: "general", ID: "long", Content: strings.Repeat("x", comms.MaxContent)}))
	a.persist.saver = &remoteState{}
	if _ = a.persist.save(false); a.st.Notice != "" {
		t.Errorf("a message in flight causes %q", a.st.Notice)
	}
	a.st.Now, a.persist.savedAt = a.st.Now.Add(time.Minute), time.Time{}
	if _ = a.persist.save(false); !strings.Contains(a.st.Notice, "unsent") {
		t.Errorf("an overdue message causes %q", a.st.Notice)
	}
	stored := testMessage("general", "ada", "x", 5)
	stored.ID, stored.Mine = "long", true
	a.Apply(stored)
	if _ = a.persist.save(false); a.st.Notice != "" {
		t.Errorf("a stored message leaves %q", a.st.Notice)
	}
}
