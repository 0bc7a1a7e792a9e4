package systemtest

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// getHTTP fetches a path from the router's health and metrics server.
func getHTTP(t *testing.T, router *process, path string) (code int, body string) {
	t.Helper()
	answer, err := http.Get("http://" + router.addr("http") + path)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return answer.StatusCode, string(text)
}

// awaitHealth waits until /readyz returns code and a body that contains why.
func awaitHealth(t *testing.T, router *process, code int, why string) {
	t.Helper()
	last := ""
	defer func() {
		if t.Failed() {
			t.Logf("last response of /readyz: %s", last)
		}
	}()
	await(t, "answer of /readyz with "+why, func() bool {
		got, body := getHTTP(t, router, "/readyz")
		last = fmt.Sprint(got, " ", body)
		return got == code && strings.Contains(body, why)
	})
}

// awaitHealthy waits until /readyz reports no fault.
func awaitHealthy(t *testing.T, router *process) {
	t.Helper()
	await(t, "cluster without a fault", func() bool { _, body := getHTTP(t, router, "/readyz"); return body == "ready\n" })
}

// awaitMetric waits until a line of /metrics matches a pattern.
func awaitMetric(t *testing.T, router *process, line string) {
	t.Helper()
	pattern := regexp.MustCompile("(?m)^" + line + "$")
	await(t, "metric like "+line, func() bool { _, body := getHTTP(t, router, "/metrics"); return pattern.MatchString(body) })
}

// expectFault waits until px status and the metrics show a fault.
func expectFault(t *testing.T, router *process, fault string) {
	t.Helper()
	await(t, "px status with "+fault, func() bool { // On a busy machine, the fault may briefly disappear.
		out, _, code := px("status", "--router", router.addr("client"))
		return code == 0 && strings.Contains(out, fault)
	})
	awaitMetric(t, router, `px_fault\{.*`+regexp.QuoteMeta(fault)+`.*\} 1`)
}

// TestNotReadyWithoutStorageOrShards also checks that /readyz responds immediately while the storage
// hangs, as load balancers require, and that px status shows the reason.
func TestNotReadyWithoutStorageOrShards(t *testing.T) {
	server := natstest.Start(t, natstest.Config{})
	a := newNATSCluster(t, server.URL())
	shard := a.start("shard", "--name", "s1")
	router := a.start("router", "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0")
	awaitHealthy(t, router)

	server.Freeze(t)
	lateness, slowest := measureLateness(t), time.Duration(0)
	await(t, "answer that the store is away", func() bool {
		began := time.Now()
		code, _ := getHTTP(t, router, "/readyz")
		slowest = max(slowest, time.Since(began))
		return code == http.StatusServiceUnavailable
	})
	late := lateness()
	t.Logf("/readyz took %s at most; the machine itself was late by %s at worst", slowest, late)
	if slowest > time.Second+10*late {
		t.Error("that is more than 1 s")
	}
	server.Thaw()
	t.Parallel() // Not earlier: the code above measures time.
	awaitHealth(t, router, http.StatusOK, "ready")

	server.Kill()
	awaitHealth(t, router, http.StatusServiceUnavailable, "no shard can write to storage")
	awaitHealth(t, router, http.StatusServiceUnavailable, "s1: px cannot connect to any NATS server")
	await(t, "px status with a shard that is cut off", func() bool { // On a busy machine, the shard may briefly be declared dead.
		out, _, code := px("status", "--router", router.addr("client"))
		return code == 0 && strings.Contains(out, "  active, cannot write to storage  ")
	})
	expectAlerts(t, router, "PxNATSAway", "PxNotReady")
	server.Start(t)
	awaitHealth(t, router, http.StatusOK, "ready")

	shard.kill()
	awaitHealth(t, router, http.StatusServiceUnavailable, "no shard serves")
}

// TestEmptyHTTPAddressDisablesListener guards against listening on a random port of every interface.
func TestEmptyHTTPAddressDisablesListener(t *testing.T) {
	t.Parallel()
	args := []string{"router", "--data", t.TempDir(), "--listen", "127.0.0.1:0", "--gossip", "127.0.0.1:0"}
	for name, cmd := range map[string]*exec.Cmd{
		"by the flag":     exec.Command(pxBinary(), append(args, "--http", "")...),
		"by its variable": exec.Command(pxBinary(), args...),
	} {
		cmd.Env = append(os.Environ(), "PX_HTTP=")
		router, err := launch(t, cmd)
		if err != nil {
			t.Fatalf("%s: %v: %s", name, err, router.log())
		}
		if got := router.addr("http"); got != "none" {
			t.Errorf("%s: http=%s", name, got)
		}
		router.signal(syscall.SIGTERM)
		<-router.exited
		if code := cmd.ProcessState.ExitCode(); code != 0 {
			t.Errorf("%s: it exited with %d: %s", name, code, router.log())
		}
	}
}

