package tui

import (
	"time"

	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
)

// quitStopsCluster is the confirmation prompt for quitting while the process also serves other users.
const quitStopsCluster = "quitting stops the cluster for everyone: quit again to confirm"

// quitState tracks a request to quit and its confirmation.
type quitState struct {
	wanted      bool      // the user has asked to quit
	interrupted bool      // the request came from the interrupt key (Ctrl-C)
	question    string    // the last confirmation prompt
	askedAt     time.Time // when the prompt was last visible
	lostScreen  bool      // the terminal could not be resumed, so nothing may be drawn
	sawChat     bool      // the chat page has been shown; until then, stopping the cluster needs no confirmation
}

// confirmingQuit reports whether the current notice is the quit confirmation prompt.
func (a *app) confirmingQuit() bool { return a.st.Notice != "" && a.st.Notice == a.quitting.question }

// clearLineOrQuit clears the input line, which Undo can restore. It requests to quit instead if the line is empty. It
// also does so while keys are being discarded after an unexpected change of cluster, since the line on the screen is then not
// the one that the user was editing.
func (a *app) clearLineOrQuit() {
	if a.chat.InputIsStale() || a.st.Draft().Empty() {
		a.quitting.wanted, a.quitting.interrupted = true, true
		return
	}
	a.quitting.askedAt = time.Time{} // typing after the prompt cancels the confirmation
	a.editFocusedInput(func(in lineedit.Input) lineedit.Input { return in.Set("") })
}

// shouldQuit reports whether the program should exit. Quitting needs confirmation after an interrupt, and while the
// process serves other users. Confirmation is accepted while the prompt is visible and briefly afterwards, because
// the confirming key clears the prompt first.
func (a *app) shouldQuit() bool {
	q := &a.quitting
	q.sawChat = q.sawChat || a.st.Page == state.PageChat
	if q.wanted && (a.opts.RunsCluster && q.sawChat || q.interrupted) && a.opts.Now().Sub(q.askedAt) > noticeDuration {
		q.wanted, q.askedAt, q.question = false, a.opts.Now(), quitStopsCluster
		if !a.opts.RunsCluster {
			q.question = a.keyOf("interrupt") + " again quits"
		}
		a.Say("%s", q.question)
	}
	q.interrupted = false
	return q.wanted
}

// Quit requests the program to exit, which may need confirmation; see shouldQuit.
func (a *app) Quit() { a.quitting.wanted = true }

// finishActions waits briefly for the user's last actions, so that quitting does not abandon a deletion.
func (a *app) finishActions() {
	if a.chat.IsFinished() || a.editor.open {
		return
	}
	a.Say("finishing your last actions…")
	a.draw()
	a.chat.Finish()
}
