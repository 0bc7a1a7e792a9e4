package chat

import (
	"slices"
	"time"

	"positivity-exchange/client/state"
)

// idleTimeout applies to terminals that do not report window focus: the window counts as focused for this long after
// a key press.
const idleTimeout = time.Minute

// userActivity tracks whether the user is watching the front end.
type userActivity struct {
	inputCount   int       // number of keys, clicks and pastes
	loginInputs  int       // inputCount when the login form was submitted
	lastInputAt  time.Time // time of the last key, click, paste or focus gain
	reportsFocus bool
	openedEarly  string // the last room that the user opened before the account's unread marks were known
}

func (a userActivity) hasInputSinceLogin() bool { return a.inputCount > a.loginInputs }

// RecordActivity records a key, click or paste, which implies that the window has focus. If the terminal had reported
// losing focus, that report was wrong, so focus is inferred from activity until the next report.
func (c *core) RecordActivity() {
	c.RecordInput()
	if c.st.Blurred {
		c.attention.reportsFocus = false
		*c.st = c.FocusedState()
	}
}

// RecordInput is like RecordActivity, but does not imply that the conversation is visible.
func (c *core) RecordInput() {
	c.attention.inputCount++
	c.RecordPresence()
}

// RecordPresence records an action that has no other effect, such as a movement of the pointer. Like any input, it
// clears on the user's other devices the marks of the messages that have arrived on this screen, and are still there.
func (c *core) RecordPresence() {
	c.attention.lastInputAt = c.opts.Now()
	*c.st = c.st.Acknowledge(slices.Concat(c.view.Records, c.view.Messages))
}

// FocusedState returns the state as it would be if the window had focus, with the visible records marked as read.
func (c *core) FocusedState() state.State {
	st := c.st.Focus(true)
	if c.view.Room == st.Active {
		st = st.Shown(c.view.Records)
	}
	return st
}

// Tick treats a front end that does not report focus as unfocused after idleTimeout. Such a front end must call it a
// few times a second. One that always reports focus, such as client/web, need not call it.
func (c *core) Tick() {
	if !c.attention.reportsFocus && !c.st.Blurred && c.opts.Now().Sub(c.attention.lastInputAt) > idleTimeout {
		*c.st = c.st.Focus(false)
	}
}

// SetFocus records the front end's report that its window has gained or lost focus.
func (c *core) SetFocus(focused bool) {
	c.attention.reportsFocus = true
	if *c.st = c.st.Focus(false); focused {
		c.attention.lastInputAt = c.opts.Now()
		*c.st = c.FocusedState()
	}
}

// RegainFocus records that the user has returned from another program, such as an editor, which received the
// terminal's focus events in the meantime.
func (c *core) RegainFocus() {
	c.attention.reportsFocus = c.opts.ReportsFocus
	*c.st = c.st.Focus(true) // assume focus, since the terminal reports only changes
	c.RecordActivity()
}

// Idle returns the time since the user's last activity.
func (c *core) Idle() time.Duration { return c.opts.Now().Sub(c.attention.lastInputAt) }

// InputIsStale reports whether the login or the cluster has changed without the user asking, so that input may be meant for
// the previous one. The front end should discard input until the user confirms, and then call ResumeInput.
func (c *core) InputIsStale() bool { return c.staleInput }

// ResumeInput ends the discarding of stale input, and clears the notice that explained it.
func (c *core) ResumeInput() { c.staleInput, c.st.Notice = false, "" }
