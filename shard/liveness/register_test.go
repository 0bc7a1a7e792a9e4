package liveness

import (
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// TestRegisterRemovesKilledProcesses covers entries of any name. Routers have random names, so no later process would
// replace their entries, and every heartbeat reads all entries.
func TestRegisterRemovesKilledProcesses(t *testing.T) {
	killed := roomlog.ThisProcess()
	if killed.PID == 0 {
		t.Skip("no process here can be told from another")
	}
	cmd := exec.Command(os.Args[0], "-test.run=^$")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	killed.PID = cmd.Process.Pid
	var err error
	if _, killed.Start, err = roomlog.ProcessStat(killed.PID); err != nil {
		t.Error(err)
	}
	cmd.Process.Kill()
	cmd.Wait()

	log := memlog.NewStore().Open()
	elsewhere := killed
	elsewhere.Kernel = "another"
	for boot, process := range map[string]roomlog.OSProcess{"1": killed, "2": killed, "3": elsewhere, "4": roomlog.ThisProcess(), "5": {}} {
		if err := log.Register(t.Context(), roomlog.Process{Name: "r" + boot, Boot: boot, Role: "router", OS: process}); err != nil {
			t.Fatal(err)
		}
	}
	c := NewMonitor(log, roomlog.Process{Name: "r9", Boot: "9", OS: roomlog.ThisProcess()}, Options{Alive: func(string) bool { return false }})
	if err := c.Register(t.Context()); err != nil {
		t.Fatal(err)
	}
	entries, err := log.Entries(t.Context())
	var boots []string
	for _, e := range entries {
		boots = append(boots, e.Boot)
	}
	slices.Sort(boots)
	// Running processes and those on other machines are not known to be gone.
	if want := []string{"3", "4", "5", "9"}; err != nil || !slices.Equal(boots, want) {
		t.Errorf("registered boots: got %v, %v; want %v", boots, err, want)
	}
}

// TestRegisterReusesDeadNodeNameAfterFreeze freezes a process during its first registry read. It has then seen its
// dead predecessor's entry only once, which does not yet prove that the heartbeat has stopped.
func TestRegisterReusesDeadNodeNameAfterFreeze(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		dead := w.start("a")
		dead.stop()
		dead.cancel = nil
		next := w.newNode("a")
		next.markDead(dead)
		wake := make(chan struct{})
		next.registry.frozen.Store(&wake)
		time.AfterFunc(2*nameTimeout, func() {
			next.registry.frozen.Store(nil)
			close(wake)
		})
		if err := next.monitor.Register(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// TestRegisterWaitsForStorage covers storage servers that start at the same time as the node.
func TestRegisterWaitsForStorage(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a := w.newNode("a")
		a.log.CutOff(true)
		registered := make(chan error, 1)
		go func() { registered <- a.monitor.Register(t.Context()) }()
		time.Sleep(30 * time.Second)
		if lines := a.logged(slog.LevelWarn); len(lines) != 1 || !strings.Contains(lines[0], "waiting for storage") {
			t.Errorf("logged %q, want one warning about waiting for storage", lines)
		}
		a.log.CutOff(false)
		if err := <-registered; err != nil {
			t.Errorf("once the log answers: %v", err)
		}
	})
}

func TestNameBelongsToOneBoot(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		a := w.start("a")
		twin := w.newNode("a")
		w.nodes["a"], w.nodes["twin"] = a, twin
		start := time.Now()
		err := twin.monitor.Register(t.Context())
		if err == nil || !strings.Contains(err.Error(), `"a"`) {
			t.Errorf("a twin of a living shard: %v", err)
		}
		if took := time.Since(start); took < 5*time.Second || took > 6*time.Second {
			t.Errorf("it was refused after %s", took)
		}
		// The first process stalls and is replaced. When it recovers, it finds the newer entry.
		twin.markDead(a)
		a.log.CutOff(true)
		if err := twin.monitor.Register(t.Context()); err != nil {
			t.Fatalf("after the first one fell silent: %v", err)
		}
		a.log.CutOff(false)
		<-a.monitorEnded
		if !errors.Is(a.err, roomlog.ErrNameTaken) {
			t.Errorf("it ended with %v", a.err)
		}
	})
}
