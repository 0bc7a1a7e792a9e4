package app

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/quorum"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// MachineKeys returns the keys with which the machine with the given name authenticates to other machines.
func (c Config) MachineKeys(name string) (*machine.Keys, error) {
	return machine.NewKeys(name, c.readSecret)
}

func (c Config) readSecret() (membership.Secret, error) {
	return membership.ReadSecret(c.Data, c.SecretFile, c.Secret)
}

// OpenStreams opens the rooms in the embedded stores of a cluster of several machines. Only an import creates streams.
func OpenStreams(cfg Config, state machine.State) (roomlog.Log, error) {
	return cfg.WithBucket(openStreams(cfg, state))
}

func openStreams(cfg Config, state machine.State) (roomlog.Log, error) {
	keys, err := machine.NewFollowingKeys(state.Name, cfg.readSecret)
	if err != nil {
		return nil, err
	}
	embedded := &jetstreamlog.Embedded{TLS: keys.TLS(), Local: cfg.LocalStore, PredatesFiles: state.PredatesFiles, Predecessor: cfg.MigratesFrom}
	if !state.Self().NoStore {
		embedded.DiskSpace = func() (free, size uint64) { return sqlitelog.DiskSpace(cfg.Data) }
	}
	var hosts []string
	for _, addr := range machine.Addrs(state.Roster.Stores(), state.Name) {
		hosts = append(hosts, addr.At(machine.PortStore))
	}
	if cfg.LocalStore != nil {
		hosts = hosts[:1]
		embedded.LocalName, embedded.Opened = state.Name, time.Now()
	}
	return jetstreamlog.Open(jetstreamlog.Options{
		URL: "nats://" + strings.Join(hosts, ","), Embedded: embedded, Cluster: state.Cluster, Partitions: membership.Partitions,
		Replicas: quorum.Default, Existing: !cfg.Imports, Imports: cfg.Imports, Logger: cfg.Logger, Opening: cfg.StartContext,
	})
}

// openMachineLog opens the streams for a process on a machine that does not have the rooms in SQLite.
func openMachineLog(cfg Config, state machine.State) (roomlog.Log, error) {
	switch {
	case state.Self().Stage == machine.Removed:
		return nil, fmt.Errorf("%s belongs to machine %s, which was removed from the cluster: run this command on another machine", cfg.Data, state.Name)
	case state.Move.Err() != nil:
		return nil, state.Move.Err()
	case !state.Roster.Replicated:
		return nil, errors.New("the rooms are not replicated yet: run px machine list to see what the cluster is waiting for")
	}
	return openStreams(cfg, state)
}

// OnMachine returns the configuration of a node that runs on a machine of a cluster of several, with defaults that the
// other machines can reach. gossipPort is the node's gossip port, or 0 for any.
func (c Config) OnMachine(state machine.State, gossipPort int) Config {
	host := state.Self().Addr.Host()
	c.onMachine = true
	c.Cluster, c.Gossip = state.Cluster, cmp.Or(c.Gossip, net.JoinHostPort(host, fmt.Sprint(gossipPort)))
	if listenHost, _, _ := net.SplitHostPort(c.Listen); listenHost == "" || isUnspecified(listenHost) {
		c.Advertise = cmp.Or(c.Advertise, host)
	} else if listenHost == host {
		c.Advertise = cmp.Or(c.Advertise, c.certifiedName(host))
	}
	if !state.SQLite { // Until the switch, all nodes are on the first machine and find each other through its directory.
		for _, m := range state.Roster.Stores() {
			c.Join = append(c.Join[:len(c.Join):len(c.Join)], m.Addr.At(machine.PortRouterGossip))
		}
	}
	return c
}

// ForMachine returns the configuration of the router of px up on a machine.
func (c Config) ForMachine(state machine.State) Config {
	self := state.Self()
	c.Name, c.Machine, c.Listen = self.Name, &self, cmp.Or(c.Listen, string(self.Addr))
	return c.OnMachine(state, self.Addr.Port(machine.PortRouterGossip))
}

// MachineShard returns the configuration of a machine's i-th shard, given that of its router. The first shard has
// fixed ports. Shards listen on the machine's address, or on all addresses if the router does.
func (c Config) MachineShard(i int) Config {
	addr := c.Machine.Addr
	host, port, gossipPort := addr.Host(), 0, 0
	if listenHost, _, _ := net.SplitHostPort(c.Listen); listenHost == "" || isUnspecified(listenHost) {
		host = listenHost
	}
	if i == 0 {
		port, gossipPort = addr.Port(machine.PortShard), addr.Port(machine.PortShardGossip)
	}
	gossipHost, _, _ := net.SplitHostPort(c.Gossip)
	c.Name, c.Listen, c.Gossip = c.upShardName(i), net.JoinHostPort(host, fmt.Sprint(port)), net.JoinHostPort(gossipHost, fmt.Sprint(gossipPort))
	c.Advertise, c.HTTP, c.WebhookListen, c.WebhookURL = advertiseHost(c.Advertise), "", "", ""
	c.Advertise = cmp.Or(c.Advertise, c.certifiedName(addr.Host()))
	return c
}

// Members returns the nodes that this node has found through gossip, including itself.
func (m *node) Members() []membership.Member { return m.cluster.Members() }

// SetFaults replaces the faults of one probe that runs outside the node.
func (m *node) SetFaults(probe string, faults ...comms.Fault) { m.health.Set(probe, faults...) }

// SetMachineFaults replaces the faults that the node reports on behalf of its machine.
func (m *node) SetMachineFaults(faults ...comms.Fault) { m.health.Set("machine", faults...) }
