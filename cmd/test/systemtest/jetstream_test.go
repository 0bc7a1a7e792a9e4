package systemtest

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// natsCluster starts processes as if on separate machines: each has its own data directory, finds the cluster with --join,
// and stores rooms in NATS.
type natsCluster struct {
	t      testing.TB
	log    string
	secret string
	join   []string
}

func newNATSCluster(t testing.TB, log string) *natsCluster {
	t.Helper()
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte(strings.Repeat("5a", 32)), 0o600); err != nil {
		t.Fatal(err)
	}
	return &natsCluster{t: t, log: log, secret: secret}
}

func (a *natsCluster) start(command string, more ...string) *process {
	a.t.Helper()
	args := []string{command, "--data", a.t.TempDir(), "--secret-file", a.secret, "--gossip", "127.0.0.1:0", "--store", a.log}
	for _, addr := range a.join {
		args = append(args, "--join", addr)
	}
	args = append(args, more...)
	p, err := launch(a.t, exec.Command(pxBinary(), args...))
	for err != nil && strings.Contains(p.log(), "context deadline exceeded") { // On a busy machine, creating the streams can take several starts.
		p, err = launch(a.t, exec.Command(pxBinary(), args...))
	}
	if err != nil {
		a.t.Fatalf("px %s: %v\n%s", command, err, p.log())
	}
	a.join = append(a.join, p.addr("gossip"))
	return p
}

func (a *natsCluster) router() string {
	a.t.Helper()
	return a.start("router", "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0").addr("client")
}

// TestJetStreamClusterWithoutSharedDirectory kills, adds and drains shards, and checks that the room is complete.
func TestJetStreamClusterWithoutSharedDirectory(t *testing.T) {
	t.Parallel()
	server := natstest.Start(t, natstest.Config{})
	a := newNATSCluster(t, server.URL())
	first := a.start("shard", "--name", "s1")
	a.start("shard", "--name", "s2")
	router := a.router()
	sent := 0
	send := func(n int) {
		t.Helper()
		var texts []string
		for range n {
			sent++
			texts = append(texts, fmt.Sprint("message ", sent))
		}
		sendMessages(t, router, "go", texts...)
	}
	send(3)
	owner := func() string {
		out, errs, code := px("where", "go", "--router", router, "--json")
		if code != 0 {
			t.Fatal(errs)
		}
		_, name, _ := strings.Cut(out, `"shard":"`)
		name, _, _ = strings.Cut(name, `"`)
		return name
	}
	if owner() == "s1" {
		first.kill()
	} else {
		// s2 owns the room, so hand it over to s1.
		if _, errs, code := px("drain", "s2", "--router", router, "--secret-file", a.secret); code != 0 {
			t.Fatal(errs)
		}
	}
	start := time.Now()
	send(1)
	t.Logf("the room went on after %s", time.Since(start))
	a.start("shard", "--name", "s3")
	send(2)
	if _, errs, code := px("drain", owner(), "--router", router, "--secret-file", a.secret); code != 0 {
		t.Fatal(errs)
	}
	send(2)
	out, errs, code := px("tail", "--router", router, "--room", "go", "--since", "0", "--json", "--count", fmt.Sprint(sent))
	if code != 0 {
		t.Fatal(errs)
	}
	for i, line := range strings.Split(strings.TrimSpace(out), "\n") {
		if !strings.Contains(line, fmt.Sprintf(`"seq":%d,`, i+1)) || !strings.Contains(line, fmt.Sprintf(`"message %d"`, i+1)) {
			t.Errorf("line %d: %s", i+1, line)
		}
	}
}