// TestMissingRoomFilesStopWrites checks that px neither stays ready nor writes to files that are no longer reachable. The rooms
// work again once the files are back.
func TestMissingRoomFilesStopWrites(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir)
	send := func(text string, wait string) (errs string, code int) {
		_, errs, code = px("send", "--router", router.addr("client"), "--room", "go", "--timeout", wait, text)
		return errs, code
	}
	if errs, code := send("before", "5m"); code != 0 {
		t.Fatal(errs)
	}
	awaitHealthy(t, router)
	rooms, away := filepath.Join(dir, "partitions"), filepath.Join(dir, "away")
	if err := os.Rename(rooms, away); err != nil {
		t.Fatal(err)
	}
	awaitHealth(t, router, http.StatusServiceUnavailable, "no room can be written to")
	awaitHealth(t, router, http.StatusServiceUnavailable, "s1: the storage directory "+rooms+" is missing (since ")
	expectFault(t, router, "the storage directory "+rooms+" is missing")
	if errs, code := send("into nowhere", "1s"); code != exitFailed {
		t.Errorf("a message was stored in no file: %d, %s", code, errs)
	}
	awaitMetric(t, router, "px_ready 0")
	expectAlerts(t, router, "PxRoomFilesMissing", "PxNotReady")
	// An empty directory, such as an unused mount point, is not a new cluster.
	if err := os.Mkdir(rooms, 0o700); err != nil {
		t.Fatal(err)
	}
	awaitHealth(t, router, http.StatusServiceUnavailable, "of the room files are missing, the first is "+rooms)
	if errs, code := send("into an empty room", "1s"); code != exitFailed {
		t.Errorf("the room began anew: %d, %s", code, errs)
	}
	// Rename the directory instead of removing it, because px occasionally writes a probe file there.
	if err := errors.Join(os.Rename(rooms, filepath.Join(dir, "empty")), os.Rename(away, rooms)); err != nil {
		t.Fatal(err)
	}
	awaitHealthy(t, router)
	if errs, code := send("after", "5m"); code != 0 {
		t.Fatal(errs)
	}
	if texts := storedTexts(t, router.addr("client"), "go", 2); strings.Join(texts, "|") != "before|after" {
		t.Errorf("stored: %q", texts)
	}
}

// TestUnreachableAdvertisedAddressesAreReported simulates NAT without hairpinning.
func TestUnreachableAdvertisedAddressesAreReported(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	router := startRouter(t, dir)
	startShard(t, dir, "s1", "--advertise", "127.0.0.33")
	awaitHealth(t, router, http.StatusServiceUnavailable, "shard s1 cannot be reached at 127.0.0.33:")
	awaitHealth(t, router, http.StatusServiceUnavailable, "start s1 with an --advertise address")
	expectFault(t, router, "shard s1 cannot be reached at 127.0.0.33:")
	expectAlerts(t, router, "PxMemberUnreachable", "PxNotReady")

	start(t, "router", "--name", "outside", "--data", dir, "--listen", "127.0.0.1:0", "--http", "", "--gossip", "127.0.0.1:0", "--advertise", "127.0.0.34")
	startShard(t, dir, "s2")
	awaitHealth(t, router, http.StatusOK, "s2: shard s1 cannot be reached at 127.0.0.33:")
	awaitHealth(t, router, http.StatusOK, "s2: router outside cannot be reached at 127.0.0.34:")
}

