package admin

import (
	"context"
	"errors"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

// InviteOperator issues the setup invitation of a server that app.PrepareSetup has created, and returns its code. An
// earlier code stops working. The error is accounts.ErrSetUp if the server has an operator. s must authenticate with
// the secret: see SessionOptions.
func (c *Client) InviteOperator(ctx context.Context, s *client.Session) (code string, err error) {
	code = comms.NewDeviceCode()
	err = c.Change(ctx, s, comms.ChangeName{User: comms.OperatorUser, Do: comms.InviteOperator, Code: comms.HashInvitation(code)})
	if refused, ok := errors.AsType[*comms.Error](err); ok && refused.Code == accounts.ErrSetUp.Code {
		return "", accounts.ErrSetUp
	}
	return code, err
}
