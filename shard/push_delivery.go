package shard

import (
	"cmp"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"positivity-exchange/comms"
	"positivity-exchange/comms/displayname"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/push"
	"positivity-exchange/shard/room"
)

// pushTotals counts posts to push targets, for metrics.
type pushTotals struct{ accepted, failed atomic.Uint64 }

// postToTargets posts one notification for some messages to all of a user's targets at the same time. It returns a
// result for each target that the user still has afterwards, which is nil for a success.
func (s *Server) postToTargets(user string, calls []comms.Call) (results []*push.Failure) {
	var mu sync.Mutex
	var posts sync.WaitGroup
	start := func(post func() (failure *push.Failure, isCurrent bool)) {
		posts.Go(func() {
			if failure, isCurrent := post(); isCurrent || failure == nil {
				mu.Lock()
				defer mu.Unlock()
				results = append(results, failure)
			}
		})
	}
	if to := s.opts.Accounts.PushTarget(user); to.URL != "" {
		start(func() (*push.Failure, bool) {
			failure := s.postToTopic(to, push.Notification(s.withSenderNames(calls, false), to.Text), push.LinkedRoom(calls, to.Text))
			return failure, s.opts.Accounts.PushTarget(user).URL == to.URL
		})
	}
	message := s.webMessage(calls)
	for _, to := range s.subscriptions(user, "") {
		start(func() (*push.Failure, bool) {
			failure := s.postToBrowser(user, to, message)
			isSame := func(now *accounts.Subscription) bool { return now.Endpoint == to.Endpoint }
			return failure, failure != nil && !failure.Gone && slices.ContainsFunc(s.subscriptions(user, ""), isSame)
		})
	}
	posts.Wait()
	return results
}

// withSenderNames returns the calls with their senders as a notification names them.
func (s *Server) withSenderNames(calls []comms.Call, hasDisplayNames bool) []comms.Call {
	calls = slices.Clone(calls)
	for i, call := range calls {
		if hasDisplayNames {
			calls[i].By = displayname.Label(s.opts.Accounts.Profile(call.By).Name, call.By)
		}
		if s.opts.Accounts.IsExternal(call.By) {
			calls[i].By += " " + displayname.ExternalMark
		}
	}
	return calls
}

// webMessage returns the notification for browsers. It always has the messages' text, which only the device can decrypt.
func (s *Server) webMessage(calls []comms.Call) push.WebMessage {
	calls = s.withSenderNames(calls, true)
	newest := calls[len(calls)-1]
	return push.WebMessage{Title: s.pushTitle(), Body: push.Notification(calls, true), Room: newest.Room, Seq: newest.Seq}
}

// pushTitle returns the title of notifications in browsers.
func (s *Server) pushTitle() string { return cmp.Or(s.opts.Accounts.TeamName(), "px") }

// subscriptions is accounts.Directory.Subscriptions, but returns none unless Web Push is enabled.
func (s *Server) subscriptions(user, key string) []*accounts.Subscription {
	if s.opts.WebPush == nil {
		return nil
	}
	return s.opts.Accounts.Subscriptions(user, key)
}

// hasPush reports whether a user has an ntfy topic or a subscription.
func (s *Server) hasPush(user string) bool {
	return s.opts.Accounts.PushTarget(user).URL != "" || len(s.subscriptions(user, "")) > 0
}

// postToTopic posts a notification to a user's ntfy topic. It returns nil on success.
func (s *Server) postToTopic(to comms.Phone, notice, room string) *push.Failure {
	err := s.opts.Push.PostAbout(s.ctx, to.URL, notice, room)
	s.observePush(err)
	failure, _ := errors.AsType[*push.Failure](err)
	return failure
}

// postToBrowser posts a notification to a subscription, and stores the result for the user's device list. It returns
// nil on success. Accounts are never compacted, so only the first of consecutive failures is stored.
func (s *Server) postToBrowser(user string, to *accounts.Subscription, message push.WebMessage) *push.Failure {
	failure := s.opts.WebPush.Post(s.ctx, s.opts.Accounts.PushKey(), to, message)
	change := comms.ChangeName{User: user, Do: comms.NotePush, Code: to.ID()}
	switch {
	case failure == nil:
		s.observePush(nil)
	case failure.Gone:
		change.Do = comms.DropSubscription
	default:
		s.observePush(failure)
		change.Value = failure.Reason
	}
	isNews := change.Do == comms.DropSubscription || (change.Value == "") != (to.Failure == "")
	if isNews && s.opts.ChangeAccount != nil {
		if err := s.opts.ChangeAccount(s.ctx, change); err != nil { // The next notification tries again.
			s.logger.Debug("cannot store the result of a push notification", "user", user, "err", err)
		}
	}
	return failure
}

// observePush counts and logs the result of a post.
func (s *Server) observePush(err error) {
	s.outages.push.Observe(err)
	if err == nil {
		s.pushTotals.accepted.Add(1)
	} else {
		s.pushTotals.failed.Add(1)
	}
}

// checkPushChange returns nil unless an account change asks for notifications that this shard may not post.
func (s *Server) checkPushChange(c comms.ChangeName) error {
	subscribes := c.Do == comms.SetSubscription && c.Value != ""
	switch {
	case c.Do == comms.SetPhone:
		to, err := comms.ParsePhone(c.Value)
		if err != nil || to.URL == "" {
			return err
		}
		return s.opts.Push.Check(to.URL)
	case (subscribes || c.Do == comms.CreatePushKey) && s.opts.WebPush == nil:
		return room.NotAllowed("this server does not send notifications to browsers; an operator can enable them with --web-push")
	case subscribes:
		to, err := accounts.ParseSubscription(c.Value)
		if err != nil {
			return err
		}
		return s.opts.WebPush.Check(to.Endpoint)
	}
	return nil
}

// sendTestPush posts a test notification to the target that an account change has just set, and reports the result to
// the shard of the user's personal room. If the user has turned notifications off, that clears an earlier failure.
func (s *Server) sendTestPush(c comms.ChangeName) {
	s.wg.Go(func() {
		var failure *push.Failure
		if to := s.opts.Accounts.PushTarget(c.User); c.Do == comms.SetPhone && to.URL != "" {
			notice := "px will notify you here about mentions of " + c.User + " and direct messages to " + c.User + "."
			failure = s.postToTopic(to, notice, "")
		} else if own := s.subscriptions(c.User, c.Key); c.Do == comms.SetSubscription && len(own) > 0 {
			const body = "Notifications are on. Mentions and direct messages appear here while you are away."
			failure = s.postToBrowser(c.User, own[0], push.WebMessage{Title: s.pushTitle(), Body: body})
		}
		result := comms.Call{User: c.User}
		if failure != nil {
			result.Failure = failure.Summary()
		}
		s.sendPushRequest(result)
	})
}
