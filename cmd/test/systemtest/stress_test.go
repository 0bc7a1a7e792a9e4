package systemtest

import (
	"encoding/json"
	"runtime"
	"strings"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/load/stress"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongStressMeasuresACluster checks that px stress finds the shard's process, prints one object, and exits with
// status 0.
func TestLongStressMeasuresACluster(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	dir := t.TempDir()
	shard := startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	var r stress.Result
	// On a busy machine, the time may run out before anything is delivered.
	for duration := 300 * time.Millisecond; r.Measured == 0 && duration < 10*time.Second; duration *= 2 {
		out, errs, code := px("stress", "small", "--router", router, "--room-count", "3", "--sessions", "9", "--warmup", "0s", "--duration", duration.String(), "--json")
		if code != 0 {
			t.Fatalf("exit code %d\n%s", code, errs)
		}
		r = stress.Result{}
		if err := json.Unmarshal([]byte(out), &r); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	if r.Profile.Rooms != 3 || r.Profile.Sessions != 9 || r.Sent == 0 || r.Acknowledged != r.Sent || r.Delivered != 3*r.Sent {
		t.Errorf("got %+v", r)
	}
	if pid := shard.cmd.Process.Pid; runtime.GOOS == "linux" && (len(r.Pids) != 1 || r.Pids[0] != pid || r.CPU <= 0 || r.Memory == 0) {
		t.Errorf("the shard is process %d; measured were %v, with %.3f us a delivery", pid, r.Pids, r.CPU)
	}
	out, errs, code := px("stress", "latency", "--router", router, "--sessions", "10", "--messages", "20")
	if code != 0 || !strings.Contains(out, "lost, doubled, out of order, altered  0, 0, 0, 0") {
		t.Errorf("exit code %d\n%s%s", code, out, errs)
	}

	// With legacy clients, it also measures the router and the latency of a px client.
	out, errs, code = px("stress", "original", "--router", router, "--sessions", "10", "--every", "100ms", "--ramp", "100ms", "--duration", "1s", "--json")
	if code != 0 {
		t.Fatalf("exit code %d\n%s", code, errs)
	}
	r = stress.Result{}
	if err := json.Unmarshal([]byte(out), &r); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if r.Arrivals != 10 || r.Sent == 0 || r.Own.P50 == 0 || r.Alone.Said.P50 == 0 || runtime.GOOS == "linux" && len(r.Pids) != 2 {
		t.Errorf("got %+v", r)
	}
}

func TestStressReportsMissingTarget(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "linux" {
		if out, errs, code := px("stress", "small", "--pid", "999999999"); code != exitFailed || out != "" || errs != "px: no process has PID 999999999\n" {
			t.Errorf("exit code %d: %s%s", code, out, errs)
		}
	}
	if _, errs, code := px("stress", "small", "--router", "127.0.0.1:1"); code != exitFailed || !strings.Contains(errs, "127.0.0.1:1") {
		t.Errorf("exit code %d: %s", code, errs)
	}
}
