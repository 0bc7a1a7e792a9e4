package chat

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/client/markup"
)

// Say shows a notice in the status line, until the next key or for some seconds.
func (c *core) Say(format string, args ...any) { c.showNotice(NoticeChanged{}, format, args...) }

// Fail is like Say, for an error.
func (c *core) Fail(format string, args ...any) {
	c.showNotice(NoticeChanged{IsError: true}, format, args...)
}

func (c *core) showNotice(event NoticeChanged, format string, args ...any) {
	c.st.Notice = strings.Join(strings.Fields(markup.Clean(fmt.Sprintf(format, args...))), " ")
	if !c.opts.Remote {
		c.st.Notice = access.RewriteCommands(c.opts.Command, c.st.Connect.Router.String(), c.opts.Trust, c.st.Notice)
	}
	event.Text = c.st.Notice
	c.emit(event)
}

// errorText describes a request's error for the user's front end.
func (c *core) errorText(err error) string {
	if c.st.Browser {
		return BrowserErrorText(err)
	}
	return ErrorText(err)
}

// forUser is like errorText for an error that has already been formatted.
func (c *core) forUser(failure string) string {
	if c.st.Browser {
		return access.ForBrowser(failure)
	}
	return failure
}

// refuse shows a notice that explains why a command was rejected, and returns false.
func (c *core) refuse(format string, args ...any) bool {
	c.Fail(format, args...)
	return false
}

// Tell prints a command's output at the end of the active room.
func (c *core) Tell(text string) { c.printIn(c.st.Active, text) }

// printIn appends a local-only line to a room. If the user has since been removed from the room, it shows a notice
// instead.
func (c *core) printIn(room, text string) {
	if c.st.Room(room) == nil && (room != "" || !c.st.IsWithoutRoom()) {
		c.Say("%s", text)
		return
	}
	*c.st = c.st.Tell(room, text)
	c.emit(Output{text})
	c.ViewChanged()
}

// showError shows a request's error as a notice. It ignores client.ErrClosed, since the end of the session has
// already been reported.
func (c *core) showError(err error) {
	if !errors.Is(err, client.ErrClosed) {
		c.Fail("%s", c.errorText(err))
	}
}

// orShowError returns the callback then if err is nil, and otherwise a callback that shows err.
func (c *core) orShowError(err error, then func()) func() {
	if err != nil {
		return func() { c.showError(err) }
	}
	return then
}

// printResult runs a request in the background, and prints its result in the room that is active at the time of the
// call.
func (c *core) printResult(request func(context.Context) (text string, err error)) {
	active := c.st.Active
	c.effects.Request(func(ctx context.Context) func() {
		text, err := request(ctx)
		return c.orShowError(err, func() { c.printIn(active, text) })
	})
}

// keyHint returns separator, the key that is bound to action, and description, for use in a notice. It returns "" if
// the action has no key.
func (c *core) keyHint(separator, action, description string) string {
	if c.opts.KeyOf == nil || c.opts.KeyOf(action) == "" {
		return ""
	}
	return separator + c.opts.KeyOf(action) + " " + description
}