// TestLongLostNATSServerIsReported checks that the first loss is reported although it does not affect users, and that the
// second makes px not ready.
func TestLongLostNATSServerIsReported(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	servers := natstest.StartCluster(t, 3)
	a := newNATSCluster(t, natstest.URLs(servers))
	a.start("shard", "--name", "s1")
	router := a.start("router", "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0")
	awaitHealthy(t, router)
	awaitMetric(t, router, `px_missing_replicas\{.*\} 0`)
	servers[2].Kill()
	awaitHealth(t, router, http.StatusOK, "s1: NATS server n3 does not respond")
	expectFault(t, router, "NATS server n3 does not respond")
	awaitMetric(t, router, `px_missing_replicas\{.*\} 1`)
	expectAlerts(t, router, "PxNATSServerGone")
	servers[2].Start(t)
	awaitHealthy(t, router)

	servers[1].Kill()
	servers[2].Kill()
	awaitHealth(t, router, http.StatusServiceUnavailable, "too few replicas respond")
	awaitMetric(t, router, `px_cut\{.*\} 1`)
	expectAlerts(t, router, "PxNATSWithoutMajority", "PxNotReady")
}

// TestFullNATSStorageIsReported checks that the fault says whether the stream or the server is full.
func TestFullNATSStorageIsReported(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		server natstest.Config
		flags  []string
		says   string
		alert  string
	}{
		"a stream": {natstest.Config{}, []string{"--nats-stream-size", "64KB"}, "these streams have reached their size limit, so they reject messages: px-records-", "PxStreamFull"},
		"a server": {natstest.Config{MaxStore: 256 << 10}, nil, "max_file_store", "PxDiskFull"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := newNATSCluster(t, natstest.Start(t, c.server).URL())
			a.start("shard", append([]string{"--name", "s1"}, c.flags...)...)
			router := a.start("router", append([]string{"--listen", "127.0.0.1:0", "--http", "127.0.0.1:0"}, c.flags...)...)
			awaitHealthy(t, router)
			send := exec.Command(pxBinary(), "send", "--router", router.addr("client"), "--room", "go")
			// A server accepts the whole batch that exceeds its limit, so the messages must fill several batches.
			send.Stdin = strings.NewReader(strings.Repeat(strings.Repeat("x", 4<<10)+"\n", 600))
			if _, _, err := spawn(t, send); err != nil {
				t.Fatal(err)
			}
			awaitHealth(t, router, http.StatusServiceUnavailable, c.says)
			expectFault(t, router, c.says)
			awaitMetric(t, router, `px_refused_total\{.*\} [1-9].*`)
			expectAlerts(t, router, c.alert, "PxNotReady")
		})
	}
}

func TestRouterIsReadyDespiteUnreadableRoomFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1")
	if err := os.Mkdir(filepath.Join(dir, "partitions", "003.db"), 0o700); err != nil { // SQLite cannot open a directory.
		t.Fatal(err)
	}
	router := startRouter(t, dir)
	awaitHealth(t, router, http.StatusOK, "but the rooms of partition 3 cannot be listed: ")
	if err := os.Remove(filepath.Join(dir, "partitions", "003.db")); err != nil {
		t.Fatal(err)
	}
	awaitHealthy(t, router)
}

// TestKilledShardIsReportedMissing checks that only the metrics report it, until it returns or shuts down cleanly.
func TestKilledShardIsReportedMissing(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1")
	killed := startShard(t, dir, "s2")
	router := startRouter(t, dir)
	missing := func() bool {
		_, body := getHTTP(t, router, "/metrics")
		return strings.Contains(body, "\npx_missing{name=\"s2\"")
	}
	status := func() string { out, _, _ := px("status", "--router", router.addr("client")); return out }
	await(t, "s2 in the status", func() bool { return strings.Contains(status(), "s2") })
	killed.kill()
	began := time.Now()
	await(t, "status without s2", func() bool { return !strings.Contains(status(), "s2") })
	t.Logf("it left the status after %s", time.Since(began))
	await(t, "metric that misses s2", missing)
	awaitHealthy(t, router)
	expectAlerts(t, router, "PxShardMissing")
	startShard(t, dir, "s3") // A new shard must not remove the killed shard's entry.
	again := startRouter(t, dir)
	awaitMetric(t, again, `px_missing\{name="s2".*\} 1`)

	back := startShard(t, dir, "s2")
	await(t, "metric without s2", func() bool { return !missing() })
	back.signal(syscall.SIGSTOP)
	await(t, "metric that misses the frozen s2", missing)
	expectAlerts(t, router, "PxShardMissing")
	back.signal(syscall.SIGCONT)
	await(t, "metric without s2", func() bool { return !missing() })
	back.signal(syscall.SIGTERM)
	<-back.exited
	await(t, "status without s2", func() bool { return !strings.Contains(status(), "s2") })
	sleep(t.Context(), 2*time.Second)
	if missing() {
		t.Error("a shard that was stopped in order is missed")
	}
}
