//go:build unix

package systemtest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// TestWebhooksSurviveRouterRestart holds the listening socket, as systemd does. One client posts without
// retries, and another follows the room.
func TestWebhooksSurviveRouterRestart(t *testing.T) {
	t.Parallel()
	c := startWebhookCluster(t, 1, 1)
	ln, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	held, err := ln.File()
	if err != nil {
		t.Fatal(err)
	}
	defer held.Close()
	ln.Close()
	restart := func() *process {
		cmd := exec.Command("sh", "-c", `LISTEN_PID=$$ LISTEN_FDS=1 exec "$0" "$@"`, pxBinary(),
			"router", "--data", c.dir, "--listen", "127.0.0.1:0", "--http=", "--gossip", "127.0.0.1:0", "--webhook-listen", "systemd",
			"--anonymous-read", "on")
		cmd.ExtraFiles = append(cmd.ExtraFiles, held)
		p, err := launch(t, cmd)
		if err != nil {
			t.Fatal(err, p.log())
		}
		return p
	}
	router := restart()
	url := router.addr("hooks")
	restarted := make(chan struct{})
	go func() {
		defer close(restarted)
		for range 2 {
			if follower, err := http.Get(url + "/rooms/go?follow"); err == nil {
				defer follower.Body.Close()
			}
			router.signal(syscall.SIGTERM)
			<-router.exited
			router = restart()
		}
	}()
	var want []string
	for over := false; !over; {
		select {
		case <-restarted:
			over = true
		default:
		}
		want = append(want, fmt.Sprint("tick ", len(want)))
		if status, answer := post(t, url+"/hook/"+c.token, want[len(want)-1]); status != 200 {
			t.Fatalf("post %d: %d %s", len(want), status, answer)
		}
	}
	if got := c.messages(); strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("%d of %d messages are stored", len(got), len(want))
	}
}

// postAndDisconnect returns when the router has noticed that the sender of a post has disconnected. Closing only one
// direction makes that observable: the router then closes the other.
func postAndDisconnect(t *testing.T, url, text string) {
	t.Helper()
	request, err := http.NewRequest(http.MethodPost, url, strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	conn, err := net.Dial("tcp", request.URL.Host)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := errors.Join(request.Write(conn), conn.(*net.TCPConn).CloseWrite()); err != nil {
		t.Fatal(err)
	}
	response, err := io.ReadAll(conn)
	if err != nil || bytes.HasPrefix(response, []byte("HTTP/1.1 2")) {
		t.Fatalf("got %q and error %v, want the post to be unfinished", response, err)
	}
}

// TestWebhookRetryAfterDisconnectIsDeduplicated checks that a post is stored even if its sender disconnects. Sending it
// again is a retry, but after a response the same text is a new message.
func TestWebhookRetryAfterDisconnectIsDeduplicated(t *testing.T) {
	t.Parallel()
	c := startWebhookCluster(t, 1, 1)
	post(t, c.url(0), "begun")
	c.shards[0].signal(syscall.SIGSTOP)
	await(t, "the frozen shard", func() bool { return stateOf(c.shards[0]) == 'T' })
	postAndDisconnect(t, c.url(0), "done")
	c.shards[0].signal(syscall.SIGCONT)
	await(t, "message", func() bool { return len(c.messages()) == 2 })
	post(t, c.url(0), "done")
	if got, want := c.messages(), []string{"begun", "done"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	post(t, c.url(0), "done")
	if got, want := c.messages(), []string{"begun", "done", "done"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
