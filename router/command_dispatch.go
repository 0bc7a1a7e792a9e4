package router

import (
	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// handle executes the commands that the router serves itself, without a room's shard.
func (c *conn) handle(command comms.Command, tag string) {
	switch command := command.(type) {
	case comms.Hello:
		c.hello(command, tag)
	case comms.Locate:
		if !c.closeIfLoginDenied() {
			c.reply(c.locate(command), tag)
		}
	case comms.ListRooms:
		c.reply(c.listRooms(command), tag)
	case comms.Renew:
		if !c.helloDone {
			c.reject(tag, comms.CodeHelloFirst, "send hello first to log in; the router issues tickets (login tokens for shards) only after login")
			return
		}
		c.reply(c.issueTicket(), tag)
	case comms.ChangeName:
		c.reply(c.changeAccount(command), tag)
	case comms.ListDevices:
		c.reply(c.listDevices(command), tag)
	case comms.ListInvitations:
		c.reply(c.listInvitations(), tag)
	case comms.GetPicture:
		c.getPicture(command, tag)
	case comms.ListPeople:
		c.reply(c.listPeople(command), tag)
	case comms.ListKeys:
		c.reply(c.listKeys(command), tag)
	case comms.MeasureSpace:
		c.reply(c.measureSpace(), tag)
	case comms.ListActs:
		c.reply(c.listAudit(command), tag)
	case comms.ListSaid:
		c.reply(c.exportUser(command), tag)
	case comms.ListArrivals:
		c.reply(c.listLogins(command), tag)
	case comms.Status:
		c.reply(c.status(command), tag)
	case comms.Ping:
		c.reply(comms.PongEvent(command), tag)
	case comms.Pong:
	default:
		c.reject(tag, comms.CodeNotAllowed, "a router does not handle "+command.CommandType()+"; send the locate command to find the room's shard, then send the rejected command to that shard")
	}
}

// closeIfLoginDenied closes the connection of a client whose name every shard would reject, and reports whether it did.
// While registration is closed, a guest without a name can log in to read the cluster's status, but cannot enter a
// room. Clients treat a shard's rejection as temporary, so only the router can stop them from retrying.
func (c *conn) closeIfLoginDenied() bool {
	if !c.helloDone || c.isRelay || c.hasSecret {
		return false
	}
	err := c.router.recheck(c.ctx, c.key, func() error { return c.router.opts.Names.CheckLogin(c.user, c.key) })
	if err == nil || comms.Retryable(comms.AsError(err).Code) {
		return false
	}
	c.out.Close(comms.AppendEvent(nil, comms.Goodbye{Reason: comms.AsError(err).Code}), goodbyeTimeout)
	return true
}

// locate returns the node that should serve a room. It also subscribes the connection to failover notices for that
// node, or for the one that the client named in command.At.
func (c *conn) locate(command comms.Locate) comms.Event {
	c.mu.Lock()
	m, found := c.router.placement().nodeFor(c, command.Room)
	c.mu.Unlock()
	if !found {
		return comms.Error{Code: comms.CodeNoShard, Message: "no shard is available; try again", Room: command.Room, Retry: 500}
	}
	c.recordLocatedRoom(command.Room, m.Boot, command.At)
	return comms.Located{Room: command.Room, Partition: membership.Partition(command.Room), Shard: m.Name, Addr: m.Client}
}
