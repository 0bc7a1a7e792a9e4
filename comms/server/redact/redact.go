// Package redact keeps users' IP addresses out of server logs. Network errors and the log lines of net/http contain the
// remote address, but px promises not to store it.
package redact

import (
	"log"
	"log/slog"
	"regexp"
	"strings"
)

// hostPort matches an IPv4 or IPv6 address with a port, as package net formats it.
var hostPort = regexp.MustCompile(`(\d{1,3}(\.\d{1,3}){3}|\[[0-9A-Fa-f.]*:[0-9A-Fa-f:.]*(%[^\]]+)?\]):\d+`)

func redactAddresses(text string) string { return hostPort.ReplaceAllLiteralString(text, "ADDRESS") }

// Error returns the log attribute "err" for an error on a user's connection, with all addresses removed.
func Error(err error) slog.Attr { return slog.Any("err", redacted{err}) }

// redacted defers the replacement until a record is actually logged.
type redacted struct{ err error }

// LogValue implements slog.LogValuer.
func (r redacted) LogValue() slog.Value { return slog.StringValue(redactAddresses(r.err.Error())) }

// ErrorLog returns an http.Server.ErrorLog that writes to logger at debug level, with all addresses removed.
func ErrorLog(logger *slog.Logger) *log.Logger { return log.New(debugWriter{logger}, "", 0) }

type debugWriter struct{ logger *slog.Logger }

func (w debugWriter) Write(line []byte) (int, error) {
	w.logger.Debug(redactAddresses(strings.TrimSuffix(string(line), "\n")))
	return len(line), nil
}
