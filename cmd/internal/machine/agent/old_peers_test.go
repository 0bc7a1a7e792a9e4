package agent

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testwait"
)

// logBuffer collects a machine's log.
type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *logBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *logBuffer) has(text string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return strings.Contains(b.text.String(), text)
}

func loggedConfig(dir string) (app.Config, *logBuffer) {
	log := &logBuffer{}
	return app.Config{Data: dir, Logger: slog.New(slog.NewTextHandler(log, nil))}, log
}

func (m *testMachine) awaitEnd(t *testing.T) error {
	t.Helper()
	testwait.Until(t, "the machine has ended", func() bool {
		select {
		case <-m.done:
			return true
		default:
			return false
		}
	})
	return m.stop()
}

// loseFirstMachine returns the first machine of a cluster, which has stopped, and the log of a second that keeps running.
func loseFirstMachine(t *testing.T) (*testMachine, *logBuffer) {
	t.Helper()
	first := startMachine(t, t.TempDir(), Options{Addr: freeAddr(t)})
	cfg, log := loggedConfig(t.TempDir())
	second := startWith(t, cfg, Options{Addr: freeAddr(t), Token: first.token(time.Hour)})
	testwait.Until(t, "the machine has joined", func() bool { return !second.file.State().Joining })
	t.Logf("the first machine has stopped: %v", first.stop())
	return first, log
}

func TestWipedFirstMachineStopsUntilOverridden(t *testing.T) {
	t.Parallel()
	for _, secretSurvives := range []bool{false, true} {
		t.Run(fmt.Sprint("secret survives: ", secretSurvives), func(t *testing.T) {
			t.Parallel()
			first, peerLog := loseFirstMachine(t)
			cfg, log := loggedConfig(t.TempDir())
			if secretSurvives {
				cfg.SecretFile = filepath.Join(first.cfg.Data, "secret")
			}
			opts := Options{Addr: first.Self().Addr}
			wiped := startWith(t, cfg, opts)
			if err := wiped.awaitEnd(t); !errors.Is(err, ErrOldPeers) || !strings.Contains(err.Error(), "--replaces") {
				t.Fatalf("the machine ended with %v", err)
			}
			if !log.has("founded a new cluster") {
				t.Error("the log does not mention the new cluster")
			}
			if state := wiped.file.State(); !isNewCluster(state, time.Now().Add(24*time.Hour)) {
				t.Errorf("the machine would serve if it were started a day later: %+v", state)
			}

			opts.NewCluster = true
			kept := startWith(t, cfg, opts)
			testwait.Until(t, "the machine reports its old peer", func() bool { return len(kept.oldPeerFaults()) == 1 })
			testwait.Until(t, "the machine serves", func() bool { return len(kept.activeNodes()) == 2 })
			testwait.Until(t, "the old peer gives advice", func() bool { return peerLog.has("--replaces " + first.Self().Name) })
		})
	}
}

func TestRestoredFirstMachineOnlyReportsOldPeers(t *testing.T) {
	t.Parallel()
	first, _ := loseFirstMachine(t)
	cfg, log := loggedConfig(t.TempDir())
	rooms, err := app.OpenLog(cfg)
	must(t, err)
	must(t, rooms.Close())
	_, err = New(t.Context(), cfg, Options{Addr: first.Self().Addr, Token: first.token(time.Hour)})
	if err == nil || !strings.Contains(err.Error(), "remove --join or PX_JOIN") {
		t.Errorf("with a leftover token, got error %v", err)
	}
	restored := startWith(t, cfg, Options{Addr: first.Self().Addr})
	testwait.Until(t, "the machine warns", func() bool { return log.has(oldPeerFault) })
	testwait.Until(t, "the machine serves", func() bool { return len(restored.activeNodes()) == 2 })
}

func TestOnlyAYoungLoneClusterThatBeganEmptyStops(t *testing.T) {
	now := time.Unix(1e9, 0)
	alone := machine.NewRoster("m1", "a:1")
	two := alone.With(machine.Member{Name: "m2", Addr: "b:1", Order: 2})
	for name, test := range map[string]struct {
		state machine.State
		want  bool
	}{
		"young":                    {machine.State{Roster: alone, FoundedEmpty: now.Unix() - 60}, true},
		"old":                      {machine.State{Roster: alone, FoundedEmpty: now.Unix() - 3600}, false},
		"old, stopped before":      {machine.State{Roster: alone, FoundedEmpty: 1, Contested: true}, true},
		"founded by a wrong clock": {machine.State{Roster: alone, FoundedEmpty: 2e9}, false},
		"with rooms, or upgraded":  {machine.State{Roster: alone}, false},
		"with a second machine":    {machine.State{Roster: two, FoundedEmpty: now.Unix(), Contested: true}, false},
	} {
		if got := isNewCluster(test.state, now); got != test.want {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}

func TestOccasionalCallsMakeNoOldPeer(t *testing.T) {
	var calls foreignCalls
	now := time.Now()
	for i := range 2 * maxCallers {
		if calls.add(fmt.Sprint("host", i), now) {
			t.Fatal("calls from different hosts were added up")
		}
	}
	for range 2 * oldPeerCalls {
		now = now.Add(time.Minute)
		if calls.add("operator", now) {
			t.Fatal("calls that are a minute apart were added up")
		}
	}
}

func TestWrongTokensAndOtherClientsDoNotStopANewCluster(t *testing.T) {
	t.Parallel()
	first := startMachine(t, t.TempDir(), Options{Addr: freeAddr(t)})
	addr := first.Self().Addr
	stale := machine.NewToken(membership.NewSecret(), time.Now().Add(time.Hour), []machine.Addr{addr})
	for range 2 * oldPeerCalls {
		if _, err := New(t.Context(), configFor(t, t.TempDir()), Options{Token: &stale}); !errors.Is(err, machine.ErrWrongToken) {
			t.Fatalf("a wrong token got %v", err)
		}
		if _, err := tls.Dial("tcp", addr.At(machine.PortControl), nil); err == nil {
			t.Fatal("a client with the system's authorities accepted the certificate")
		}
		conn, err := net.Dial("tcp", addr.At(machine.PortControl))
		must(t, err)
		must(t, conn.Close())
	}
	testwait.Until(t, "the machine serves", func() bool { return len(first.activeNodes()) == 2 })
	if hosts := first.foreign.hosts(1, time.Now()); len(hosts) > 0 {
		t.Errorf("%v count as machines", hosts)
	}
}

func TestTokenOfTheOldClusterIsNotIgnoredByANewOne(t *testing.T) {
	t.Parallel()
	wiped := startMachine(t, t.TempDir(), Options{Addr: freeAddr(t)})
	t.Logf("the machine has stopped: %v", wiped.stop())
	token := machine.NewToken(membership.NewSecret(), time.Now().Add(time.Hour), []machine.Addr{freeAddr(t), wiped.Self().Addr})
	_, err := New(t.Context(), wiped.cfg, Options{Token: &token, Replaces: "m000001"})
	if err == nil || !strings.Contains(err.Error(), "move the directory away") {
		t.Errorf("got error %v", err)
	}
}
