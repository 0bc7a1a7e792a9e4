package agent

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testwait"
)

func TestMachinesFindEachOtherAfterAllAddressesChange(t *testing.T) {
	t.Parallel()
	first := startMachine(t, t.TempDir(), Options{Addr: freeAddr(t)})
	second := first.join(t)
	t.Logf("the machines have stopped: %v, %v", first.stop(), second.stop())

	addr := freeAddr(t)
	expired := machine.NewToken(first.keys.Secret().Present, time.Now().Add(-time.Hour), []machine.Addr{addr})
	var starting sync.WaitGroup
	dir := first.cfg.Data
	starting.Go(func() { first = startMachine(t, dir, Options{Addr: addr}) })
	testwait.Until(t, "the first machine waits", func() bool { return machine.Waiting(dir) != "" })
	second = startMachine(t, second.cfg.Data, Options{Addr: freeAddr(t), Token: &expired})
	starting.Wait()
	testwait.Until(t, "both machines have both addresses", func() bool {
		other, _ := first.roster().Find(second.Self().Name)
		return other.Addr == second.Self().Addr && second.roster().First().Addr == addr
	})
}

func TestOriginalStopsAfterItsCopyHasTakenOver(t *testing.T) {
	t.Parallel()
	first := startMachine(t, t.TempDir(), Options{Addr: freeAddr(t)})
	original := first.join(t)
	t.Logf("the machine has stopped: %v", original.stop())
	dir := filepath.Join(t.TempDir(), "copy")
	must(t, os.CopyFS(dir, os.DirFS(original.cfg.Data)))
	must(t, os.Chmod(filepath.Join(dir, "secret"), 0o600))
	clone := startMachine(t, dir, Options{Addr: freeAddr(t)})
	testwait.Until(t, "the first machine has the copy's address", func() bool {
		m, _ := first.roster().Find(clone.Self().Name)
		return m.Addr == clone.Self().Addr
	})
	ended := startMachine(t, original.cfg.Data, Options{}).awaitEnd(t)
	_, restarted := New(t.Context(), original.cfg, Options{Addr: original.Self().Addr})
	for _, err := range []error{ended, restarted} {
		if !errors.Is(err, machine.ErrCopied) || !strings.Contains(err.Error(), string(clone.Self().Addr)) {
			t.Errorf("the original ended with %v", err)
		}
	}
}

func TestHostNameOnLoopbackIsExplained(t *testing.T) {
	loopback, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer loopback.Close()
	for addr, want := range map[machine.Addr]bool{"node1:8080": true, "localhost:8080": false, "127.0.0.2:8080": false, "[::1]:8080": false} {
		cfg, log := loggedConfig("")
		(&Agent{logger: cfg.Logger, control: loopback}).warnOfLoopback(addr)
		if got := log.has("/etc/hosts"); got != want {
			t.Errorf("%s: the machine warns: %v, want %v", addr, got, want)
		}
		err := explainEnrollError(machine.NewToken(nil, time.Now().Add(time.Hour), []machine.Addr{addr}), errors.New("refused"))
		if strings.Contains(err.Error(), "/etc/hosts") != want {
			t.Errorf("%s: a joining machine gets %v", addr, err)
		}
	}
}

func TestRunningMachineThatGossipLacksIsAFault(t *testing.T) {
	peer := machine.Member{Name: "m2", Addr: "10.0.0.2:9080"}
	running := map[machine.Member][]string{peer: {"m2", "m2-s1"}, {Name: "waiting"}: nil}
	both, routerOnly := []membership.Member{{Name: "m2"}, {Name: "m2-s1"}}, []membership.Member{{Name: "m2"}}
	unheard, now := unheardMachines{}, time.Now()
	for i, step := range []struct {
		found  []membership.Member
		faults int
	}{{nil, 0}, {both, 0}, {both, 0}, {nil, 0}, {routerOnly, 1}, {nil, 1}, {both, 1}, {both, 0}} {
		now = now.Add(gossipGrace)
		faults := unheard.update(running, step.found, now)
		if len(faults) != step.faults || len(faults) > 0 && !strings.Contains(gossipFault(faults[0]).Remedy, "9091 and 9092") {
			t.Errorf("step %d: got faults %v, want %d", i, faults, step.faults)
		}
	}
}

func TestMachineThatKeepsRejoiningGossipIsASteadyFault(t *testing.T) {
	running := map[machine.Member][]string{{Name: "m2", Addr: "10.0.0.2:9080"}: {"m2"}}
	unheard, start := unheardMachines{}, time.Now()
	for second := range 60 {
		found := []membership.Member{{Name: "m2"}}
		if second%8 == 0 {
			found = nil
		}
		faults := unheard.update(running, found, start.Add(time.Duration(second)*time.Second))
		if want := second >= 16; (len(faults) == 1) != want {
			t.Errorf("after %d s: got the faults %v, want one: %t", second, faults, want)
		}
	}
}
