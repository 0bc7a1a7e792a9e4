package client

import (
	"context"
	"errors"

	"positivity-exchange/comms"
)

// Hook is a webhook, which gives an integration HTTP access to one room without a login. Anyone who knows the Secret
// has the webhook's permissions, and no others.
type Hook struct {
	// Address is the webhook's URL. For a webhook that posts, the URL contains the Secret. For one that reads, requests
	// must send the header "Authorization: Bearer SECRET".
	Address string
	Secret  string
}

// NewHook creates a webhook that posts to one room under the given name. If reads is true, the
// webhook instead reads the room with that user's permissions, and cannot post. The name must be
// the user's account. Operators may also pass an unregistered name, which is then registered for
// the webhook, or an account created that way. Session.RemoveDevice revokes a webhook.
//
//	hook, err := session.NewHook(ctx, session.User(), "ops", false)
func (s *Session) NewHook(ctx context.Context, name, room string, reads bool) (Hook, error) {
	return s.NewHookBy(ctx, s.ChangeName, name, room, reads)
}

// NewHookBy is like NewHook, for operators who have the cluster secret. It calls change to send the account change to
// a shard.
func (s *Session) NewHookBy(ctx context.Context, change func(context.Context, comms.ChangeName) error, name, room string, reads bool) (Hook, error) {
	url, err := s.webAddress(ctx)
	if err != nil {
		return Hook{}, err
	}
	if name == s.User() {
		_, err = s.Facts(ctx, room) // Fails if the user has no access to the room.
	} else if !comms.IsPrivate(room) {
		err = s.checkExists(ctx, room)
	}
	if err != nil {
		return Hook{}, err
	}
	secret := comms.NewHookSecret()
	hook := Hook{Address: url + "/hook/" + secret, Secret: secret}
	c := comms.ChangeName{User: name, Do: comms.AddHook, Code: comms.HookKey(secret), Value: room}
	if reads {
		c.Do, hook.Address = comms.AddReader, url+"/rooms/"+room
	}
	return hook, change(ctx, c)
}

// checkExists returns an error if a public room does not exist or was deleted. The user need not have access to it.
func (s *Session) checkExists(ctx context.Context, room string) error {
	if _, err := s.Where(ctx, room); err != nil {
		return err
	}
	_, err := s.Facts(ctx, room)
	if refused, ok := errors.AsType[*RefusedError](err); ok && refused.Reason == comms.ReasonClosed {
		return err
	}
	return nil
}

// PageAddress returns the URL of a room's public web page, which exists once a room owner has published it. See
// comms.FactPage.
func (s *Session) PageAddress(ctx context.Context, room string) (string, error) {
	url, err := s.webAddress(ctx)
	return url + "/pages/" + room, err
}

// webAddress returns the base URL of the routers' HTTP API.
func (s *Session) webAddress(ctx context.Context) (string, error) {
	report, err := s.Status(ctx)
	if err == nil && report.Hooks == "" {
		err = errors.New("this router has no webhook URL: start it with --web-url URL or --webhook-listen ADDR, " +
			"or with --webhook-url URL if another router serves webhooks")
	}
	return report.Hooks, err
}
