package peer

import (
	"context"
	"errors"
	"syscall"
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
	return p.callOwner(ctx, owner, change, func(error) bool { return true })
}

// SetFact sends a change of a room setting to the shard that owns the room. The owner function returns that shard's
// likely address.
func (p *Pool) SetFact(ctx context.Context, owner func() string, set comms.SetFact) error {
	set.Tag = comms.NewSessionID()
	return p.callOwner(ctx, owner, set, func(error) bool { return true })
}

// RequestPush sends a push notification request to the shard that owns the user's personal room. The owner function
// returns that shard's likely address. To avoid duplicate notifications, it retries only if no shard can have
// accepted the request.
func (p *Pool) RequestPush(ctx context.Context, owner func() string, call comms.Call) error {
	call.Tag = comms.NewSessionID()
	return p.callOwner(ctx, owner, call, func(err error) bool { return errors.Is(err, syscall.ECONNREFUSED) })
}

// callOwner sends a command to the shard that owns a room, following redirects and retrying until it succeeds, fails
// permanently or times out. After a transport error, it retries only if canRetry returns true.
func (p *Pool) callOwner(ctx context.Context, owner func() string, command comms.Command, canRetry func(error) bool) error {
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
			return &comms.Error{Code: refused.Code, Message: refused.Message, Retry: refused.Retry, Reason: refused.Reason}
		}
		if _, done := response.(comms.Done); done {
			return nil
		}
		if err != nil && refused == nil && addr != "" && !canRetry(err) {
			return err
		}
		redirect, _ := response.(comms.Redirect)
		addr = redirect.Addr
		if ctxtime.Sleep(ctx, ownerRetryDelay) != nil {
			return errOwnerUnavailable
		}
	}
}
