package main

import (
	"errors"
	"io"
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/cmdline"
)

func TestWebFlagsAreChecked(t *testing.T) {
	t.Setenv("PX_SECRET", strings.Repeat("ab", 32))
	for flags, want := range map[string]string{ // "": valid
		"--url https://Chat.example.org:443/ --acme --trusted-proxy 10.0.0.0/8 --http off": "",
		"--url chat.example.org":                         "use a URL without a path",
		"--url https://example.org/chat":                 "use a URL without a path",
		"--acme":                                         "--acme requires --url",
		"--acme --url http://chat.example.org":           "--acme requires --url",
		"--acme --url https://192.0.2.1":                 "--acme requires --url",
		"--acme --url https://a.test --acme-directory x": "--acme-directory",
		"--acme --tls-cert c --tls-key k":                "cannot be combined",
		"--tls-cert c":                                   "--tls-key",
		"--tls-cert c --tls-key k --url http://a.test":   "must start with https://",
		"--trusted-proxy nginx":                          "use an IP address or a network",
		"--max-sessions 0":                               "use 1 or more",
	} {
		app := newApp()
		app.Writer = io.Discard
		err := app.RunContext(t.Context(), append([]string{"px", "web", "--check-config", "--data", t.TempDir(), "--router", "127.0.0.1:1"}, strings.Fields(flags)...))
		if want == "" && err != nil || want != "" && (!errors.Is(err, cmdline.ErrUsage) || !strings.Contains(err.Error(), want)) {
			t.Errorf("px web %s: got %v, want %q", flags, err, want)
		}
	}
}
