package peer

import (
	"context"
	"errors"
	"syscall"
	"time"

	"positivity-exchange/comms"
)

const (
	// decidedWithin is how long the decision about a name may take.
	decidedWithin = 3 * time.Second
	// decisionPause is the time between two attempts to reach the shard that decides.
	decisionPause = 50 * time.Millisecond
)

// errUndecided refuses a change of a name for now.
var errUndecided = &comms.Error{Code: comms.CodeNotReady, Message: "nobody decides about names just now; try again", Retry: 1000}

// ChangeName has the shard decide about a change that serves the room of the names. owner returns the address at which
// that shard is likely to be. The error is a *comms.Error.
func (p *Pool) ChangeName(ctx context.Context, owner func() string, change comms.ChangeName) error {
	change.Tag = comms.NewSessionID()
	return p.askOwner(ctx, owner, change, func(error) bool { return true })
}

// SetFact has the shard that serves a room set a fact; owner is as for ChangeName.
func (p *Pool) SetFact(ctx context.Context, owner func() string, set comms.SetFact) error {
	set.Tag = comms.NewSessionID()
	return p.askOwner(ctx, owner, set, func(error) bool { return true })
}

// Tell has the shard note a call that serves the person's own room; owner is as for ChangeName. It repeats only what no
// shard can have noted: nobody's phone is to hear of a message twice.
func (p *Pool) Tell(ctx context.Context, owner func() string, call comms.Call) error {
	call.Tag = comms.NewSessionID()
	return p.askOwner(ctx, owner, call, func(err error) bool { return errors.Is(err, syscall.ECONNREFUSED) })
}

// askOwner gives a command to the shard that serves a room, until that is done or refused for good. repeats tells whether
// the command may be given again after an error that is no answer.
func (p *Pool) askOwner(ctx context.Context, owner func() string, command comms.Command, repeats func(error) bool) error {
	ctx, cancel := context.WithTimeout(ctx, decidedWithin)
	defer cancel()
	addr := ""
	for {
		if addr == "" {
			addr = owner()
		}
		answer, err := p.Call(ctx, addr, command)
		var refused *comms.Error
		if errors.As(err, &refused) && !comms.Retryable(refused.Code) {
			return &comms.Error{Code: refused.Code, Message: refused.Message, Retry: refused.Retry} // without what it repeats of this question
		}
		if _, done := answer.(comms.Done); done {
			return nil
		}
		if err != nil && refused == nil && addr != "" && !repeats(err) {
			return err
		}
		redirect, _ := answer.(comms.Redirect)
		addr = redirect.Addr
		select {
		case <-ctx.Done():
			return errUndecided
		case <-time.After(decisionPause):
		}
	}
}
