package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/peer"
	"positivity-exchange/comms/tlsconn"
	"positivity-exchange/membership"
)

// linker opens the long-lived connections between nodes for package membership.
type linker struct {
	pool   *peer.Pool
	logger *slog.Logger
	reach  reachability

	mu     sync.Mutex
	logged map[string]string // last problem logged for each address
}

func newLinker(pool *peer.Pool, logger *slog.Logger) *linker {
	return &linker{pool: pool, logger: logger, logged: map[string]string{}}
}

// Link implements membership.Linker.
func (l *linker) Link(ctx context.Context, addr, boot string) (membership.Link, error) {
	conn, err := l.pool.Link(ctx, addr, boot)
	l.reach.record(addr, err)
	l.logConfigProblem(addr, err)
	if errors.Is(err, peer.ErrBootMismatch) {
		return nil, fmt.Errorf("%w: %w", membership.ErrOtherBoot, err)
	}
	if err != nil {
		return nil, err
	}
	return conn, nil
}

// configProblem describes a connection error that persists until an operator changes a file, a flag or a clock, and
// returns the fix. Both results are "" for errors that may be transient.
func configProblem(err error) (problem, advice string) {
	var refused *comms.Error
	switch {
	case tlsconn.IsConfigError(err):
		return err.Error(), "start every node with --tls-cert, --tls-key and --tls-ca"
	case errors.As(err, &refused) && refused.Code == comms.CodeExpired:
		return refused.Code, "synchronize the clocks of all hosts" // Omit the clock difference, which varies between attempts.
	}
	return "", ""
}

// logConfigProblem logs a configProblem, once per address until it changes.
func (l *linker) logConfigProblem(addr string, err error) {
	problem, advice := configProblem(err)
	l.mu.Lock()
	before := l.logged[addr]
	if delete(l.logged, addr); problem != "" {
		l.logged[addr] = problem
	}
	l.mu.Unlock()
	if problem != "" && problem != before {
		l.logger.Error("nodes cannot connect to each other: "+advice, "err", err)
	}
}
