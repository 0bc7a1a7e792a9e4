package push

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/displayname"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/notify"
	"positivity-exchange/shard/room"
)

// This file posts notifications to a user's targets: an ntfy topic, and the browsers that have subscribed.

// Outlets returns a user's targets. While the operators allow no ntfy server, as after px import, a topic is none.
func (n *Notifier) Outlets(user string) (outlets []notify.Outlet) {
	add := func(id string, post func(context.Context, []notify.Notice) *Failure) {
		send := func(ctx context.Context, notices []notify.Notice) notify.Result { return post(ctx, notices).result() }
		outlets = append(outlets, notify.Outlet{ID: id, Delay: n.opts.Delay(), Send: send})
	}
	if to := n.opts.Accounts.PushTarget(user); to.URL != "" && n.opts.Topics().allowsAny() {
		add("topic", func(ctx context.Context, notices []notify.Notice) *Failure {
			return n.postToTopic(ctx, to, Notification(n.withSenderNames(notices, false), to.Text), LinkedRoom(notices, to.Text))
		})
	}
	for _, to := range n.subscriptions(user, "") {
		add(to.ID(), func(ctx context.Context, notices []notify.Notice) *Failure {
			return n.postToBrowser(ctx, user, to, n.webMessage(notices))
		})
	}
	return outlets
}

// withSenderNames returns the notices with their senders as a notification names them.
func (n *Notifier) withSenderNames(notices []notify.Notice, hasDisplayNames bool) []notify.Notice {
	notices = slices.Clone(notices)
	for i, notice := range notices {
		if hasDisplayNames {
			notices[i].By = displayname.Label(n.opts.Accounts.Profile(notice.By).Name, notice.By)
		}
		if n.opts.Accounts.IsExternal(notice.By) {
			notices[i].By += " " + displayname.ExternalMark
		}
	}
	return notices
}

// Line describes a notice in one line, as a notification does. Email uses it too.
func (n *Notifier) Line(notice notify.Notice, withText bool) string {
	return Notification(n.withSenderNames([]notify.Notice{notice}, true), withText)
}

// webMessage returns the notification for browsers. It always has the messages' text, which only the device can decrypt.
func (n *Notifier) webMessage(notices []notify.Notice) WebMessage {
	notices = n.withSenderNames(notices, true)
	newest := notices[len(notices)-1]
	return WebMessage{Title: n.title(), Body: Notification(notices, true), Room: newest.Room, Seq: newest.Seq}
}

// title returns the title of notifications in browsers.
func (n *Notifier) title() string { return cmp.Or(n.opts.Accounts.TeamName(), "px") }

// subscriptions is accounts.Directory.Subscriptions, but returns none unless Web Push is enabled.
func (n *Notifier) subscriptions(user, key string) []*accounts.Subscription {
	if n.opts.Browsers() == nil {
		return nil
	}
	return n.opts.Accounts.Subscriptions(user, key)
}

// HasTargets reports whether a user has an ntfy topic or a subscription.
func (n *Notifier) HasTargets(user string) bool {
	return n.opts.Accounts.PushTarget(user).URL != "" || len(n.subscriptions(user, "")) > 0
}

// postToTopic posts a notification to a user's ntfy topic. It returns nil on success.
func (n *Notifier) postToTopic(ctx context.Context, to comms.Phone, notice, room string) *Failure {
	err := n.opts.Topics().PostAbout(ctx, to.URL, notice, room)
	n.observe(err)
	failure, _ := errors.AsType[*Failure](err)
	return failure
}

// postToBrowser posts a notification to a subscription, and stores the result for the user's device list. It returns
// nil on success. Accounts are never compacted, so only the first of consecutive failures is stored.
func (n *Notifier) postToBrowser(ctx context.Context, user string, to *accounts.Subscription, message WebMessage) *Failure {
	browsers := n.opts.Browsers()
	if browsers == nil {
		return nil // Web Push has just been turned off.
	}
	failure := browsers.Post(ctx, n.opts.Accounts.PushKey(), to, message)
	change := comms.ChangeName{User: user, Do: comms.NotePush, Code: to.ID()}
	switch {
	case failure == nil:
		n.observe(nil)
	case failure.Gone:
		change.Do = comms.DropSubscription
	default:
		n.observe(failure)
		change.Value = failure.Reason
	}
	isNews := change.Do == comms.DropSubscription || (change.Value == "") != (to.Failure == "")
	if isNews && n.opts.ChangeAccount != nil {
		if err := n.opts.ChangeAccount(ctx, change); err != nil { // The next notification tries again.
			n.opts.Logger.Debug("cannot store the result of a push notification", "user", user, "err", err)
		}
	}
	return failure
}

// observe counts and logs the result of a post.
func (n *Notifier) observe(err error) {
	n.outage.Observe(err)
	if err == nil {
		n.accepted.Add(1)
	} else {
		n.failed.Add(1)
	}
}

// CheckChange returns nil unless an account change asks for notifications that this shard may not post.
func (n *Notifier) CheckChange(c comms.ChangeName) error {
	subscribes := c.Do == comms.SetSubscription && c.Value != ""
	browsers := n.opts.Browsers()
	switch {
	case c.Do == comms.SetPhone:
		to, err := comms.ParsePhone(c.Value)
		if err != nil || to.URL == "" {
			return err
		}
		return n.opts.Topics().Check(to.URL)
	case (subscribes || c.Do == comms.CreatePushKey) && browsers == nil:
		return room.NotAllowed("this server does not send notifications to browsers; an operator can enable them with px config set web-push on")
	case subscribes:
		to, err := accounts.ParseSubscription(c.Value)
		if err != nil {
			return err
		}
		return browsers.Check(to.Endpoint)
	}
	return nil
}

// SendTest posts a test notification to the target that an account change has just set. It first reports the change to the
// shard of the user's personal room, which clears an earlier failure, and keeps older messages from the new target.
func (n *Notifier) SendTest(ctx context.Context, c comms.ChangeName, changedAt time.Time) {
	n.opts.Report(comms.Call{User: c.User, Time: changedAt.UnixMilli() - 1})
	if c.Value == "" {
		return // The change has removed a target. A later one, which may already have set another, sends its own test.
	}
	var failure *Failure
	if to := n.opts.Accounts.PushTarget(c.User); c.Do == comms.SetPhone && to.URL != "" {
		notice := "px will notify you here about mentions of " + c.User + " and direct messages to " + c.User + "."
		failure = n.postToTopic(ctx, to, notice, "")
	} else if own := n.subscriptions(c.User, c.Key); c.Do == comms.SetSubscription && len(own) > 0 {
		const body = "Notifications are on. Mentions and direct messages appear here while you are away."
		failure = n.postToBrowser(ctx, c.User, own[0], WebMessage{Title: n.title(), Body: body})
	}
	if failure != nil {
		n.opts.Report(comms.Call{User: c.User, Failure: failure.Summary()})
	}
}

// RemindOfSignOn asks a user's targets for a sign-in. A failure is logged, and not retried.
func (n *Notifier) RemindOfSignOn(ctx context.Context, user string) {
	reminder := n.opts.Accounts.SignOnReminder(user)
	if reminder.Topic.URL != "" {
		_ = n.postToTopic(ctx, reminder.Topic, reminder.Text+" "+reminder.Link, "")
	}
	if n.opts.Browsers() == nil {
		return
	}
	for _, to := range reminder.Browsers {
		_ = n.postToBrowser(ctx, user, to, WebMessage{Title: n.title(), Body: reminder.Text})
	}
}
