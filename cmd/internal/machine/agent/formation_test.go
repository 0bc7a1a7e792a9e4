package agent

import (
	"context"
	"errors"
	"os"
	"sync"
	"testing"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testwait"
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
