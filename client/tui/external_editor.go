package tui

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// editorExitTimeout is how long an editor may take to exit when the client shuts down.
const editorExitTimeout = 2 * time.Second

// editorOpenContextKey is the context key of the flag that WithEditor adds.
type editorOpenContextKey struct{}

// WithEditor returns a context for Run, and a function that reports whether an editor has
// the terminal. A SIGINT is meant for the editor then, though the terminal sends it to
// this process too.
func WithEditor(ctx context.Context) (with context.Context, open func() bool) {
	var flag atomic.Bool
	return context.WithValue(ctx, editorOpenContextKey{}, &flag), flag.Load
}

// externalEditorState is the state of an external editor.
type externalEditorState struct {
	open bool   // the editor owns the terminal
	file string // the file being edited; empty once its text is applied or no longer wanted
	room string // the room whose draft is being edited
}

// editorCommand returns the command line of the first installed editor among $VISUAL and $EDITOR, or vi if neither is
// set.
func editorCommand() (words []string, err error) {
	var missing []string
	for _, named := range []string{os.Getenv("VISUAL"), os.Getenv("EDITOR"), "vi"} {
		words = strings.Fields(named)
		// Skip unset variables. Do not fall back to vi if a configured editor is missing, since that user may not know
		// vi.
		if len(words) == 0 || named == "vi" && len(missing) > 0 {
			continue
		}
		if _, err := exec.LookPath(words[0]); err == nil {
			return words, nil
		}
		missing = append(missing, words[0])
	}
	return nil, fmt.Errorf("cannot find %s: set EDITOR to your editor", strings.Join(missing, " or "))
}

// openEditor edits the draft in $EDITOR. Events are still applied, but not drawn until the editor exits.
func (a *app) openEditor() {
	if a.st.Pending.Destination() != nil { // The room that it would edit for is not known.
		a.Say("the editor requires an open room")
		return
	}
	r := a.st.Current()
	words, err := editorCommand()
	if err != nil {
		a.Say("%v", err)
		return
	}
	name := strings.Join(words, " ")
	draft := a.st.Draft().String()
	file, err := writeDraftToTempFile(draft)
	if err == nil {
		err = a.screen.Suspend()
	}
	if err != nil {
		a.Say("%s: %v", name, err)
		return
	}
	a.editor.open, a.editor.file, a.editor.room = true, file, r.Name
	a.st = a.st.Focus(false)
	flag, _ := a.effects.Ctx.Value(editorOpenContextKey{}).(*atomic.Bool)
	if flag == nil {
		flag = new(atomic.Bool) // Run was called without WithEditor
	}
	flag.Store(true)
	noColor := a.opts.NoColor
	a.effects.Start(func(ctx context.Context) func() {
		err := runEditor(ctx, append(words, file), noColor)
		return func() {
			defer flag.Store(false) // mark the editor closed only once the terminal is back in raw mode, where Ctrl-C sends no SIGINT
			a.editorEnded(name, file, draft, err)
		}
	})
}

// runEditor runs an editor in the terminal until it ends.
func runEditor(ctx context.Context, command []string, noColor string) error {
	// SIGQUIT from the terminal is meant for the editor. Catch it rather than ignore it: an ignored
	// signal stays ignored in the editor.
	quit := make(chan os.Signal, 1)
	signal.Notify(quit, syscall.SIGQUIT)
	defer signal.Stop(quit)
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	if noColor != "" {
		cmd.Env = append(os.Environ(), "NO_COLOR="+noColor)
	}
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	// SIGHUP lets the editor restore the terminal when the client shuts down.
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGHUP) }, editorExitTimeout
	return cmd.Run()
}

// suspendScreenDuring suspends the screen while meanwhile runs, and reports whether it has the screen again.
func (a *app) suspendScreenDuring(meanwhile func()) bool {
	if err := a.screen.Suspend(); err != nil {
		a.Say("%v", err)
		return false
	}
	meanwhile()
	return a.resumeTerminal()
}

// resumeTerminal resumes the screen and reports whether it succeeded.
func (a *app) resumeTerminal() bool {
	a.canvas.Invalidate()
	if err := a.screen.Resume(); err != nil {
		a.opts.Logger.Error("cannot restore the screen", "err", err)
		a.quitting.lostScreen = true
		a.quitting.wanted, a.opts.RunsCluster = true, false // quitting cannot be confirmed without a screen
		return false
	}
	return true
}

// editorEnded resumes the screen and copies the edited text into the draft.
func (a *app) editorEnded(name, file, draft string, err error) {
	a.editor.open = false
	if !a.resumeTerminal() {
		return
	}
	a.chat.RegainFocus()
	wanted := a.editor.file == file
	a.editor.file = ""
	saved, readErr := os.ReadFile(file)
	switch {
	case !wanted: // the client switched to another cluster while the editor was open
		a.Say("%s; your edited text is saved in %s", a.st.Notice, file)
		return
	case err == nil && readErr == nil:
		a.applyEditedDraft(saved)
	case readErr == nil && string(saved) != draft:
		a.Say("%s: %v; the draft is unchanged, and the edited text is in %s", name, err, file)
		return
	default:
		a.Say("%s: %v; the draft is unchanged", name, errors.Join(err, readErr))
	}
	os.Remove(file)
}

// applyEditedDraft makes the editor's text the draft of the room in which the editor was opened. That room is no
// longer active if the user has been removed from it.
func (a *app) applyEditedDraft(saved []byte) {
	room, text := a.editor.room, string([]rune(string(saved))) // replaces invalid UTF-8 with U+FFFD
	if comms.IsPrivate(room) && a.st.Room(room) == nil {
		return // the user was removed from the room
	}
	a.st = a.st.Update(room, func(r *state.Room) { r.Draft = r.Draft.Set(strings.TrimRight(text, "\n")) })
	if room != a.st.Active {
		a.Say("the edited text is in your draft in %s", a.st.Label(room))
	}
}

// writeDraftToTempFile writes a draft into a new temporary file.
func writeDraftToTempFile(draft string) (path string, err error) {
	f, err := os.CreateTemp("", "px-*.txt")
	if err != nil {
		return "", err
	}
	_, err = f.WriteString(draft)
	return f.Name(), errors.Join(err, f.Close())
}
