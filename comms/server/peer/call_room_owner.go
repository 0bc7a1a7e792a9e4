package peer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
)

const (
	// ownerTimeout limits a request to a room's owning shard, including retries.
	ownerTimeout = 3 * time.Second
	// ownerRetryDelay is the delay between attempts to reach the owning shard.
	ownerRetryDelay = 50 * time.Millisecond
)

// errOwnerUnavailable is the retryable error returned after ownerTimeout.
var errOwnerUnavailable = &comms.Error{Code: comms.CodeNotReady, Message: "the account service is temporarily unavailable; try again", Retry: 1000}

// ChangeName sends an account change to the shard that owns the accounts room. The owner function returns that
// shard's likely address. The error is a *comms.Error.
func (p *Pool) ChangeName(ctx context.Context, owner func() string, change comms.ChangeName) error {
	change.Tag = comms.NewSessionID()
	_, err := p.callOwner(ctx, owner, change)
	return err
}

// SetFact sends a change of a room setting to the shard that owns the room. The owner function returns that shard's
// likely address.
func (p *Pool) SetFact(ctx context.Context, owner func() string, set comms.SetFact) error {
	set.Tag = comms.NewSessionID()
	_, err := p.callOwner(ctx, owner, set)
	return err
}

// RequestPush sends a comms.Call to the shard that owns the user's personal room. The owner function returns that shard's
// likely address.
func (p *Pool) RequestPush(ctx context.Context, owner func() string, call comms.Call) error {
	call.Tag = comms.NewSessionID()
	_, err := p.callOwner(ctx, owner, call)
	return err
}

// FindUnread asks the shard that owns a room for a user's unread messages. The owner function returns that shard's likely
// address.
func (p *Pool) FindUnread(ctx context.Context, owner func() string, find comms.FindUnread) (comms.RoomUnread, error) {
	find.Tag = comms.NewSessionID()
	response, err := p.callOwner(ctx, owner, find)
	if errors.Is(err, errOwnerUnavailable) {
		err = errors.New("the room's shard is unavailable")
	}
	if list, _ := response.(comms.UnreadList); len(list.Rooms) == 1 {
		return list.Rooms[0], nil
	}
	return comms.RoomUnread{}, cmp.Or(err, fmt.Errorf("unexpected response %T", response))
}

// AnnounceRooms tells the shard at addr that rooms have new records.
func (p *Pool) AnnounceRooms(ctx context.Context, addr string, rooms []string) error {
	_, err := p.Call(ctx, addr, comms.RoomsChanged{Rooms: rooms, Tag: comms.NewSessionID()})
	return err
}

// callOwner sends a command to the shard that owns a room, following redirects and retrying until it succeeds, fails
// permanently or times out. The command must be idempotent.
func (p *Pool) callOwner(ctx context.Context, owner func() string, command comms.Command) (comms.Event, error) {
	ctx, cancel := context.WithTimeout(ctx, ownerTimeout)
	defer cancel()
	addr := ""
	for {
		if addr == "" {
			addr = owner()
		}
		response, err := p.Call(ctx, addr, command)
		refused, ok := errors.AsType[*comms.Error](err)
		if ok && !comms.Retryable(refused.Code) {
			// Copy the error without its tag and room, which belong to this node's request to the shard and not to the
			// caller's request.
			return nil, &comms.Error{Code: refused.Code, Message: refused.Message, Retry: refused.Retry, Reason: refused.Reason}
		}
		redirect, isRedirect := response.(comms.Redirect)
		if err == nil && !isRedirect {
			return response, nil
		}
		addr = redirect.Addr
		if ctxtime.Sleep(ctx, ownerRetryDelay) != nil {
			return nil, errOwnerUnavailable
		}
	}
}
