package admin

import (
	"context"
	"errors"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// Access makes the requests that both an account and the holder of the cluster secret can make. Its implementations are
// *client.Session and the result of Client.Access. Both report a rejection as a *client.RefusedError.
type Access interface {
	Acts(ctx context.Context, before uint64, limit int) ([]comms.Act, error)
	ChangeName(ctx context.Context, change comms.ChangeName) error
	Create(ctx context.Context, room, topic string) error
	DevicesOf(ctx context.Context, name string) ([]comms.Device, error)
	History(ctx context.Context, q comms.History) (comms.HistoryPage, error)
	Invitations(ctx context.Context) ([]comms.Invitation, error)
	Recoveries(ctx context.Context) ([]comms.Recovery, error)
	RemainingWebhooks(ctx context.Context, name string) ([]comms.Device, error)
	RoomFacts(ctx context.Context, room string) (comms.RoomFacts, error)
	Said(ctx context.Context, from comms.Place) (comms.SaidPage, error)
	SetFactBecause(ctx context.Context, room string, fact comms.Fact, why string) error
}

// Access returns the Access of the cluster secret. s is a router session. Recoveries and Said concern account.
func (c *Client) Access(s *client.Session, account string) Access { return secretAccess{c, s, account} }

// secretAccess sends commands to the nodes itself, because routers do not relay an operator's commands.
type secretAccess struct {
	client  *Client
	session *client.Session
	account string
}

// ask returns a shard's response to a command.
func ask[Response comms.Event](ctx context.Context, a secretAccess, command comms.Command) (Response, error) {
	answer, err := a.client.Ask(ctx, a.session, command)
	response, _ := answer.(Response)
	return response, asRefusal(err)
}

func asRefusal(err error) error {
	if refused, ok := errors.AsType[*comms.Error](err); ok {
		return &client.RefusedError{Code: refused.Code, Reason: refused.Reason, Message: err.Error()}
	}
	return err
}

func (a secretAccess) Acts(ctx context.Context, before uint64, limit int) ([]comms.Act, error) {
	list, err := ask[comms.ActList](ctx, a, comms.ListActs{Before: before, Limit: limit})
	return list.Acts, err
}

func (a secretAccess) ChangeName(ctx context.Context, change comms.ChangeName) error {
	return asRefusal(a.client.Change(ctx, a.session, change))
}

func (a secretAccess) Create(ctx context.Context, room, topic string) error {
	return asRefusal(a.client.Change(ctx, a.session, comms.CreateRoom{Room: room, Description: topic}))
}

func (a secretAccess) DevicesOf(ctx context.Context, name string) ([]comms.Device, error) {
	list, err := ask[comms.DeviceList](ctx, a, comms.ListDevices{User: name})
	return list.Devices, err
}

func (a secretAccess) RoomFacts(ctx context.Context, room string) (comms.RoomFacts, error) {
	return ask[comms.RoomFacts](ctx, a, comms.ListFacts{Room: room})
}

func (a secretAccess) History(ctx context.Context, q comms.History) (comms.HistoryPage, error) {
	return ask[comms.HistoryPage](ctx, a, q)
}

func (a secretAccess) Invitations(ctx context.Context) ([]comms.Invitation, error) {
	list, err := ask[comms.InvitationList](ctx, a, comms.ListInvitations{})
	return list.Invitations, err
}

func (a secretAccess) Recoveries(ctx context.Context) ([]comms.Recovery, error) {
	list, err := ask[comms.DeviceList](ctx, a, comms.ListDevices{User: a.account})
	return list.Recoveries, err
}

func (a secretAccess) RemainingWebhooks(ctx context.Context, name string) ([]comms.Device, error) {
	list, err := ask[comms.DeviceList](ctx, a, comms.ListDevices{User: name, Remaining: true})
	return list.Remaining, err
}

func (a secretAccess) Said(ctx context.Context, from comms.Place) (comms.SaidPage, error) {
	answer, err := a.client.AskRouter(ctx, a.session, comms.ListSaid{User: a.account, From: from})
	page, _ := answer.(comms.SaidPage)
	return page, asRefusal(err)
}

// SetFactBecause records Options.Why as the reason.
func (a secretAccess) SetFactBecause(ctx context.Context, room string, fact comms.Fact, _ string) error {
	return asRefusal(a.client.SetFact(ctx, a.session, room, fact))
}
