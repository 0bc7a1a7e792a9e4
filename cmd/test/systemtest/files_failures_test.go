package systemtest

import (
	"bytes"
	"context"
	"errors"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// tricklingConn sends a large write byte by byte, until the router has sent a keep-alive.
type tricklingConn struct {
	net.Conn
	keptAlive atomic.Bool
}

func (c *tricklingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if bytes.Contains(p[:n], []byte(`"pong"`)) {
		c.keptAlive.Store(true)
	}
	return n, err
}

func (c *tricklingConn) Write(p []byte) (sent int, err error) {
	for ; len(p) > 10_000 && !c.keptAlive.Load(); sent++ {
		if _, err := c.Conn.Write(p[sent : sent+1]); err != nil {
			return sent, err
		}
		time.Sleep(100 * time.Millisecond)
	}
	n, err := c.Conn.Write(p[sent:])
	return sent + n, err
}

func TestRouterSendsKeepAlivesDuringSlowUpload(t *testing.T) {
	const room, user = "file-trickle", "file-trickler"
	c := useSharedCluster(t, room)
	t.Parallel()
	key := newKey(t)
	connectWithKey(t, user, key, c.router).Close()
	dial := func(ctx context.Context, addr string) (net.Conn, error) {
		nc, err := (&net.Dialer{}).DialContext(ctx, "tcp", addr)
		return &tricklingConn{Conn: nc}, err
	}
	s, err := client.Connect(testContext(t), client.Options{Routers: []string{c.router}, User: user, Key: key, Dial: dial})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	upload := client.Upload{Room: room, Name: "a", Content: bytes.NewReader(make([]byte, 50_000))}
	if _, err := s.Upload(testContext(t), upload); err != nil {
		t.Error(err)
	}
}

func TestUploadWithReusedIDTakesNoSpace(t *testing.T) {
	const room, user = "file-reused", "file-reuser"
	c := useSharedCluster(t, room)
	t.Parallel()
	key := newKey(t)
	s := connectWithKey(t, user, key, c.router)
	first, content := randomFile(t, "first", 10)
	second, _ := randomFile(t, "second", 10)
	send := func(status, files int, args ...string) {
		t.Helper()
		mustPx(t, status, append([]string{"send", "--router", c.router, "--room", room, "--user", user, "--key", keyFile(t, key)}, args...)...)
		await(t, "the cleanup after "+strings.Join(args, " "), func() bool { return storedFiles(t, c.dir, room) == files })
	}
	send(0, 1, "--id", "file", "--file", first)
	send(0, 1, "--id", "text", "hello")
	send(exitFailed, 1, "--id", "file", "--file", first, "--file-name", "renamed")
	send(exitFailed, 1, "--id", "file", "--file", second)
	send(exitFailed, 1, "--id", "text", "--file", second)
	if err := s.React(testContext(t), room, 1, "👍"); err != nil {
		t.Fatal(err)
	}
	send(0, 1, "--id", "file", "--file", first)
	if got, _ := mustPx(t, 0, "get", "--router", c.router, room, "1"); got != string(content) {
		t.Errorf("the first file has %q, want %q", got, content)
	}
	if err := s.Delete(testContext(t), room, 1); err != nil {
		t.Fatal(err)
	}
	await(t, "the removal of the file", func() bool { return storedFiles(t, c.dir, room) == 0 })
	send(0, 0, "--id", "file", "--file", first)
}

func TestFileFromRedirectedInputAndItsDownloadHint(t *testing.T) {
	const room, user = "file-hint~k3f9q2x7", "file-hinter"
	c := useSharedCluster(t)
	t.Parallel()
	key := newKey(t)
	if err := connectWithKey(t, user, key, c.router).Create(testContext(t), room, ""); err != nil {
		t.Fatal(err)
	}
	login := []string{"--router", c.router, "--user", user, "--key", keyFile(t, key), "--room", room}
	path, content := randomFile(t, "a", 10)
	in, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	send := exec.Command(pxBinary(), append([]string{"send", "--file", "/dev/stdin", "--file-name", "notes"}, login...)...)
	send.Stdin = in
	if _, errs, status := runCommand(send); status != 0 || strings.Contains(errs, "standard input") {
		t.Errorf("--file /dev/stdin: status %d: %s", status, errs)
	}
	_, errs := mustPx(t, 0, append(append([]string{"search"}, login...), "notes")...)
	_, hint, _ := strings.Cut(errs, "run px ")
	hint, _, _ = strings.Cut(hint, " > FILE")
	if got, errs, _ := runCommand(exec.Command("sh", "-c", `"$0" `+hint, pxBinary())); got != string(content) {
		t.Errorf("px %s printed %q, want %q: %s", hint, got, content, errs)
	}
	for want, args := range map[string][]string{
		"--file - requires a name": {"send", "--file", "-"},
		"--file-name: ":            {"send", "--file", path, "--file-name", "a/b"},
	} {
		if _, errs := mustPx(t, exitUsage, append(args, login...)...); !strings.Contains(errs, want) {
			t.Errorf("px %q printed %q, want %q", args, errs, want)
		}
	}
}

func TestSendTimeoutNamesSlowMode(t *testing.T) {
	const room, user = "file-slow", "file-slowed"
	c := useSharedCluster(t)
	t.Parallel()
	ctx, key := testContext(t), newKey(t)
	owner := registerUsers(t, c.router, "file-slow-owner")["file-slow-owner"]
	err := errors.Join(owner.Create(ctx, room, ""), owner.SetFact(ctx, room, comms.Fact{Key: comms.FactSlow, Value: "600"}))
	if err != nil {
		t.Fatal(err)
	}
	connectWithKey(t, user, key, c.router).Close()
	path, _ := randomFile(t, "a", 10)
	send := []string{"send", "--router", c.router, "--room", room, "--user", user, "--key", keyFile(t, key)}
	mustPx(t, 0, append(send, "first")...)
	for _, args := range [][]string{{"--id", "text", "second"}, {"--id", "file", "--file", path}} {
		timeout := 250 * time.Millisecond
		await(t, "a timeout that names slow mode", func() bool {
			timeout *= 2 // On a busy machine, a short timeout expires before the message is posted.
			_, errs := mustPx(t, exitFailed, slices.Concat(send, []string{"--timeout", timeout.String()}, args)...)
			return strings.Contains(errs, "slow mode (one message every 600 s)")
		})
	}
}
