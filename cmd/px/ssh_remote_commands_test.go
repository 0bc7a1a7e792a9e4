package main

import (
	"bytes"
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
)

// TestRemoteCommandsAreIsolatedFromProcess checks that commands of SSH users have their own streams and name, and cannot use the
// shared process's variables or files.
func TestRemoteCommandsAreIsolatedFromProcess(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	router, _ := startCluster(t)
	mustRun(t, "create", "--router", router, "ci")
	for _, name := range []string{"PX_ROOM", "PX_USER", "PX_ROUTER", "PX_JSON"} {
		t.Setenv(name, "true")
	}
	logIn := func(ctx context.Context, opts client.Options) (*client.Session, error) {
		opts.Routers = []string{router}
		return client.Connect(ctx, opts)
	}
	home := t.TempDir()
	t.Setenv("HOME", home)
	for _, c := range []struct {
		words, in string
		exit      int
		out, errs string
	}{
		{"send ci", "one\ntwo\n", 0, "", ""},
		{"send --json ci three and four", "", 0, `"seq":3`, ""},
		{"send --room ci -", "five", 0, "", ""},
		{"send ci --whole", "six\nseven", 0, "", ""},
		{"tail ci --since 1 --count 2", "", 0, "two\n", ""},
		{"tail --no-follow ci", "", 0, "eve: three and four\n", ""},
		{"search ci SEVEN", "", 0, "six\n", "px: 1 found in the entire history of #ci"},
		{"search --all SEVEN", "", 0, "#ci " + time.Now().UTC().Format("2006-"), " found in "},
		{"rooms --prefix ci", "", 0, "#ci\n", ""},
		{"send", "", 2, "", "send requires --room; send --help shows an example"},
		{"send --help", "", 0, "send --room ROOM", ""},
		{"tail nowhere", "", 1, "", "nowhere"},
		{"send --router 127.0.0.1:9 ci hi", "", 2, "", "unknown flag --router"},
		{"send --key /etc/passwd ci hi", "", 2, "", "unknown flag --key"},
		{"send ci --user ada hi", "", 2, "", "unknown flag --user; send --help lists the flags"},
		{"export ci", "", 1, "", "px: this chat server has no shell"},
		{"", "", 1, "", "px: this chat server"},
		{"sned ci", "", 1, "", "did you mean send?"},
		{"send --env-file /etc/px.conf ci hi", "", 2, "", "unknown flag --env-file"},
		{"send --reply-to 1 ci old", "", 0, "", ""},
		{"send --reply-to 1 ci new", "", 0, "", ""},
		{"send ci --here @here", "", 0, "", "@here requires an account"},
		{"help", "", 0, "send ROOM", ""},
	} {
		var out, errs bytes.Buffer
		v := &remoteUser{user: "eve", logIn: logIn, in: strings.NewReader(c.in), out: &out, errs: &errs, zone: time.UTC}
		if exit := v.run(t.Context(), strings.Fields(c.words)); exit != c.exit || !strings.Contains(out.String(), c.out) || !strings.Contains(errs.String(), c.errs) || c.errs == "" && errs.Len() > 0 {
			t.Errorf("%s: exited with %d\n%s%s", c.words, exit, &out, &errs)
		}
	}
	if files, _ := os.ReadDir(home); len(files) > 0 {
		t.Errorf("files at home: %v", files)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	v := &remoteUser{logIn: logIn, in: strings.NewReader(""), out: new(bytes.Buffer), errs: new(bytes.Buffer)}
	if exit := v.run(ctx, []string{"tail", "ci"}); exit != exitInterrupted {
		t.Errorf("interrupted, it exited with %d", exit)
	}
}
