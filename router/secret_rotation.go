package router

import (
	"cmp"

	"positivity-exchange/comms"
)

// maxClosedPerRound limits how many connections are closed at once after a secret rotation. Their clients reconnect
// immediately, and would slow each other down if all did so together.
const maxClosedPerRound = 500

// clusterID returns the ID by which clients recognise the cluster. It returns "" until the accounts have been read,
// because clients would take a different ID for a different cluster.
func (r *Router) clusterID() string {
	if !r.opts.Names.Loaded() {
		return ""
	}
	return cmp.Or(r.opts.Names.Cluster(r.opts.Keys.Secrets()), r.opts.Keys.Cluster())
}

// recordSigner records which cluster secret admitted the client, and returns an error if that secret is no longer
// accepted. closeConnsWithStaleSecret takes the same lock, so it cannot miss a client that was checked against an old
// secret.
func (c *conn) recordSigner(hello comms.Hello) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.signer = c.router.opts.Keys.SignerOf(hello, c.session)
	return c.router.opts.Keys.CheckSigner(c.signer)
}

// renewTickets sends all clients tickets signed with the current secret, because their old tickets will soon be
// rejected.
func (r *Router) renewTickets() {
	for _, c := range r.connections() {
		c.mu.Lock()
		takesTickets := c.helloDone && !c.hasSecret
		c.mu.Unlock()
		if takesTickets {
			c.send(c.issueTicket())
		}
	}
}

// closeConnsWithStaleSecret closes connections that were admitted by a secret that is no longer accepted. It reports
// whether more may remain.
func (r *Router) closeConnsWithStaleSecret() (more bool) {
	ended := 0
	for _, c := range r.connections() {
		c.mu.Lock()
		err := r.opts.Keys.CheckSigner(c.signer)
		c.mu.Unlock()
		if err != nil && ended < maxClosedPerRound {
			c.out.Close(comms.AppendEvent(nil, comms.Goodbye{Reason: comms.CodeExpired}), goodbyeTimeout)
			ended++
		}
	}
	return ended > 0
}
