package agent

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

// A machine opens most of its ports long after it has joined. If it exited then, it would take its store with it, and
// the cluster could lose its majority. It therefore tries all ports before it joins, and later waits for a busy one.
// It does not keep them open meanwhile, because clients and nodes move on only after a refused connection.

// ports lists the addresses on which a part of the machine listens.
type ports struct{ tcp, udp []string }

func storePorts(self machine.Member) ports {
	if self.NoStore {
		return ports{}
	}
	return ports{tcp: []string{self.Addr.At(machine.PortStore), self.Addr.At(machine.PortRoutes)}}
}

func (a *Agent) nodePorts(state machine.State) ports {
	router := a.cfg.ForMachine(state)
	shard := router.MachineShard(0)
	if state.Self().NoStore {
		return ports{tcp: []string{shard.Listen, shard.Gossip}, udp: []string{shard.Gossip}}
	}
	gossip := []string{router.Gossip, shard.Gossip}
	return ports{tcp: append([]string{router.Listen, shard.Listen, router.WebhookListen}, gossip...), udp: gossip}
}

// openProbePort opens the port for health checks, which stays open until the machine ends.
func (a *Agent) openProbePort(self machine.Member) error {
	if a.cfg.HTTP == "" || a.cfg.Probes != nil {
		return nil
	}
	ln, err := a.cfg.ListenHTTP()
	if ln != nil && self.NoStore && isShardPort(ln.Addr(), self.Addr) {
		ln.Close()
		err = fmt.Errorf("the shard needs the port of --http %s", a.cfg.HTTP)
	}
	switch {
	case err != nil && self.NoStore: // Such a machine may share its host and its configuration with a router.
		a.logger.Warn("cannot serve health checks and metrics", "err", err)
		a.cfg.HTTP = ""
	case err != nil:
		return err
	case ln == nil:
		a.cfg.HTTP = "" // Otherwise the router would try the address again, and repeat the warning.
	default:
		a.cfg.Probes = app.ServeProbes(ln, a.cfg.Data)
	}
	return nil
}

func isShardPort(addr net.Addr, own machine.Addr) bool {
	tcp, isTCP := addr.(*net.TCPAddr)
	return isTCP && (tcp.Port == own.Port(machine.PortShard) || tcp.Port == own.Port(machine.PortShardGossip))
}

// checkPorts returns an error unless the machine can listen on all its ports at the same time.
func (a *Agent) checkPorts(state machine.State) error {
	all := a.nodePorts(state)
	all.tcp = slices.Concat(all.tcp, storePorts(state.Self()).tcp, []string{a.opts.SSH, a.opts.Web})
	return all.check()
}

func (p ports) check() error {
	const advice = "stop the program that uses the port, or choose another address (see px help networking)"
	for _, addr := range p.tcp {
		if !strings.Contains(addr, ":") { // The listener is off, or systemd provides it.
			continue
		}
		ln, err := membership.Listen(addr)
		if err != nil {
			return fmt.Errorf("cannot open a port of this machine: %w; %s", err, advice)
		}
		defer ln.Close()
	}
	for _, addr := range p.udp {
		conn, err := net.ListenPacket("udp", addr)
		if err == nil {
			conn.Close()
		} else if errors.Is(err, syscall.EADDRINUSE) { // TCP has shown that the address is valid.
			return fmt.Errorf("cannot open a port of this machine: %w; %s", err, advice)
		}
	}
	return nil
}

// awaitPorts waits until no other program uses the ports.
func (a *Agent) awaitPorts(ctx context.Context, p ports) error {
	failures := roomlog.NewOutage(a.logger, "cannot open all ports; retrying", "")
	defer a.setRetried(nil)
	for err := p.check(); err != nil; err = p.check() {
		failures.Observe(err)
		a.setRetried(err)
		if err := ctxtime.Sleep(ctx, time.Second); err != nil {
			return err
		}
	}
	return nil
}
