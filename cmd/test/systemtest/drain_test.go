package systemtest

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// TestDrainReturnsAfterShardExits matters because a script's next command may stop the machine, or check whether
// it can.
func TestDrainReturnsAfterShardExits(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1")
	addr := freeAddr(t) // No other test gets this port once it is free again.
	startShard(t, dir, "s2", "--listen", addr)
	router := startRouter(t, dir).addr("client")
	out, errs, code := px("drain", "--router", router, "--data", dir, "s2")
	if code != 0 || !strings.HasSuffix(out, "s2 is drained and has left the cluster\n") {
		t.Fatalf("drain: %d, %s%s", code, out, errs)
	}
	if nc, err := net.Dial("tcp", addr); err == nil {
		nc.Close()
		t.Error("its port still takes connections")
	}
	if out, errs, code := px("status", "--router", router); code != 0 || strings.Contains(out, "s2") {
		t.Errorf("status: %d, %s%s", code, out, errs)
	}
}

func TestDrainWithWrongSecretNamesItsSource(t *testing.T) {
	c, other := useSharedCluster(t), t.TempDir()
	t.Parallel()
	if _, _, err := membership.LoadSecret(other, "", ""); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(other, "secret")
	secret, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct {
		args, env []string
		want      string
	}{
		"a directory": {[]string{"--data", other}, nil, file},
		"a file":      {[]string{"--secret-file", file, "--data", c.dir}, nil, file},
		"a variable":  {[]string{"--data", c.dir}, []string{"PX_SECRET=" + strings.TrimSpace(string(secret))}, "PX_SECRET"},
	} {
		want := "px: " + tc.want + " has another cluster's secret or an outdated one, and s1 rejects it. Select the right secret with --data or --secret-file. If the secret was rotated, copy the current secret file from a node\n"
		await(t, name+": "+want, func() bool { // On a busy machine, s1 may briefly be declared dead.
			cmd := exec.Command(pxBinary(), append([]string{"drain", "--router", c.router, "s1"}, tc.args...)...)
			cmd.Env = append(os.Environ(), tc.env...)
			out, err := cmd.CombinedOutput()
			return err != nil && strings.HasSuffix(string(out), want)
		})
	}
}

// TestDrainReportsSilentShard also checks that the drain continues once the shard responds.
func TestDrainReportsSilentShard(t *testing.T) {
	t.Parallel()
	data, speaks := t.TempDir(), make(chan struct{})
	if _, _, err := membership.LoadSecret(data, "", ""); err != nil {
		t.Fatal(err)
	}
	addr, _ := slowDrain(t, speaks)
	drain, line, err := spawn(t, exec.Command(pxBinary(), "drain", "--router", addr, "--data", data, "s1"))
	if err != nil {
		t.Fatal(err)
	}
	awaitLog(t, drain, "px: s1 has not responded for 2s; waiting up to 1m15s")
	close(speaks)
	select {
	case got := <-line:
		if want := "s1 still has 3 partitions and 2 sessions"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	case <-drain.exited:
		t.Error(drain.log())
	}
}

// TestDrainOfADeadShard covers a shard whose death the cluster has not detected yet.
func TestDrainOfADeadShard(t *testing.T) {
	t.Parallel()
	data, nowhere := t.TempDir(), freeAddr(t)
	if _, _, err := membership.LoadSecret(data, "", ""); err != nil {
		t.Fatal(err)
	}
	router := fakeServer(t, func(string, comms.Command) []comms.Event {
		shards := []comms.MemberStatus{{Name: "s1", Role: "shard", State: "active"}, {Name: "s2", Role: "shard", State: "active", Client: nowhere}}
		return []comms.Event{comms.StatusReport{Cluster: "px", Members: shards}}
	})
	_, errs, code := px("drain", "--router", router, "--data", data, "s2")
	if want := "px: shard s2 does not respond at " + nowhere + " and may have crashed, in which case its rooms fail over; run px status to see the shard's state\n"; code != exitFailed || errs != want {
		t.Errorf("exited with %d, %swant %s", code, errs, want)
	}
}

