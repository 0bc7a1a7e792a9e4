package router

import (
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

// exportUser returns a page of a user's stored data, to that user or to a client with the cluster secret. It scans
// all rooms, so only one export runs at a time.
func (c *conn) exportUser(command comms.ListSaid) comms.Event {
	c.mu.Lock()
	isOwner, hasSecret := c.key != "" && c.user == command.User, c.hasSecret
	c.mu.Unlock()
	if !isOwner && !hasSecret || c.router.opts.ReadUserData == nil {
		return *accounts.ErrNeedsSecret
	}
	c.router.refreshAccounts(c.ctx) // The account may have been changed or recovered just now.
	if !hasSecret && c.router.opts.Names.RecentlyRecovered(command.User, time.Now()) {
		return *accounts.ErrRecentlyRecovered
	}
	if _, confined := c.router.opts.Names.BotOwner(command.User); confined && !hasSecret {
		return *accounts.ErrNeedsSecret // The export would contain what the bot wrote in private rooms.
	}
	select {
	case c.router.exportSlot <- struct{}{}:
		defer func() { <-c.router.exportSlot }()
	case <-c.ctx.Done():
		return comms.Error{Code: comms.CodeShutdown, Message: "the router is shutting down"}
	}
	page, err := c.router.opts.ReadUserData(c.ctx, command.User, command.From)
	if err != nil {
		c.router.logger.Warn("cannot read a user's data for export", "err", err)
		return comms.Error{Code: comms.CodeStorage, Message: "storage is temporarily unavailable; try again", Retry: 500}
	}
	return page
}
