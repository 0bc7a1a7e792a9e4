package tui

import (
	"context"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/comms"
)

// awayAfter is how long after the last key a user counts as away for push notifications, even if the terminal has
// focus: the device may be unattended, or its connection may hang.
const awayAfter = 5 * time.Minute

// isAway reports whether the terminal is unfocused or idle.
func (a *app) isAway() bool {
	return a.st.Blurred || a.opts.Now().Sub(a.attention.keyAt) > awayAfter
}

// Phone runs /phone, which sends push notifications to the URL of an ntfy topic. "off" disables them, and "" prints
// the current setting.
func (a *app) Phone(args string) bool {
	if !a.requireAccount() {
		return false
	}
	s := a.session
	if args == "" {
		failure := a.pushFailure
		a.printResult(func(ctx context.Context) (string, error) {
			phone, err := s.Phone(ctx)
			if failure != "" {
				return describePush(phone) + " " + chat.PushFailureText(failure), err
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
		return a.refuse("%v", err)
	}
	a.pushFailure = ""
	a.printResult(func(ctx context.Context) (string, error) {
		if phone.URL == "" {
			return "Your phone hears nothing any more.", s.SetPhone(ctx, phone)
		}
		return describePush(phone) + " A first notice is on its way there: if it does not come, the address is wrong.", s.SetPhone(ctx, phone)
	})
	return true
}

// handlePushFailure tells the user once that push notifications fail, if the event reports that.
func (a *app) handlePushFailure(told client.FactTold) {
	if told.Fact.Key != comms.FactPushFailure || told.Fact.Value == a.pushFailure {
		return
	}
	switch a.pushFailure = told.Fact.Value; {
	case a.pushFailure == "":
	case a.st.Current().Joined:
		a.Tell(chat.PushFailureText(a.pushFailure))
	default: // a printed line would end up above the room's history
		a.Say("%s", chat.PushFailureText(a.pushFailure))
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
