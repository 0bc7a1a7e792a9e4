package agent

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/store"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testport"
	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
)

func freeAddr(t *testing.T) machine.Addr { return machine.Addr(testport.Addr(t)) }

// testMachine is an agent that runs in the test process.
type testMachine struct {
	*Agent
	stop func() error // ends Run, and returns its result
	done chan struct{}
}

func configFor(t *testing.T, dir string) app.Config {
	return app.Config{Data: dir, Logger: slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))}
}

func startMachine(t *testing.T, dir string, opts Options) *testMachine {
	t.Helper()
	return startWith(t, configFor(t, dir), opts)
}

func startWith(t *testing.T, cfg app.Config, opts Options) *testMachine {
	t.Helper()
	testlevel.System(t)
	a, err := New(t.Context(), cfg, opts)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	m := &testMachine{Agent: a, done: make(chan struct{})}
	go func() {
		defer close(m.done)
		err = a.Run(ctx)
	}()
	m.stop = func() error {
		cancel()
		<-m.done
		return err
	}
	t.Cleanup(func() { t.Logf("machine %s has ended: %v", a.Self().Name, m.stop()) })
	return m
}

func (m *testMachine) token(lifetime time.Duration) *machine.Token {
	token := machine.NewToken(m.keys.Secret().Present, time.Now().Add(lifetime), []machine.Addr{m.Self().Addr})
	return &token
}

// join starts a machine and waits until the cluster has added it.
func (m *testMachine) join(t *testing.T) *testMachine {
	t.Helper()
	joined := startMachine(t, t.TempDir(), Options{Addr: freeAddr(t), Token: m.token(time.Hour)})
	testwait.Until(t, "the machine has joined", func() bool { return !joined.file.State().Joining })
	return joined
}

// startThreeMachines waits until three new machines serve the replicated rooms.
func startThreeMachines(t *testing.T) []*testMachine {
	t.Helper()
	if testing.Short() {
		t.Skip("runs three NATS servers")
	}
	first := startMachine(t, t.TempDir(), Options{Addr: freeAddr(t)})
	machines := []*testMachine{first, first.join(t), first.join(t)}
	for _, m := range machines {
		testwait.Until(t, "the machine serves the replicated rooms", func() bool { return m.roster().Replicated && m.nodes.Load() != nil })
	}
	return machines
}

func fixedKeys(t *testing.T, name string, secret membership.Secret) *machine.Keys {
	t.Helper()
	keys, err := machine.NewKeys(name, func() (membership.Secret, error) { return secret, nil })
	if err != nil {
		t.Fatal(err)
	}
	return keys
}

func TestRejectedJoinsNameTheCauseAndLeaveNoFile(t *testing.T) {
	t.Parallel()
	first := startMachine(t, t.TempDir(), Options{Addr: freeAddr(t)})
	hour := time.Now().Add(time.Hour)
	foreign := machine.NewToken(membership.NewSecret(), hour, first.token(time.Hour).Addrs)
	extended, nowhere := first.token(-time.Hour), first.token(time.Hour)
	extended.Expires, nowhere.Addrs = hour, []machine.Addr{freeAddr(t)}
	for _, test := range []struct {
		opts Options
		want string
	}{
		{Options{Token: &foreign}, "belongs to another cluster"},
		{Options{Token: extended}, "belongs to another cluster"},
		{Options{Token: first.token(-time.Second)}, "token expired at"},
		{Options{Token: nowhere}, "cannot reach the cluster"},
		{Options{Token: first.token(time.Hour), Addr: first.Self().Addr}, "belongs to machine " + first.Self().Name},
		{Options{Token: first.token(time.Hour), Replaces: "m0"}, `no machine named "m0"`},
		{Options{Token: first.token(time.Hour), Replaces: first.Self().Name}, "only copy of the rooms"},
	} {
		dir := filepath.Join(t.TempDir(), "data")
		if _, err := New(t.Context(), configFor(t, dir), test.opts); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("got error %v, want one with %q", err, test.want)
		}
		if _, err := os.Stat(dir); err == nil || len(first.roster().Members) != 1 {
			t.Errorf("%s: the data directory was created, or the roster has changed", test.want)
		}
	}
}

