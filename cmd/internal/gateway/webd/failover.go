package webd

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"positivity-exchange/cmd/internal/gateway"
	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
)

const (
	checkInterval = 2 * time.Second
	checkTimeout  = 5 * time.Second
	// closeAfter is how long the checks must fail before the port closes. It outlasts the restart of a router.
	closeAfter = 10 * time.Second
)

// MachineCheck reports whether the gateway runs on one of several machines, of which another could serve its users. The
// error tells why this machine cannot serve them.
type MachineCheck func(context.Context) (isOneOfSeveral bool, err error)

func checkRouter(ctx context.Context, cluster gateway.Cluster) error {
	// Any room will do: the router only checks that a shard is available for it.
	if _, err := cluster.Ask(ctx, comms.Locate{Room: "general"}); err != nil {
		return fmt.Errorf("no router can serve: %w", err)
	}
	return nil
}

// reasonToClose returns why users should move to another machine, or nil. A missing certificate is no reason, because
// the authority validates the name through the port.
func (s *Server) reasonToClose(ctx context.Context, cluster gateway.Cluster) error {
	isOneOfSeveral, err := s.opts.CheckMachine(ctx)
	if err != nil || !isOneOfSeveral {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	return checkRouter(ctx, cluster)
}

// serveWhileAble calls serveUsers, and closes the port while reasonToClose persists. Browsers and webhook senders try the
// next address of a name after a refused connection, but not after an HTTP error.
func (s *Server) serveWhileAble(ctx context.Context, listener net.Listener, link string, cluster gateway.Cluster) error {
	check := func(ctx context.Context) error { return s.reasonToClose(ctx, cluster) }
	for listener != nil {
		serving, stop := context.WithCancel(ctx)
		var watching sync.WaitGroup
		watching.Go(func() {
			if reason := awaitLastingFailure(serving, check); reason != nil {
				s.opts.Logger.Warn("closing the web port, because this machine cannot serve users", "err", reason)
				stop()
			}
		})
		err := s.serveUsers(serving, listener, link, cluster)
		stop()
		watching.Wait()
		if err != nil {
			return err
		}
		listener = s.reopen(ctx, listener.Addr().String(), check)
	}
	return nil
}

// awaitLastingFailure returns the error of check once it has failed for closeAfter, or nil when ctx ends.
func awaitLastingFailure(ctx context.Context, check func(context.Context) error) error {
	for passed := time.Now(); ctxtime.Sleep(ctx, checkInterval) == nil; {
		err := check(ctx)
		if err == nil {
			passed = time.Now()
		} else if time.Since(passed) >= closeAfter && ctx.Err() == nil {
			return err
		}
	}
	return nil
}

// reopen listens on addr once check passes. It returns nil when ctx ends.
func (s *Server) reopen(ctx context.Context, addr string, check func(context.Context) error) net.Listener {
	for ctxtime.Sleep(ctx, checkInterval) == nil {
		if check(ctx) != nil {
			continue
		}
		listener, err := net.Listen("tcp", addr)
		if err == nil {
			s.opts.Logger.Info("opened the web port again")
			return listener
		}
		s.opts.Logger.Error("cannot open the web port again; retrying", "err", err)
	}
	return nil
}
