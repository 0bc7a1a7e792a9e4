package chat

import (
	"net"

	"positivity-exchange/client/access"
)

// newAccessInfo returns the addresses at which users reach the cluster behind routers. localAddrs are this machine's
// network addresses.
func newAccessInfo(opts *Options, routers string, localAddrs []net.Addr) access.Info {
	return access.New(access.Config{
		Routers: routers, Public: opts.Public, SSH: opts.SSH, Web: opts.Web, Trust: opts.Trust, Command: opts.Command,
		Remote: opts.Remote, RunsCluster: opts.RunsCluster,
	}, localAddrs)
}

// accessInstructions returns the text that explains how other users connect.
func accessInstructions(opts *Options, routers string, localAddrs []net.Addr) string {
	if opts.Browser {
		return "Others can join at " + opts.Web
	}
	if opts.Demo != nil {
		return opts.Demo.AccessInstructions
	}
	return newAccessInfo(opts, routers, localAddrs).Instructions()
}

// accessInfo returns the addresses of the current cluster.
func (c *core) accessInfo() access.Info {
	return newAccessInfo(c.opts, c.st.Connect.Router.String(), access.LocalAddresses())
}

// updateAccessInstructions stores in the state how other users connect.
func (c *core) updateAccessInstructions() {
	c.st.HowIn = accessInstructions(c.opts, c.st.Connect.Router.String(), access.LocalAddresses())
}
