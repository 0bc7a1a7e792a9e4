package chat

import (
	"context"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/comms"
)

// awayAfter is how long after the last key press a user counts as away for push notifications, even if the window has
// focus: the device may be unattended, or its connection may hang.
const awayAfter = 5 * time.Minute

// isAway reports whether the front end is unfocused or idle.
func (c *core) isAway() bool {
	return c.st.Blurred || c.opts.Now().Sub(c.attention.lastInputAt) > awayAfter
}

// Phone runs /push, which sends push notifications to the URL of an ntfy topic. "off" disables them, and "" prints
// the current setting.
func (c *commands) Phone(args string) bool {
	if !c.requireAccount() {
		return false
	}
	s := c.session
	if args == "" {
		failure := c.pushFailure
		c.printResult(func(ctx context.Context) (string, error) {
			phone, err := s.Phone(ctx)
			if failure != "" {
				return describePush(phone) + " " + pushFailureText(failure), err
			}
			return describePush(phone), err
		})
		return true
	}
	if args == "off" {
		args = ""
	} else if !strings.Contains(args, "://") {
		args = "https://" + args
	}
	phone, err := comms.ParsePhone(args)
	if err != nil {
		return c.refuse("%v", err)
	}
	c.pushFailure = ""
	c.printResult(func(ctx context.Context) (string, error) {
		if phone.URL == "" {
			return "Push notifications are off.", s.SetPhone(ctx, phone)
		}
		return describePush(phone) + " A test notification is being sent; if it does not arrive, check the URL.", s.SetPhone(ctx, phone)
	})
	return true
}

// handlePushFailure tells the user once that push notifications fail, if the event reports that.
func (c *Controller) handlePushFailure(told client.FactTold) {
	if told.Fact.Key != comms.FactPushFailure || told.Fact.Value == c.pushFailure {
		return
	}
	switch c.pushFailure = told.Fact.Value; {
	case c.pushFailure == "":
	case c.st.Current().Joined:
		c.Tell(pushFailureText(c.pushFailure))
	default:
		// Until the room is joined, a printed line would end up above its history, so use the status line.
		c.Fail("%s", pushFailureText(c.pushFailure))
	}
}

// describePush describes the user's push notification setting, or how to enable it.
func describePush(phone comms.Phone) string {
	switch phone = phone.Redacted(); {
	case phone.URL == "":
		topic := "ntfy.sh/" + comms.NewHookSecret()
		return "Push notifications are off. To enable them, install the ntfy app, subscribe to a hard-to-guess topic such as " + topic + ", and type /push " + topic
	case phone.Text:
		return "While you are away, mentions and direct messages are pushed to " + phone.URL + ", including the message text. /push off disables this."
	}
	return "While you are away, mentions and direct messages are pushed to " + phone.URL + ", without the message text. /push off disables this."
}

// hasPushCredentials reports whether a typed line is a /push command with an access token or a password. Such a line is
// not saved in the input history.
func hasPushCredentials(typed string) bool {
	line, err := syntax.Parse(typed)
	return err == nil && line.Command == "push" && strings.Contains(line.Args, "@")
}