func TestATokenOnlyEnrolls(t *testing.T) {
	t.Parallel()
	first := startMachine(t, t.TempDir(), Options{Addr: freeAddr(t)})
	client, err := machine.NewTokenClient(*first.token(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if _, err := machine.List.Call(t.Context(), client, first.Self().Addr, machine.ListRequest{}); err == nil || !strings.Contains(err.Error(), machine.ErrWrongSecret.Error()) {
		t.Errorf("listing the machines with a token returned %v", err)
	}
}

func TestSecondMachineWaitsMovesAndIsRemoved(t *testing.T) {
	t.Parallel()
	first := startMachine(t, t.TempDir(), Options{Addr: freeAddr(t)})
	second := first.join(t)
	if text := first.waitingFor(); !strings.HasPrefix(text, "2 of the 3 machines") || first.store.Load() != nil {
		t.Errorf("with two machines, a store has started or the status is %q", text)
	}
	dir, name, moved := second.cfg.Data, second.Self().Name, freeAddr(t)
	if _, err := New(t.Context(), configFor(t, dir), Options{Addr: moved}); err == nil || !strings.Contains(err.Error(), "already running") {
		t.Errorf("a second process on the same directory got %v", err)
	}
	if err := second.stop(); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	second = startMachine(t, dir, Options{Addr: moved})
	testwait.Until(t, "the first machine has the new address", func() bool {
		m, _ := first.roster().Find(name)
		return m.Addr == moved
	})
	if _, err := machine.Remove.Call(t.Context(), first.client, first.Self().Addr, machine.RemoveRequest{Name: name}); err != nil {
		t.Fatal(err)
	}
	<-second.done
	if err := second.stop(); !errors.Is(err, ErrRemoved) {
		t.Errorf("the removed machine ended with %v", err)
	}
}

func TestLongFirstFileIsStoredWhileAMachineIsDown(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	machines := startThreeMachines(t)
	for _, m := range machines {
		t.Logf("machine %s has stopped: %v", m.Self().Name, m.stop())
	}
	startMachine(t, machines[1].cfg.Data, Options{})
	first := startMachine(t, machines[0].cfg.Data, Options{})
	streams, err := first.awaitStreams(t.Context())
	must(t, err)
	defer streams.Close()
	must(t, roomlog.Files(streams).Put(t.Context(), filestore.KeyOf("general", "ada", "1", ""), 5, strings.NewReader("hello")))

	free := freeSpaceFor(t.TempDir() + "/not/created")
	for diskFree, fits := range map[uint64]bool{free: true, min(free, 1): false} {
		err := first.checkReplacementFits(machine.JoinRequest{Replaces: machines[2].Self().Name, DiskFree: diskFree})
		if (err == nil) != fits {
			t.Errorf("a replacement with %d free bytes: got %v", diskFree, err)
		}
	}
}

// TestStoresAcceptOnlyTheCurrentSecret also checks that a rotation closes the connections of a process that has only
// the old secret, and no others.
func TestStoresAcceptOnlyTheCurrentSecret(t *testing.T) {
	t.Parallel()
	machines := startThreeMachines(t)
	first := machines[0]
	addr, old := first.Self().Addr, first.keys.Secret()
	checkRefused(t, addr, fixedKeys(t, "other", membership.Secret{Present: membership.NewSecret()}))

	stale := machine.Member{Name: "stale", Addr: freeAddr(t), Order: 9}
	for _, m := range machines { // A store accepts routes only from machines that have reported.
		m.peers.set(machine.Report{Name: stale.Name})
	}
	staleKeys := fixedKeys(t, stale.Name, old)
	staleStore, err := store.Start(store.Options{
		Dir: t.TempDir(), Self: stale, ClusterID: first.roster().ID, Keys: staleKeys, Logger: slog.New(slog.DiscardHandler),
		Roster: func() machine.Roster { return first.roster().With(stale) },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer staleStore.Close()
	testwait.Until(t, "the stale store has all routes", func() bool { return len(staleStore.Routes()) == len(machines) })
	client, err := tls.Dial("tcp", addr.At(machine.PortStore), staleKeys.TLS())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if _, err := io.WriteString(client, "CONNECT {}\r\n"); err != nil {
		t.Fatal(err)
	}

	next := membership.NewSecret()
	for _, step := range []membership.Secret{{Present: old.Present, Next: next}, {Present: next, Former: old.Present}, {Present: next}} {
		for _, m := range machines {
			if _, err := machine.SetSecret.Call(t.Context(), first.client, m.Self().Addr, step); err != nil && !errors.Is(err, machine.ErrWrongSecret) && !m.keys.Secret().Equal(step) {
				t.Fatal(err)
			}
		}
		first.client.Close() // Its connections were opened with the previous secret.
	}
	if err := client.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(io.Discard, client); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("the client with the old secret is still connected")
	}
	testwait.Until(t, "only the three machines have routes", func() bool { return len(staleStore.Routes()) == 0 && len(first.store.Load().Routes()) == 2 })
	checkRefused(t, addr, staleKeys)
}

// checkRefused checks that a machine's ports give nothing to a peer with the given keys, without a certificate, or
// without TLS.
func checkRefused(t *testing.T, addr machine.Addr, keys *machine.Keys) {
	t.Helper()
	wrong := keys.TLS()
	wrong.VerifyConnection = nil // Only the machine's own check is under test.
	anonymous := wrong.Clone()
	anonymous.GetClientCertificate = nil
	for _, port := range []machine.Port{machine.PortStore, machine.PortRoutes, machine.PortControl} {
		for _, config := range []*tls.Config{wrong, anonymous, nil} {
			conn, err := net.Dial("tcp", addr.At(port))
			if err != nil {
				t.Fatal(err)
			}
			if config != nil {
				conn = tls.Client(conn, config)
			} else if _, err := io.WriteString(conn, "CONNECT {}\r\nPING\r\n"); err != nil {
				t.Fatal(err)
			}
			if got, err := io.ReadAll(conn); len(got) > 0 || config != nil && !machine.IsTLSRefusal(err) {
				t.Errorf("%s answered %q, %v; want only a TLS refusal", addr.At(port), got, err)
			}
			conn.Close()
		}
	}
}
