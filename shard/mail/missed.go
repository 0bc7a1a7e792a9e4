package mail

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/notify"
)

const (
	// missedInterval is the shortest time between two emails about a user's missed messages.
	missedInterval = time.Hour
	// maxListed is how many messages one email lists.
	maxListed = 50
)

// Outlets returns the outlet for a user's missed messages, if the user gets email.
func (m *Mailer) Outlets(user string) []notify.Outlet {
	config := m.opts.Config()
	if !config.isOn() || !m.opts.Accounts.GetsEmail(user) {
		return nil
	}
	return []notify.Outlet{{
		ID: "email", Delay: config.Delay, Interval: missedInterval, SkipsReminders: true, Turns: m.missedTurns,
		Send: func(ctx context.Context, notices []notify.Notice) notify.Result {
			return notify.Result{Retry: !m.sendMissed(ctx, config, user, notices)}
		},
	}}
}

// sendMissed sends one email for the notices, and reports whether the server has accepted it.
func (m *Mailer) sendMissed(ctx context.Context, config Config, user string, notices []notify.Notice) bool {
	account, _ := m.opts.Accounts.Entry(user)
	email := account.Email()
	if !email.Verified || m.isPaused() { // The user may just have replaced the address.
		return false
	}
	msg := m.missedMessage(config.WebURL, email, notices).withUnsubscribe(config.WebURL, &account)
	_, err := m.send(ctx, config, msg)
	if errors.Is(err, errRejected) {
		_ = m.note(ctx, comms.ChangeName{User: user, Do: comms.SuspendEmail, Value: email.Address}) // The retry notes it again.
	}
	return err == nil
}

// missedMessage lists the notices. Its subject never has a message's text, because locked screens show subjects.
func (m *Mailer) missedMessage(webURL string, email comms.Email, notices []notify.Notice) message {
	// A busy room must not push a mention out of the list.
	isOrdinary := func(n notify.Notice) bool { return n.Reason == comms.ReasonAlways }
	addressed := slices.DeleteFunc(slices.Clone(notices), isOrdinary)
	ordinary := slices.DeleteFunc(slices.Clone(notices), func(n notify.Notice) bool { return !isOrdinary(n) })
	notices = slices.Concat(addressed, ordinary)

	msg := message{to: email.Address, subject: fmt.Sprintf("[%s] %s", m.team(), m.opts.Line(notices[0], false))}
	if len(notices) > 1 {
		msg.subject += fmt.Sprintf(", and %d more", len(notices)-1)
	}
	msg.lines = []string{fmt.Sprintf("While you were away from %s:", m.team())}
	for _, notice := range notices[:min(len(notices), maxListed)] {
		msg.lines = append(msg.lines, "", m.opts.Line(notice, email.Text), messageLink(webURL, notice, email.Text))
	}
	if len(notices) > maxListed {
		msg.lines = append(msg.lines, "", "More messages are waiting at "+webURL)
	}
	return msg
}

// messageLink returns the link to a notice's message. A private room's usual link contains its name.
func messageLink(webURL string, notice notify.Notice, mayNameRoom bool) string {
	if end, isShortened := comms.EmailedRoom(notice.Room); isShortened && !mayNameRoom {
		return fmt.Sprintf("%s/message/%s/%d", webURL, end, notice.Seq)
	}
	return fmt.Sprintf("%s/#%s/%d", webURL, notice.Room, notice.Seq)
}
