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

// Phone runs /phone, which sends push notifications to the URL of an ntfy topic. "off" disables them, and "" prints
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
				return describePush(phone) + " " + PushFailureText(failure), err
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
			return "Your phone hears nothing any more.", s.SetPhone(ctx, phone)
		}
		return describePush(phone) + " A first notice is on its way there: if it does not come, the address is wrong.", s.SetPhone(ctx, phone)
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
		c.Tell(PushFailureText(c.pushFailure))
	default:
		// Until the room is joined, a printed line would end up above its history, so use the status line.
		c.Say("%s", PushFailureText(c.pushFailure))
	}
}

// describePush describes the user's push notification setting, or how to enable it.
func describePush(phone comms.Phone) string {
	switch phone = phone.Redacted(); {
	case phone.URL == "":
		topic := "ntfy.sh/" + comms.NewHookSecret()
		return "Your phone hears nothing from here. Install the app ntfy on it, subscribe to a topic that nobody guesses, such as " + topic + ", and type /phone " + topic + " here."
	case phone.Text:
		return "While you look at no client, your phone hears at " + phone.URL + " what is said when you are mentioned or written to alone. /phone off ends that."
	}
	return "While you look at no client, your phone hears at " + phone.URL + " who mentions you and who writes to you alone, but not what is said. /phone off ends that."
}

// hasPushCredentials reports whether a typed line is a /phone command with an access token or a password. Such a line is
// not saved in the input history.
func hasPushCredentials(typed string) bool {
	line, err := syntax.Parse(typed)
	return err == nil && line.Command == "phone" && strings.Contains(line.Args, "@")
}
