package router

import (
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

// serverInfo returns the server's settings as they apply to this client. The caller holds c.mu.
func (c *conn) serverInfo() comms.ServerInfo {
	if c.key == "" {
		return c.router.opts.Names.ServerInfo("")
	}
	info := c.router.opts.Names.ServerInfo(c.user)
	if info.External {
		info.Web = c.router.settings.Load().WebURL
	}
	return info
}

// welcome completes a login. It holds c.mu while it sends, so that announceServerInfo cannot overtake it.
func (c *conn) welcome(welcome comms.Welcome, tag string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	info := c.serverInfo()
	welcome.Server, c.announced = info, &info
	c.reply(welcome, tag)
}

// announceServerInfo sends the server's settings to those of the users' clients for which they have changed.
func (r *Router) announceServerInfo(users accounts.Concerned) {
	for _, c := range r.connections() {
		c.mu.Lock()
		if c.announced != nil && users.Has(c.user) {
			if info := c.serverInfo(); info != *c.announced {
				*c.announced = info
				c.send(info)
			}
		}
		c.mu.Unlock()
	}
}
