package agent

import (
	"context"
	"errors"
	"os"
	"sync"
	"testing"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testwait"
)

func TestPeersLogAnotherSecretAndWriteNothing(t *testing.T) {
	t.Parallel()
	peers := []machine.Addr{freeAddr(t), freeAddr(t), freeAddr(t)}
	var running sync.WaitGroup
	var hasLogged func(string) bool
	for _, addr := range peers[:2] {
		cfg, log := loggedConfig(t.TempDir())
		cfg.Secret, hasLogged = membership.Secret{Present: membership.NewSecret()}.String(), log.has
		running.Go(func() {
			_, err := New(t.Context(), cfg, Options{Addr: addr, Peers: peers})
			if files, _ := os.ReadDir(cfg.Data); !errors.Is(err, context.Canceled) || len(files) > 0 {
				t.Errorf("got %v and the files %v, want a machine that waits until it is stopped", err, files)
			}
		})
		t.Cleanup(running.Wait) // before the directory is removed
	}
	testwait.Until(t, "both causes in the log", func() bool {
		return hasLogged(string(peers[0])+" (it has another cluster secret)") && hasLogged(string(peers[2])+" (no response")
	})
}

// The copy serves, because it starts before the cluster that has replaced its machine.
func TestOutdatedCopyStopsOnceItsClusterRuns(t *testing.T) {
	t.Parallel()
	for name, hasPeers := range map[string]bool{"it asks its peers": true, "a call for its successor": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, addrs := t.TempDir(), []machine.Addr{freeAddr(t), freeAddr(t), freeAddr(t)}
			opts := Options{Addr: addrs[0], NewCluster: true}
			outdated := startMachine(t, dir, opts)
			<-outdated.Ready()
			if hasPeers {
				t.Logf("the single server has ended: %v", outdated.stop())
				opts.Peers = addrs
				outdated = startMachine(t, dir, opts)
				<-outdated.Ready()
			}

			grown := outdated.roster().With(machine.Member{Name: "m2", Addr: addrs[1], Order: 2})
			grown.Replicated = true
			keys := fixedKeys(t, "m2", outdated.keys.Secret())
			if hasPeers {
				peer := &Agent{logger: outdated.logger}
				must(t, peer.listen(addrs[1]))
				describe := func() machine.Peer { return machine.Peer{Name: "m2", Addr: addrs[1], Roster: grown} }
				defer peer.answerPeers(t.Context(), keys, surveyMux(keys, describe))()
			} else {
				client := machine.NewClient(keys)
				defer client.Close()
				request := machine.SyncRequest{To: "successor", Report: machine.Report{Name: "m2", Roster: grown}}
				if _, err := machine.Sync.Call(t.Context(), client, addrs[0], request); err == nil {
					t.Error("the copy has answered as its successor")
				}
			}
			select {
			case <-outdated.done:
			case <-testwait.Context(t).Done():
				t.Fatal("the copy keeps serving")
			}

			restarted := startMachine(t, dir, Options{})
			<-restarted.done
			for _, err := range []error{outdated.stop(), restarted.stop()} {
				if !errors.Is(err, ErrStaleFiles) {
					t.Errorf("got %v, want %v", err, ErrStaleFiles)
				}
			}
		})
	}
}