// TestLongShardStopsWhileStorageIsDown checks that the shard exits although it cannot release its partitions.
func TestLongShardStopsWhileStorageIsDown(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	server := natstest.Start(t, natstest.Config{})
	a := newNATSCluster(t, server.URL())
	shard := a.start("shard", "--name", "s1")
	a.start("shard", "--name", "s2")
	router := a.router()
	for _, room := range []string{"general", "go", "rust", "music", "tea", "help", "books", "games"} {
		if _, errs, code := px("send", "--router", router, "--room", room, "x"); code != 0 {
			t.Fatal(errs)
		}
	}
	server.Kill()
	start := time.Now()
	shard.signal(syscall.SIGTERM)
	select {
	case <-shard.exited:
		t.Logf("it ended after %s", time.Since(start))
	case <-time.After(20 * time.Second):
		t.Errorf("it runs 20 s after it was told to stop:\n%s", shard.log())
	}
	// The other shard recovers when the storage is back.
	server.Start(t)
	if _, errs, code := px("send", "--router", router, "--room", "go", "y"); code != 0 {
		t.Error(errs)
	}
}

func TestUnusableNATSServerIsReported(t *testing.T) {
	server := natstest.Start(t, natstest.Config{User: "ada", Password: "x"})
	var starting sync.WaitGroup
	for name, c := range map[string]struct{ log, want string }{
		"no server":  {"nats://127.0.0.1:1", "storage at nats://127.0.0.1:1: no NATS server responds: check that one is running with JetStream enabled"},
		"no right":   {server.URL(), "uthorization"},
		"no account": {"nats://ada:wrong@" + strings.TrimPrefix(server.URL(), "nats://"), "uthorization"},
	} {
		data := t.TempDir()
		starting.Go(func() {
			_, errs, code := px("shard", "--name", "s1", "--data", data, "--gossip", "127.0.0.1:0", "--store", c.log)
			if code != exitFailed || !strings.Contains(errs, c.want) || strings.Contains(errs, "wrong@") || strings.Contains(errs, "panic") {
				t.Errorf("%s: exited with %d, %q; want it to contain %q", name, code, errs, c.want)
			}
		})
	}
	t.Parallel()
	starting.Wait()
}

// TestNATSRollbackIsReportedToClients simulates a power cut on the NATS server only. The room continues after the
// remaining messages, and clients that had seen more are notified.
func TestNATSRollbackIsReportedToClients(t *testing.T) {
	t.Parallel()
	server := natstest.Start(t, natstest.Config{})
	a := newNATSCluster(t, server.URL())
	shard := a.start("shard", "--name", "s1")
	router := a.router()
	sendMessages(t, router, "go", "m1", "m2", "m3")
	reader := connectTo(t, "bob", router)
	if err := reader.Join(t.Context(), "go", nil); err != nil {
		t.Fatal(err)
	}
	server.Stop()
	before := t.TempDir()
	if err := os.CopyFS(before, os.DirFS(server.Config.Dir)); err != nil {
		t.Fatal(err)
	}
	server.Start(t)
	sendMessages(t, router, "go", "m4", "m5")
	server.Kill()
	server.Config.Dir = before
	server.Start(t)
	sendMessages(t, router, "go", "m6", "m7")
	out, errs, code := px("tail", "--router", router, "--room", "go", "--since", "0", "--json", "--count", "5")
	if code != 0 {
		t.Fatal(errs)
	}
	for i, line := range strings.Split(strings.TrimSpace(out), "\n") {
		if text := []string{"m1", "m2", "m3", "m6", "m7"}[i]; !strings.Contains(line, fmt.Sprintf(`"seq":%d,`, i+1)) || !strings.Contains(line, text) {
			t.Errorf("line %d: %s", i+1, line)
		}
	}
	awaitLog(t, shard, "lost its newest records")
	if cut := awaitEvent(t, reader, func(client.Cut) bool { return true }); cut.At != 3 {
		t.Errorf("the reader is told that it ends behind #%d", cut.At)
	}
}

func TestUnverifiedSyncingOnNATSIsAFault(t *testing.T) {
	t.Parallel()
	a := newNATSCluster(t, natstest.Start(t, natstest.Config{}).URL())
	router := a.start("router", "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0") // It creates the streams.
	a.start("shard", "--name", "s1", "--sync", "full")
	expectFault(t, router, "a power failure may lose acknowledged messages")
	awaitHealth(t, router, http.StatusOK, "")
	sendMessages(t, router.addr("client"), "go", "still served")
}
