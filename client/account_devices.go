package client

import (
	"context"
	"fmt"
	"slices"

	"positivity-exchange/comms"
)

// NewDeviceCode returns a code for logging in to the user's account on another device; see Options.Code. The code can
// be used once, expires after comms.DeviceCodeLifetime, and replaces any earlier code. It requires an account.
func (s *Session) NewDeviceCode(ctx context.Context) (code string, err error) {
	user := s.User()
	code = comms.NewDeviceCode()
	command := comms.ChangeName{User: user, Do: comms.AddCode, Code: comms.HashDeviceCode(user, code), Tag: newTag()}
	_, err = ask[comms.Done](ctx, s, &query{command: command, tag: command.Tag, mutating: true})
	return code, err
}

// Devices returns the devices and webhooks of the user's account.
func (s *Session) Devices(ctx context.Context) ([]comms.Device, error) {
	return s.DevicesOf(ctx, s.User())
}

// DeviceList is like Devices, and also returns the settings for push notifications.
func (s *Session) DeviceList(ctx context.Context) (comms.DeviceList, error) {
	return s.listDevices(ctx, s.User())
}

// DevicesOf is like Devices, for another account that was created for webhooks. Only operators may list those.
func (s *Session) DevicesOf(ctx context.Context, name string) ([]comms.Device, error) {
	answer, err := s.listDevices(ctx, name)
	return answer.Devices, err
}

// RemainingWebhooks returns the webhooks that keep working when a user loses the operator role. Only
// operators may list those.
func (s *Session) RemainingWebhooks(ctx context.Context, name string) ([]comms.Device, error) {
	command := comms.ListDevices{User: name, Remaining: true, Tag: newTag()}
	answer, err := ask[comms.DeviceList](ctx, s, &query{command: command, tag: command.Tag})
	return answer.Remaining, err
}

// Webhooks returns a page of all accounts' webhooks and read tokens, without their secrets. after is "", or the Next of
// the previous page. Only operators may call it.
func (s *Session) Webhooks(ctx context.Context, after string) (comms.DeviceList, error) {
	command := comms.ListDevices{User: s.User(), Webhooks: true, After: after, Tag: newTag()}
	return ask[comms.DeviceList](ctx, s, &query{command: command, tag: command.Tag})
}

// Recoveries returns each operator's latest recovery of the user's account, oldest first.
func (s *Session) Recoveries(ctx context.Context) ([]comms.Recovery, error) {
	answer, err := s.listDevices(ctx, s.User())
	return answer.Recoveries, err
}

// listDevices fetches an account's devices, webhooks and push target from a router.
func (s *Session) listDevices(ctx context.Context, name string) (comms.DeviceList, error) {
	command := comms.ListDevices{User: name, Tag: newTag()}
	return ask[comms.DeviceList](ctx, s, &query{command: command, tag: command.Tag})
}

// RemoveDevice revokes a device or webhook of the user's account, by its name in Devices. Within seconds its sessions
// end and its key stops working. The last device cannot be removed.
func (s *Session) RemoveDevice(ctx context.Context, name string) error {
	devices, err := s.Devices(ctx)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(devices, func(d comms.Device) bool { return d.Name == name }) {
		return fmt.Errorf("%s has no device named %s", s.User(), name) // The server would treat it as already removed.
	}
	command := comms.ChangeName{User: s.User(), Do: comms.RemoveKey, Device: name, Tag: newTag()}
	_, err = ask[comms.Done](ctx, s, &query{command: command, tag: command.Tag, mutating: true})
	return err
}

// Unclaim unregisters the user's account, so that someone else can register the name. It works only within an hour of
// registration, and only if nothing has been stored by or about the user. Afterwards, log in under another name.
func (s *Session) Unclaim(ctx context.Context) error {
	command := comms.ChangeName{User: s.User(), Do: comms.UnclaimName, Tag: newTag()}
	_, err := ask[comms.Done](ctx, s, &query{command: command, tag: command.Tag, mutating: true})
	return err
}

// Said returns one page of the data stored about the user, room by room, for a data export. It
// requires an account. Start with the zero Place, and continue with the page's Next:
//
//	for from := new(comms.Place); from != nil; {
//		page, err := session.Said(ctx, *from)
//		if err != nil {
//			return err
//		}
//		show(page.Room, page.Records)
//		from = page.Next
//	}
func (s *Session) Said(ctx context.Context, from comms.Place) (comms.SaidPage, error) {
	command := comms.ListSaid{User: s.User(), From: from, Tag: newTag()}
	return ask[comms.SaidPage](ctx, s, &query{command: command, tag: command.Tag})
}

// AccessOf lists a user's credentials, invitations and roles. It requires an operator.
func (s *Session) AccessOf(ctx context.Context, name string) (comms.AccountAccess, error) {
	command := comms.ListDevices{User: name, Access: true, Remaining: true, Tag: newTag()}
	answer, err := ask[comms.DeviceList](ctx, s, &query{command: command, tag: command.Tag})
	answer.Access.Remaining = append(answer.Access.Remaining, answer.Remaining...)
	return answer.Access, err
}
