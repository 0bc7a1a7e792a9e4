package redact

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
)

func TestAddressesAreRemoved(t *testing.T) {
	for text, want := range map[string]string{
		"read tcp 192.0.2.1:22->198.51.100.7:40000: i/o timeout":      "read tcp ADDRESS->ADDRESS: i/o timeout",
		"TLS handshake with [2001:db8::7]:40000: EOF":                 "TLS handshake with ADDRESS: EOF",
		"http: TLS handshake error from [fe80::1%eth0]:40000: EOF":    "http: TLS handshake error from ADDRESS: EOF",
		"write tcp [::ffff:198.51.100.7]:40000: broken pipe":          "write tcp ADDRESS: broken pipe",
		"certificate expired on 2026-01-02 15:04:05, version 2.14.7 ": "certificate expired on 2026-01-02 15:04:05, version 2.14.7 ",
	} {
		var out strings.Builder
		logger := slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelDebug}))
		logger.Debug("failed", Error(errors.New(text)))
		ErrorLog(logger).Print(text)
		if strings.Count(out.String(), `"`+want+`"`) != 2 {
			t.Errorf("%q was logged as\n%swant %q twice", text, out.String(), want)
		}
	}
}
