package client

import (
	"context"

	"positivity-exchange/comms"
)

// Phone returns the user's push notification target for mentions and direct messages, or the zero value if there is
// none.
func (s *Session) Phone(ctx context.Context) (comms.Phone, error) {
	answer, err := s.listDevices(ctx, s.User())
	if err != nil {
		return comms.Phone{}, err
	}
	return comms.ParsePhone(answer.Phone)
}

// SetPhone sets the user's push notification target; the zero Phone disables notifications. The user is notified of
// mentions and direct messages, unless one of their clients has since called TellRead. It requires an account.
func (s *Session) SetPhone(ctx context.Context, phone comms.Phone) error {
	return s.ChangeName(ctx, comms.ChangeName{User: s.User(), Do: comms.SetPhone, Value: phone.String()})
}
