package liveness

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// TestUsesDetectsSharedStorage checks that a new or renewed registry entry proves that a node shares the store. An
// entry in a copied registry never changes.
func TestUsesDetectsSharedStorage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := memlog.NewStore().Open()
		register := func(boot string) {
			t.Helper()
			if err := log.Register(t.Context(), roomlog.Process{Name: boot, Boot: boot, Role: roleShard}); err != nil {
				t.Fatal(err)
			}
		}
		register("renewed")
		register("copied")
		c := NewMonitor(log, roomlog.Process{Name: "s1", Boot: "self", Role: roleShard}, Options{Alive: func(string) bool { return true }})
		check := func(when, boot string, uses, known bool) {
			t.Helper()
			if u, k := c.Uses(t.Context(), boot); u != uses || k != known {
				t.Errorf("%s, %s: uses %v, known %v; want %v, %v", when, boot, u, k, uses, known)
			}
		}
		check("at first sight", "renewed", false, false)
		check("at first sight", "copied", false, false)
		check("at first sight", "absent", false, true)
		time.Sleep(2 * copiedStoreAfter)
		check("while this process cannot renew its own entry", "copied", false, false)
		if err := c.Register(t.Context()); err != nil {
			t.Fatal(err)
		}
		register("new")
		if _, err := log.Beat(t.Context(), "renewed", nil); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * storeCheckMaxAge)
		check("later", "renewed", true, true)
		check("later", "copied", false, true)
		check("later", "new", true, true)
	})
}

// TestUsesTrustsNodesOfSameProcess covers px up, which would otherwise wait for the next heartbeat of its own nodes.
func TestUsesTrustsNodesOfSameProcess(t *testing.T) {
	log, here := memlog.NewStore().Open(), roomlog.OSProcess{Kernel: "here", PIDNS: "1", PID: 7, Start: 1}
	elsewhere := here
	elsewhere.Kernel = "elsewhere"
	for boot, os := range map[string]roomlog.OSProcess{"sibling": here, "stranger": elsewhere} {
		if err := log.Register(t.Context(), roomlog.Process{Name: boot, Boot: boot, OS: os}); err != nil {
			t.Fatal(err)
		}
	}
	c := NewMonitor(log, roomlog.Process{Name: "s1", Boot: "self", OS: here}, Options{})
	for boot, want := range map[string]bool{"sibling": true, "stranger": false} {
		if uses, known := c.Uses(t.Context(), boot); uses != want || known != want {
			t.Errorf("%s: uses %v, known %v; want both %v", boot, uses, known, want)
		}
	}
}

// slowRegistry delays and counts reads of the heartbeat registry.
type slowRegistry struct {
	roomlog.Log
	readings atomic.Int32
}

func (l *slowRegistry) Entries(ctx context.Context) ([]roomlog.Entry, error) {
	l.readings.Add(1)
	time.Sleep(2 * storeCheckMaxAge)
	return l.Log.Entries(ctx)
}

// TestConcurrentUsesShareOneRegistryRead covers a new node in a large cluster, which checks all other nodes at once.
func TestConcurrentUsesShareOneRegistryRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := &slowRegistry{Log: memlog.NewStore().Open()}
		c := NewMonitor(log, roomlog.Process{Name: "s1", Boot: "self", Role: roleShard}, Options{Alive: func(string) bool { return true }})
		var asking sync.WaitGroup
		for i := range 100 {
			asking.Go(func() { c.Uses(t.Context(), fmt.Sprint(i)) })
		}
		asking.Wait()
		if n := log.readings.Load(); n != 1 {
			t.Errorf("the registry was read %d times, want 1", n)
		}
	})
}
