package ownership

import (
	"context"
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

// TestEnrollStrikesKilledProcessesOffTheRoll, whatever their names. Routers have random
// names, so no later process would replace their entries, and each heartbeat reads all.
func TestEnrollStrikesKilledProcessesOffTheRoll(t *testing.T) {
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
	cmd.Process.Kill() //nolint:errcheck // or it has ended
	cmd.Wait()         //nolint:errcheck // the same

	log := memlog.NewStore().Open()
	elsewhere := killed
	elsewhere.Kernel = "another"
	for boot, process := range map[string]roomlog.OSProcess{"1": killed, "2": killed, "3": elsewhere, "4": roomlog.ThisProcess(), "5": {}} {
		if err := log.Register(t.Context(), roomlog.Process{Name: "r" + boot, Boot: boot, Role: "router", OS: process}); err != nil {
			t.Fatal(err)
		}
	}
	c := NewMonitor(log, roomlog.Process{Name: "r9", Boot: "9", OS: roomlog.ThisProcess()}, MonitorOptions{Alive: func(string) bool { return false }})
	if err := c.Register(t.Context()); err != nil {
		t.Fatal(err)
	}
	entries, err := log.Entries(t.Context())
	var boots []string
	for _, e := range entries {
		boots = append(boots, e.Boot)
	}
	slices.Sort(boots)
	// Processes of another machine, and those that run, are not known to be gone.
	if want := []string{"3", "4", "5", "9"}; err != nil || !slices.Equal(boots, want) {
		t.Errorf("on the roll are %v, %v; want %v", boots, err, want)
	}
}

// TestNameOfTheDeadIsFreeAfterAStandstill: a process that stood still while it read the
// roll has seen the entry of its dead namesake once, which does not show that it is silent.
func TestNameOfTheDeadIsFreeAfterAStandstill(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		dead := w.start("a")
		dead.stop()
		dead.cancel = nil
		next := w.boot("a")
		next.lose(dead)
		wake := make(chan struct{})
		next.roll.frozen.Store(&wake)
		time.AfterFunc(2*nameTimeout, func() {
			next.roll.frozen.Store(nil)
			close(wake)
		})
		if err := next.census.Register(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// TestShardThatEnrollsIsNotCut: it may wait for its name, and reaches the log.
func TestShardThatEnrollsIsNotCut(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		a := w.boot("a")
		ctx, cancel := context.WithCancel(t.Context())
		a.cancel = cancel
		a.ended.Go(func() { a.keeper.Run(ctx) }) //nolint:errcheck // ends with ctx
		time.Sleep(unreachableAfter + 2*storageCheckInterval)
		if a.Self().Cut {
			t.Error("it says that it is cut off from the log")
		}
	})
}

// TestEnrollWaitsForTheLog: its servers may have been started at the same moment.
func TestEnrollWaitsForTheLog(t *testing.T) {
	inBubble(t, func(t *testing.T, w *world) {
		a := w.boot("a")
		a.log.CutOff(true)
		enrolled := make(chan error, 1)
		go func() { enrolled <- a.census.Register(t.Context()) }()
		time.Sleep(30 * time.Second)
		if lines := a.said(slog.LevelWarn); len(lines) != 1 || !strings.Contains(lines[0], "waiting for the room log") {
			t.Errorf("it said %q", lines)
		}
		a.log.CutOff(false)
		if err := <-enrolled; err != nil {
			t.Errorf("once the log answers: %v", err)
		}
	})
}
