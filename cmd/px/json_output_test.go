package main

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/resources/testkit/testwait"
)

// startWebhookCluster is like startCluster, but the router also serves webhooks.
func startWebhookCluster(t *testing.T) (router, dir string) {
	t.Helper()
	return startClusterWith(t, app.Config{WebhookListen: "127.0.0.1:0"})
}

// eventualOutputOf runs a command line until its standard output matches want, and returns that output. Routers learn
// of account changes with a delay.
func eventualOutputOf(t *testing.T, line string, want *regexp.Regexp) (got string) {
	t.Helper()
	testwait.Until(t, "output of px "+line+" like "+want.String(), func() bool {
		var err error
		got, err = standardOutputOf(t, line)
		t.Logf("px %s: %q, %v", line, got, err)
		return err == nil && want.MatchString(got)
	})
	return got
}

func TestJSONOutput(t *testing.T) {
	if testing.Short() {
		t.Skip("runs a cluster")
	}
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_STATE_HOME", "")
	router, data := startWebhookCluster(t)
	t.Setenv("PX_ROUTER", router)
	t.Setenv("PX_DATA", data)
	mustRun(t, "user", "register", "ada")
	mustRun(t, "registration", "known", "--min-age", "1s", "--for", "1h")
	for _, c := range [][2]string{
		{"registration", `{"policy":"known","min_age":1000,"until":\d+,"then":"open"}`},
		{"create --user ada ops", `{"room":"ops"}`},
		{"device add ada", `{"code":"[\w-]+","user":"ada"}`},
		{"webhook create ada ops", `{"room":"ops","url":"http://\S+","user":"ada"}`},
		{"webhook create ada ops --read", `"token":"\S+"`},
		{"webhook list ada", `^{"name":"hook-\S+","kind":"webhook".*"room":"ops"}\n.*"read_only":true}\n$`},
		{"device list ada", `^{"name":.*"kind":"device".*"current":true}\n`},
		{"user list", `{"user":"ada","registered":true,"devices":1,"webhooks":2,"operator":false,`},
		{"user logins", `"user":"ada","address":"[^"]*","guest":false,"new":true`},
		{"user export ada", `"room":`},
		{"invite --uses 2", `{"code":"[\w-]+","uses":2}`},
		{"user recover ada", `"code":"[\w-]+"`},
		{"drain s2", `{"shard":"s2","partitions":0,"sessions":0,"left":true}\n$`},
	} {
		for line := range strings.Lines(eventualOutputOf(t, c[0]+" --json", regexp.MustCompile(c[1]))) {
			if !json.Valid([]byte(line)) {
				t.Errorf("px %s --json printed %q", c[0], line)
			}
		}
	}
}

// standardOutputOf runs a command line in this process, and returns its standard output. It redirects the standard
// streams, so its callers cannot be parallel.
func standardOutputOf(t *testing.T, line string) (string, error) {
	t.Helper()
	dir, streams := t.TempDir(), map[string]**os.File{"in": &os.Stdin, "out": &os.Stdout, "errors": &os.Stderr}
	for name, stream := range streams {
		f, err := os.Create(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		defer func(original *os.File) {
			*stream = original
			f.Close()
		}(*stream)
		*stream = f
	}
	err := cmdline.Run(t.Context(), newApp(), strings.Fields("px "+line))
	out, readErr := os.ReadFile(filepath.Join(dir, "out"))
	return string(out), errors.Join(err, readErr)
}
