package router

import (
	"cmp"
	"fmt"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
)

// handle executes the commands that the router serves itself, without a room's shard.
func (c *conn) handle(command comms.Command, tag string) {
	switch command := command.(type) {
	case comms.Hello:
		c.hello(command, tag)
	case comms.Locate:
		if !c.endIfShardsReject() {
			c.reply(c.locate(command), tag)
		}
	case comms.ListRooms:
		c.reply(c.router.listRooms(command), tag)
	case comms.Renew:
		if !c.helloDone {
			c.reject(tag, comms.CodeHelloFirst, "say hello first; a ticket belongs to a user")
			return
		}
		c.reply(c.ticket(), tag)
	case comms.ChangeName:
		c.reply(c.changeAccount(command), tag)
	case comms.ListDevices:
		c.reply(c.listDevices(command), tag)
	case comms.ListInvitations:
		c.reply(c.listInvitations(), tag)
	case comms.ListKeys:
		c.reply(c.listKeys(command), tag)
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
		c.reject(tag, comms.CodeNotAllowed, "a router does not answer "+command.CommandType()+"; locate the room and ask its shard")
	}
}

// hello logs a client in under the requested name, and issues its ticket for the shards.
func (c *conn) hello(command comms.Hello, tag string) {
	proxied := command.Ticket != "" && c.router.opts.Public != ""
	var key string
	var err error
	switch {
	case command.Version != comms.Version:
		err = &comms.Error{Code: comms.CodeVersion, Message: fmt.Sprintf("this router speaks protocol version %d", comms.Version)}
	case c.helloDone, c.legacy != nil:
		err = &comms.Error{Code: comms.CodeHelloTwice, Message: "you are logged in already"}
	case command.As == comms.AsOperator:
		c.operatorHello(command, tag)
		return
	case command.As != "" && command.As != comms.AsClient:
		err = &comms.Error{Code: comms.CodeNotAllowed, Message: "routers take clients only; members speak to shards"}
	case !c.router.opts.Names.WasRead() && command.User != "": // a client without a name may still run px status, which reports the cause
		err = accounts.ErrUnread
	case proxied:
		key, err = comms.TicketKey(command.Ticket), c.router.opts.Keys.Check(command.Ticket, comms.AsClient, command.User, time.Now())
		if err == nil {
			err = c.router.opts.Keys.CheckVisit(command)
		}
		if err == nil {
			c.recordAddress(command)
		}
	default:
		key, err = c.authenticate(command)
		if names := c.router.opts.Names; names.WasRead() && !names.Given() {
			err = nil // accounts are not enabled, so every user is a guest
		}
	}
	guest := "" // why the client stays a guest although it tried to register
	if err != nil && comms.AsError(err).Code == comms.CodeTooMany {
		guest, err = comms.AsError(err).Message, nil
	}
	if err == nil && (proxied || command.From != "") {
		err = c.recordSigner(command)
	}
	if err == nil {
		claims := command.Claim && !proxied
		if err = c.setIdentity(command.User, key); err != nil && (key != "" || claims) {
			c.router.refreshAccounts(c.ctx) // the key may just have been added to the account
			if proven, _ := c.router.opts.Names.Check(command.User, command.Key); claims && proven {
				key = command.Key // the registration succeeded, but its response may have been lost
			}
			err = c.setIdentity(command.User, key)
		}
	}
	if err != nil {
		refused := *comms.AsError(err)
		refused.Cluster = c.router.cluster()
		c.reply(refused, tag)
		return
	}
	c.recordLogin(c.user, key)
	if proxied {
		c.proxy = newProxy(c, command)
	}
	c.leaveLobby()
	c.leaveLobby = func() {} // releases the lobby entry
	c.setIdleTimeout()
	router, ticket := c.router.opts, c.ticket()
	own := key != ""
	c.reply(comms.Welcome{
		Version: comms.Version, Session: comms.NewSessionID(), User: c.user, Role: string(membership.RoleRouter), Name: router.Name, Boot: router.Boot,
		Ticket: ticket.Ticket, Expires: ticket.Expires, Cluster: cmp.Or(c.router.cluster(), router.Keys.Cluster()), Own: own, Guest: guest,
		Names: own || router.Names.Given(), // the shard that owns the accounts room is up to a second ahead of the router
	}, tag)
}

// setIdentity records the client's user name and key, unless they may not log in. closeUnauthorized takes the same
// lock, so it cannot miss a client that was checked against outdated accounts.
func (c *conn) setIdentity(user, key string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if user != "" {
		if err := c.router.opts.Names.CheckLogin(user, key); err != nil {
			return err
		}
		c.user = user
	}
	c.key, c.helloDone = key, true
	return nil
}

// endIfShardsReject closes the connection of a client whose name every shard would reject, and reports whether it did. While
// registration is closed, a guest without a name can log in to read the cluster's status, but cannot enter a room. Clients
// treat a shard's rejection as temporary, so only the router can stop them from retrying.
func (c *conn) endIfShardsReject() bool {
	c.mu.Lock()
	exempt, err := !c.helloDone || c.isRelay || c.hasSecret, c.router.opts.Names.CheckLogin(c.user, c.key)
	c.mu.Unlock()
	if exempt || err == nil || comms.Retryable(comms.AsError(err).Code) {
		return false
	}
	c.out.Close(comms.AppendEvent(nil, comms.Goodbye{Reason: comms.AsError(err).Code}), goodbyeTimeout)
	return true
}

// locate returns the node that should serve a room. It also subscribes the connection to failover notices for that
// node, or for the one that the client named in command.At.
func (c *conn) locate(command comms.Locate) comms.Event {
	c.mu.Lock()
	m, found := c.router.placement().serving(c, command.Room)
	c.mu.Unlock()
	if !found {
		return comms.Error{Code: comms.CodeNoShard, Message: "no shard serves just now; try again", Room: command.Room, Retry: 500}
	}
	answer := comms.Located{Room: command.Room, Partition: membership.Partition(command.Room), Shard: m.Name, Addr: m.Client}
	boot := m.Boot
	for _, m := range c.router.opts.Gossip.Members() {
		if command.At != "" && m.Client == command.At {
			boot = m.Boot
		}
	}
	c.watchRoom(command.Room, boot, command.At != "")
	return answer
}
