package router

import (
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

// listAudit returns a page of the audit log. It requires an operator.
func (c *conn) listAudit(command comms.ListActs) comms.Event {
	if c.requireOperator() != nil || c.router.opts.ReadAudit == nil {
		return *accounts.ErrNotOperator
	}
	acts, err := c.router.opts.ReadAudit(c.ctx, command.Before, command.Limit)
	if err != nil {
		return comms.Error{Code: comms.CodeStorage, Message: "the audit log is temporarily unavailable; try again", Retry: 500}
	}
	return comms.ActList{Acts: acts}
}
