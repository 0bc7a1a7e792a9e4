package store

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
)

// routineMessages lists parts of NATS warnings and errors that are logged at Debug level. They either misdescribe this
// configuration, or repeat every second what px reports once as a fault.
var routineMessages = []string{
	"Plaintext passwords", "certificate chain and hostname", "Waiting for routing", "Error trying to connect to route",
	"handshake error", "Healthcheck failed", "JetStream has not established contact",
	"JetStream is still recovering", "TLS Handshake First", "Metalayer blocking snapshot",
	"resetting first sequence", "could not replace peer", "Stream state outdated", "prior state file",
	"Did not receive all stream info", "in health check", "is not current",
}

// serverLog passes the NATS server's log to px's.
type serverLog struct {
	logger   *slog.Logger
	onDamage func(reason string)   // may be nil
	fatal    atomic.Pointer[error] // The embedded server keeps running after Fatalf, so px has to stop it.
	stopping atomic.Bool           // The server warns about its own shutdown.
}

func (l *serverLog) log(level slog.Level, format string, args []any) {
	text := fmt.Sprintf(format, args...)
	if l.stopping.Load() || slices.ContainsFunc(routineMessages, func(part string) bool { return strings.Contains(text, part) }) {
		level = slog.LevelDebug
	}
	l.logger.Log(context.Background(), level, "embedded NATS server: "+text)
	if l.onDamage != nil && damageWarning.MatchString(text) {
		l.onDamage(text)
	}
}

func (l *serverLog) Noticef(format string, args ...any) { l.log(slog.LevelDebug, format, args) }
func (l *serverLog) Warnf(format string, args ...any)   { l.log(slog.LevelWarn, format, args) }
func (l *serverLog) Errorf(format string, args ...any)  { l.log(slog.LevelError, format, args) }
func (l *serverLog) Debugf(string, ...any)              {}
func (l *serverLog) Tracef(string, ...any)              {}

func (l *serverLog) Fatalf(format string, args ...any) {
	err := fmt.Errorf("embedded NATS server: %s", fmt.Sprintf(format, args...))
	l.fatal.CompareAndSwap(nil, &err)
}

// err returns the server's first fatal error, or nil.
func (l *serverLog) err() error {
	if err := l.fatal.Load(); err != nil {
		return *err
	}
	return nil
}