func TestInterruptedDrainReportsThatShardContinues(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	if _, _, err := membership.LoadSecret(data, "", ""); err != nil {
		t.Fatal(err)
	}
	spoken := make(chan struct{})
	close(spoken)
	for want, speaks := range map[string]chan struct{}{"px: interrupted, but shard s1 continues draining; px status shows the shard's state\n": spoken, "px: interrupted, but shard s1 may still drain; px status shows the shard's state\n": nil} {
		addr, asked := slowDrain(t, speaks)
		drain, line, err := spawn(t, exec.Command(pxBinary(), "drain", "--router", addr, "--data", data, "s1"))
		if err != nil {
			t.Fatal(err)
		}
		<-asked
		if speaks != nil {
			<-line
		}
		drain.signal(syscall.SIGINT)
		<-drain.exited
		if got, code := drain.log(), drain.cmd.ProcessState.ExitCode(); code != exitInterrupted || !strings.HasSuffix(got, want) {
			t.Errorf("exited with %d, %swant %s", code, got, want)
		}
	}
}

// slowDrain starts a fake router and shard that drains forever, and reports progress once speaks is closed. asked
// receives a value when the drain is requested.
func slowDrain(t *testing.T, speaks <-chan struct{}) (addr string, asked <-chan struct{}) {
	told := make(chan struct{}, 1)
	addr = fakeServer(t, func(addr string, command comms.Command) []comms.Event {
		switch command.(type) {
		case comms.Status:
			return []comms.Event{comms.StatusReport{Cluster: "px", Members: []comms.MemberStatus{{Name: "s1", Role: "shard", State: "active", Client: addr}}}}
		case comms.Drain:
			told <- struct{}{}
			select {
			case <-t.Context().Done():
			case <-speaks:
				return []comms.Event{comms.DrainProgress{Name: "s1", Held: 3, Sessions: 2}}
			}
		}
		return nil
	})
	return addr, told
}

// TestDrainOfLastShardPrompts also checks that scripts get no prompt, because they cannot answer it.
func TestDrainOfLastShardPrompts(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	dir := t.TempDir()
	shard := startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	drain := pxBinary() + " drain --router " + router + " --data " + dir + " s1"
	w := term.open("asked", 100, 24, drain+"; echo ended with $?; read line; "+drain+"; read line")
	const question = "Drain s1 anyway, and stop serving all rooms? (y/N)"
	w.seeText(question)
	w.keys("Enter")
	w.seeText("ended with 1")
	if _, errs, code := px("send", "--router", router, "--room", "go", "still here"); code != 0 {
		t.Error(errs)
	}
	w.keys("Enter")
	w.see("the question again", func(screen string) bool { return strings.Count(screen, question) == 2 })
	w.line("yes")
	w.seeText("s1 is drained and has left the cluster")
	<-shard.exited

	startShard(t, dir, "s1")
	if out, errs, code := px("drain", "--router", router, "--data", dir, "s1"); code != 0 || strings.Contains(errs, "(y/N)") {
		t.Errorf("a script: %d, %s%s", code, out, errs)
	}
}

// TestDrainDoesNotCreateSecret matters because a shard that later started in that directory would use the secret.
func TestDrainDoesNotCreateSecret(t *testing.T) {
	router, other := useSharedCluster(t).router, filepath.Join(t.TempDir(), "other")
	t.Parallel()
	for range 2 {
		if _, errs, code := px("drain", "--router", router, "--data", other, "s1"); code != exitFailed || !strings.Contains(errs, "no cluster secret") {
			t.Errorf("%d, %s", code, errs)
		}
	}
	if _, err := os.Stat(other); !os.IsNotExist(err) {
		t.Errorf("%s: %v", other, err)
	}
}
