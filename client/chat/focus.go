package chat

import (
	"time"

	"positivity-exchange/client/state"
)

// idleTimeout is how long after a key press a front end counts as focused if it does not report focus.
const idleTimeout = time.Minute

// userActivity tracks whether the user is watching the front end.
type userActivity struct {
	inputCount   int       // count of keys, clicks and pastes; a late response does not navigate if it has changed
	lastInputAt  time.Time // time of the last key, click, paste or focus gain
	reportsFocus bool
}

// RecordActivity records a key, click or paste, which implies focus. If the front end had reported losing focus, its
// reports are distrusted until the next one arrives.
func (c *core) RecordActivity() {
	c.attention.inputCount++
	if c.attention.lastInputAt = c.opts.Now(); c.st.Blurred {
		c.attention.reportsFocus = false
		*c.st = c.FocusedState()
	}
}

// FocusedState returns the state as it would be with focus, with the visible records marked as read.
func (c *core) FocusedState() state.State {
	st := c.st.Focus(true)
	if c.view.Room == st.Active {
		st = st.Shown(c.view.Records)
	}
	return st
}

// Tick must be called a few times a second. It treats a front end that does not report focus as unfocused after
// idleTimeout.
func (c *core) Tick() {
	if !c.attention.reportsFocus && !c.st.Blurred && c.opts.Now().Sub(c.attention.lastInputAt) > idleTimeout {
		*c.st = c.st.Focus(false)
	}
}

// SetFocus records the front end's report that it has gained or lost focus.
func (c *core) SetFocus(focused bool) {
	c.attention.reportsFocus = true
	if *c.st = c.st.Focus(false); focused {
		c.attention.lastInputAt = c.opts.Now()
		*c.st = c.FocusedState()
	}
}

// RegainFocus records that the user has returned from another program, which received the focus reports meanwhile.
func (c *core) RegainFocus() {
	c.attention.reportsFocus = c.opts.ReportsFocus
	*c.st = c.st.Focus(true) // only changes of focus are reported
	c.RecordActivity()
}

// Idle returns the time since the user's last activity.
func (c *core) Idle() time.Duration { return c.opts.Now().Sub(c.attention.lastInputAt) }

// InputIsStale reports whether the room or page has changed without the user asking, so that input may be meant for
// the previous one. The front end should discard input until the user confirms, and then call ResumeInput.
func (c *core) InputIsStale() bool { return c.staleInput }

// ResumeInput ends the discarding of stale input, and clears the notice that explained it.
func (c *core) ResumeInput() { c.staleInput, c.st.Notice = false, "" }
