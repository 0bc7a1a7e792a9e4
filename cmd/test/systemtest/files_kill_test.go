package systemtest

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// tripwire runs an action when a text passes through a proxy.
type tripwire struct {
	fromClient bool
	text       string
	action     func()
}

// startTripwireProxy forwards connections to target. The tripwire in armed fires once: just after the server was sent
// its text, or just before the client is.
func startTripwireProxy(t *testing.T, target string, armed *atomic.Pointer[tripwire]) (addr string) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	forward := func(to, from net.Conn, fromClient bool) {
		defer to.Close()
		var recent []byte // The text may be split between two reads.
		check := func() {
			if w := armed.Load(); w != nil && w.fromClient == fromClient && bytes.Contains(recent, []byte(w.text)) && armed.CompareAndSwap(w, nil) {
				w.action()
			}
		}
		for buf := make([]byte, 32<<10); ; {
			n, err := io.ReadAtLeast(from, buf, 1)
			if err != nil {
				return
			}
			if recent = append(recent[max(0, len(recent)-64):], buf[:n]...); !fromClient {
				check()
			}
			if _, err := to.Write(buf[:n]); err != nil {
				return
			}
			if fromClient {
				check()
			}
		}
	}
	go func() {
		for {
			client, err := ln.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", target)
			if err != nil {
				client.Close()
				continue
			}
			go forward(server, client, true)
			go forward(client, server, false)
		}
	}()
	return ln.Addr().String()
}

// TestLongFileIsSharedOnceDespiteKills kills the client, the router or the shard at each step of px send --file, and then
// repeats the command.
func TestLongFileIsSharedOnceDespiteKills(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	steps := []tripwire{
		{fromClient: true, text: `"put_file"`},
		{text: `"file_ready"`},
		{fromClient: true, text: "middle of the file"},
		{fromClient: true, text: "end of the file"},
		{text: `"done"`},
		{fromClient: true, text: `"send_message"`},
		{text: `"user_message"`},
	}
	for _, store := range []string{"sqlite", "jetstream"} {
		t.Run(store, func(t *testing.T) {
			t.Parallel()
			cfg := app.Config{Data: t.TempDir()}
			common := []string{"--data", cfg.Data, "--gossip", "127.0.0.1:0"}
			if store == "jetstream" {
				cfg.Log = natstest.Start(t, natstest.Config{}).URL()
				common = append(common, "--store", cfg.Log)
			}
			var armed atomic.Pointer[tripwire]
			router := freeAddr(t)
			proxy := startTripwireProxy(t, router, &armed)
			path, half := randomFile(t, "a.bin", 1<<20)
			content := slices.Concat(half, []byte(steps[2].text), half, []byte(steps[3].text))
			if err := os.WriteFile(path, content, 0o600); err != nil {
				t.Fatal(err)
			}
			commands := map[string][]string{
				"shard":  append([]string{"shard", "--name", "s1"}, common...),
				"router": append([]string{"router", "--listen", router, "--public", proxy, "--http", "off"}, common...),
			}
			running := map[string]*process{"shard": start(t, commands["shard"]...), "router": start(t, commands["router"]...)}
			key := newKey(t)
			connectWithKey(t, "ada", key, proxy).Close()
			log, err := app.OpenLog(cfg)
			if err != nil {
				t.Fatal(err)
			}
			defer log.Close()

			sent := 0
			for _, victim := range []string{"client", "router", "shard"} {
				for _, step := range steps {
					sent++
					send := []string{"send", "--router", proxy, "--user", "ada", "--key", keyFile(t, key), "--room", "go", "--id", fmt.Sprint("id", sent), "--file", path}
					target, killed := make(chan *process, 1), make(chan struct{})
					step.action = func() {
						(<-target).kill()
						close(killed)
					}
					armed.Store(&step)
					if running["client"], _, err = spawn(t, exec.Command(pxBinary(), send...)); err != nil {
						t.Fatal(err)
					}
					target <- running[victim]
					select {
					case <-killed:
					case <-testContext(t).Done():
						t.Fatalf("%s never passed the proxy", step.text)
					}
					if victim != "client" {
						running[victim] = start(t, commands[victim]...)
					}
					mustPx(t, 0, send...)
					await(t, "the end of the interrupted command", func() bool { return stateOf(running["client"]) == 'Z' })

					history, _ := mustPx(t, 0, "tail", "--router", proxy, "--since", "0", "--no-follow", "go")
					files, err := roomlog.Files(log).List(t.Context(), "go")
					if messages := strings.Count(history, "[file]"); messages != sent || len(files) != sent || err != nil {
						t.Fatalf("%s killed at %s: %d messages and %d files (%v), want %d of each", victim, step.text, messages, len(files), err, sent)
					}
					if got, _ := mustPx(t, 0, "get", "--router", proxy, "go", fmt.Sprint(sent)); got != string(content) {
						t.Fatalf("%s killed at %s: the %d downloaded bytes differ from the file", victim, step.text, len(got))
					}
				}
			}
		})
	}
}
