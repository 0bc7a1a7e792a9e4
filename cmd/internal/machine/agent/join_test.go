package agent

import (
	"crypto/tls"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// TestTokenDoesNotFetchTheNextSecret applies the steps of a rotation after the request has been authorized, as happens
// if its body arrives late.
func TestTokenDoesNotFetchTheNextSecret(t *testing.T) {
	t.Parallel()
	for last, want := range []string{"being rotated", machine.ErrWrongToken.Error(), machine.ErrWrongToken.Error()} {
		a, err := New(t.Context(), configFor(t, t.TempDir()), Options{Addr: freeAddr(t)})
		must(t, err)
		old, next := a.keys.Secret().Present, membership.NewSecret()
		steps := []membership.Secret{{Present: old, Next: next}, {Present: next, Former: old}, {Present: next}}
		mux := http.NewServeMux()
		handle(mux, machine.Enroll, a.authorizeToken, func(r *http.Request, req machine.JoinRequest) (machine.Enrollment, error) {
			for _, step := range steps[:last+1] {
				if _, err := a.handleSetSecret(r, step); err != nil {
					return machine.Enrollment{}, err
				}
			}
			return a.handleEnroll(r, req)
		})
		config := a.keys.TLS()
		config.VerifyConnection = nil // authorizeToken checks the peer.
		server := &http.Server{Handler: mux}
		served := make(chan error, 1)
		go func() { served <- server.Serve(tls.NewListener(a.control, config)) }()

		client, err := machine.NewTokenClient(machine.NewToken(old, time.Now().Add(time.Hour), nil))
		must(t, err)
		_, err = machine.Enroll.Call(t.Context(), client, a.Self().Addr, machine.JoinRequest{Member: machine.Member{Name: machine.NewName(), Addr: freeAddr(t)}})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("after step %d: got error %v, want one with %q", last+1, err, want)
		}
		client.Close()
		must(t, server.Close())
		<-served
	}
}

func TestWrongClusterNameIsNotSaved(t *testing.T) {
	t.Parallel()
	unnamed := configFor(t, t.TempDir())
	named := unnamed
	named.Cluster = "foo"
	files, err := app.OpenLog(named)
	must(t, err)
	must(t, files.Close())
	if _, err := New(t.Context(), unnamed, Options{Addr: freeAddr(t)}); err == nil || !strings.Contains(err.Error(), "foo") {
		t.Errorf("without the cluster's name, got error %v", err)
	}
	a, err := New(t.Context(), named, Options{Addr: freeAddr(t)})
	must(t, err)
	must(t, a.control.Close())
	if got := a.file.State().Cluster; got != named.Cluster {
		t.Errorf("the machine has cluster %q, want %q", got, named.Cluster)
	}
}

func TestRetiredDirectoryDoesNotFoundACluster(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	must(t, sqlitelog.Retire(dir))
	if _, err := New(t.Context(), configFor(t, dir), Options{Addr: freeAddr(t)}); err == nil || !strings.Contains(err.Error(), "--replaces") {
		t.Errorf("got error %v, want one with --replaces", err)
	}
	if state, err := machine.Load(dir); state != nil || err != nil {
		t.Errorf("the saved state is %+v, %v; want none", state, err)
	}
}

func TestOldDirectoryRejectsTheTokenOfARestoredCluster(t *testing.T) {
	t.Parallel()
	t.Run("old secret", func(t *testing.T) { testTokenOfRestoredCluster(t, true) })
	t.Run("new secret", func(t *testing.T) { testTokenOfRestoredCluster(t, false) })
}

func testTokenOfRestoredCluster(t *testing.T, keepsSecret bool) {
	t.Parallel()
	first := startMachine(t, t.TempDir(), Options{Addr: freeAddr(t), NewCluster: true})
	second := first.join(t)
	t.Logf("the second machine has stopped: %v", second.stop())
	restart := func(token *machine.Token) error {
		a, err := New(t.Context(), configFor(t, second.cfg.Data), Options{Token: token})
		if err != nil {
			return err
		}
		return a.control.Close()
	}
	must(t, restart(first.token(2*time.Hour)))
	t.Logf("the first machine has stopped: %v", first.stop())

	cfg := configFor(t, t.TempDir())
	if keepsSecret {
		cfg.Secret = strings.TrimSpace(first.keys.Secret().String())
	}
	restored := startWith(t, cfg, Options{Addr: first.Self().Addr, NewCluster: true})
	testwait.Until(t, "the new token is rejected", func() bool { return errors.Is(restart(restored.token(2*time.Hour)), ErrForeignToken) })
	must(t, restart(second.opts.Token))
	must(t, restart(first.token(-time.Hour)))
	if !keepsSecret { // The machine at the token's address may only have been wiped.
		must(t, restart(first.token(3*time.Hour)))
	}
}
