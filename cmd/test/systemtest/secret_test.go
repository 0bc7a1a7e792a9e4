package systemtest

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// TestSecretRotationWithConnectedUsers gives one shard its own secret file, as on another machine. Everything that depends on
// the secret keeps working, and the old secret is rejected afterwards.
func TestSecretRotationWithConnectedUsers(t *testing.T) {
	t.Parallel()
	dir, elsewhere := t.TempDir(), t.TempDir()
	shard := startShard(t, dir, "s1")
	router := start(t, "router", "--data", dir, "--listen", "127.0.0.1:0", "--http=", "--gossip", "127.0.0.1:0", "--webhook-listen", "127.0.0.1:0")
	file, copied, former := filepath.Join(dir, "secret"), filepath.Join(elsewhere, "secret"), filepath.Join(elsewhere, "former")
	copyFile := func(from, to string) {
		b, err := os.ReadFile(from)
		if err == nil {
			err = os.WriteFile(to, b, 0o600)
		}
		if err != nil {
			t.Error(err)
		}
	}
	copyFile(file, copied)
	copyFile(file, former)
	startShard(t, dir, "s2", "--secret-file", copied)
	addr := router.addr("client")
	startSSH := func() (hostKey string) {
		return start(t, "ssh", "--router", addr, "--data", dir, "--listen", "127.0.0.1:0").addr("host-key")
	}
	hostKey, hook := startSSH(), createWebhook(t, router, dir, "alerts", "general")
	ada := connectTo(t, "ada", addr)
	cluster := ada.Cluster()
	if err := ada.Join(t.Context(), "general", nil); err != nil {
		t.Fatal(err)
	}
	eva := newTerminal(t).client("eva", 80, 24, "--router", addr, "--user", "eva", "--room", "general")
	eva.seeText("Type here and press Enter")
	eva.typeText("a draft")
	eva.seeText("a draft")
	intruder := dialAsOperator(t, shard.addr("client"), former)

	secret := func(word string, wantCode int, says string) {
		t.Helper()
		if out, errs, code := px("secret", "--router", addr, "--data", dir, word); code != wantCode || !strings.Contains(out+errs, says) {
			t.Errorf("px secret %s exited with %d: %s%s", word, code, out, errs)
		}
	}
	secret("use", exitFailed, "px secret new")
	secret("new", 0, "s2 has not read")
	secret("use", exitFailed, "s2 has not read")
	follow := func() (stop func()) { // copies each new file to the other machine
		ended, end := context.WithCancel(t.Context())
		var copying sync.WaitGroup
		copying.Go(func() {
			for ; ended.Err() == nil; time.Sleep(50 * time.Millisecond) {
				copyFile(file, copied)
			}
		})
		return func() { end(); copying.Wait() }
	}
	stop := follow()
	secret("use", 0, "all nodes use the new secret")
	startLate := func() {
		t.Helper()
		late := exec.CommandContext(testContext(t), pxBinary(), "shard", "--name", "late", "--data", dir, "--gossip", "127.0.0.1:0", "--secret-file", former)
		if out, err := late.CombinedOutput(); err == nil || !bytes.Contains(out, []byte("copy the current secret from a running node")) {
			t.Errorf("a shard that was down meanwhile: %v, %s", err, out)
		}
	}
	startLate() // The other nodes still accept its secret.
	stop()
	copyFile(former, copied)
	await(t, "word of a shard that finds an earlier file, and goes on", func() bool {
		out, _, _ := px("status", "--router", addr)
		return strings.Contains(out, "s2: the secret file was edited")
	})
	// A whole rotation waits for a slow node for longer than a single step does.
	following := make(chan func(), 1)
	time.AfterFunc(6*time.Second, func() { following <- follow() })
	secret("rotate", 0, "rotated the secret")
	secret("drop", 0, "all nodes reject the old secret") // idempotent
	stop = <-following
	stop()

	if _, err := ada.Post("general", "still here"); err != nil {
		t.Fatal(err)
	}
	eva.seeText("a draft")
	eva.keys("Enter")
	if status, answer := post(t, hook, "and so are tools"); status != 200 {
		t.Errorf("the hook's address is answered with %d, %s", status, answer)
	}
	for heard := map[string]bool{}; !heard["still here"] || !heard["and so are tools"] || !heard["a draft"]; {
		select {
		case e := <-ada.Events():
			if m, is := e.(client.Message); is {
				heard[m.Content] = true
			}
		case <-testContext(t).Done():
			t.Fatalf("ada got only %v", heard)
		}
	}
	if now := connectTo(t, "", addr).Cluster(); now != cluster {
		t.Errorf("clients take the cluster for another one: %s, and not %s", now, cluster)
	}
	if now := startSSH(); now != hostKey {
		t.Errorf("ssh shows the host key %s, and not %s", now, hostKey)
	}

	await(t, "end of the connection that the former secret had opened", func() bool {
		_, err := intruder.ReadEvent()
		return err != nil
	})
	if _, errs, code := px("audit", "--router", addr, "--data", dir, "--secret-file", former); code != exitFailed || !strings.Contains(errs, "copy the current secret file") {
		t.Errorf("an operator with the former secret: %d, %s", code, errs)
	}
	startLate()
}

// dialAsOperator connects to a shard with the secret from a file.
func dialAsOperator(t *testing.T, addr, file string) *comms.Conn {
	t.Helper()
	secret, err := membership.ReadSecret("", file, "")
	if err != nil {
		t.Fatal(err)
	}
	conn := comms.NewClientConn(dialPlain(t, addr))
	ticket, _ := comms.NewKeys(secret.Present).Issue(comms.AsOperator, comms.OperatorUser, time.Now())
	if err := conn.WriteCommand(comms.Hello{Version: comms.Version, User: comms.OperatorUser, Ticket: ticket, As: comms.AsOperator}); err != nil {
		t.Fatal(err)
	}
	if e, err := conn.ReadEvent(); err != nil || e.EventType() != "welcome" {
		t.Fatalf("%+v, %v", e, err)
	}
	return conn
}
