package bot

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testwait"
)

// logUntil ends a context when a line with a text is logged.
type logUntil struct {
	text string
	done context.CancelFunc
}

func (l logUntil) Write(line []byte) (int, error) {
	if strings.Contains(string(line), l.text) {
		l.done()
	}
	return len(line), nil
}

func TestConnectLogsWhyItWaits(t *testing.T) {
	ctx, done := context.WithCancel(testwait.Context(t))
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(logUntil{"127.0.0.1:1: connection refused", done}, nil)))
	if _, err := Connect(ctx, "127.0.0.1:1", tokenPrefix+"helpbot_secret"); !errors.Is(ctx.Err(), context.Canceled) {
		t.Errorf("Connect returned %v, and has logged no reason", err)
	}
}
