package client

import (
	"context"
	"errors"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
)

// SendEmail sends a request from comms.NewEmailRequest, and waits until the mail server has answered.
func (s *Session) SendEmail(ctx context.Context, request comms.ChangeName) error {
	return AwaitEmail(ctx, func() error { return s.ChangeName(ctx, request) })
}

// AwaitEmail calls ask, which sends the same request from comms.NewEmailRequest each time, until that has an outcome.
func AwaitEmail(ctx context.Context, ask func() error) error {
	for pause := 10 * time.Millisecond; ; pause = min(2*pause, 500*time.Millisecond) {
		err := ask()
		if ErrorCode(err) != comms.CodeEmailPending {
			return err
		}
		if ctxtime.Sleep(ctx, pause) != nil {
			return errors.New("the mail server has not answered yet; the email may still arrive")
		}
	}
}

// ErrorCode returns the code with which a server has rejected a request, or "" for any other error.
func ErrorCode(err error) string {
	if refused, ok := errors.AsType[*RefusedError](err); ok {
		return refused.Code
	}
	if refused, ok := errors.AsType[*comms.Error](err); ok {
		return refused.Code
	}
	return ""
}

// UsersAwaitingEmail returns the imported users whose first link can be sent with comms.EmailFirstCode, except those who
// have a valid one in their mailbox. Only operators may call it.
func (s *Session) UsersAwaitingEmail(ctx context.Context) ([]string, error) {
	command := comms.ListDevices{User: s.User(), Unsent: true, Tag: newTag()}
	answer, err := ask[comms.DeviceList](ctx, s, &query{command: command, tag: command.Tag})
	return answer.Unsent, err
}
