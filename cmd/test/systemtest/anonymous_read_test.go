package systemtest

import (
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// TestAnonymousRead runs one router with the default, and one that allows anonymous reading.
func TestAnonymousRead(t *testing.T) {
	t.Parallel()
	c := startWebhookCluster(t, 1, 1)
	cmd := exec.Command(pxBinary(), "router", "--data", c.dir, "--listen", "127.0.0.1:0", "--http=", "--gossip", "127.0.0.1:0", "--webhook-listen", "127.0.0.1:0")
	cmd.Env = append(os.Environ(), "PX_ANONYMOUS_READ=on")
	on, err := launch(t, cmd)
	if err != nil {
		t.Fatal(err, on.log())
	}
	off := c.routers[0]
	run := func(router *process, command string, args ...string) (out, errs string) {
		t.Helper()
		out, errs, code := px(append([]string{command, "--router", router.addr("client"), "--data", c.dir}, args...)...)
		if code != 0 {
			t.Fatal(errs)
		}
		return strings.TrimSpace(out), errs
	}
	var token string
	for router, want := range map[*process]string{on: "read every public room", off: "published pages"} {
		var hint string
		if token, hint = run(router, "webhook", "create", "--read", "archiver", "go"); strings.Contains(hint, "anyone") != (router == on) {
			t.Errorf("px webhook create prints %q, want a warning: %t", hint, router == on)
		}
		await(t, "log line with "+want, func() bool { return strings.Contains(router.log(), want) })
	}
	if status, answer := post(t, off.addr("hooks")+"/hook/"+c.token, "for the team"); status != http.StatusOK {
		t.Fatal(status, answer)
	}
	run(on, "room", "go", "publish")
	for _, test := range []struct {
		router      *process
		path, token string
		want        int
	}{
		{on, "/rooms/go", "", 200},
		{on, "//rooms//go", "", 200},
		{off, "/rooms/go", token, 200},
		{off, "/pages/go", "", 200},
		{off, "/pages/general", "", 404},
		{off, "/rooms/go", "", 401},
		{off, "//rooms/go?follow", "", 401},
		{off, "/rooms/go", c.token, 401},
		{off, "/rooms/general", token, 401},
		{off, "/rooms/nowhere", "", 401},
	} {
		status, answer := request(t, http.MethodGet, test.router.addr("hooks")+test.path, test.token, "")
		if status != test.want || strings.Contains(answer, "for the team") != (status == 200) {
			t.Errorf("%s with the token %q: got %d %.80q, want %d", test.path, test.token, status, answer, test.want)
		}
	}
	if _, errs, code := px("router", "--data", c.dir, "--listen", "127.0.0.1:0", "--http=", "--gossip", "127.0.0.1:0", "--anonymous-read", "of"); code != exitUsage {
		t.Errorf("a mistyped value: got %d, %s", code, errs)
	}
}
