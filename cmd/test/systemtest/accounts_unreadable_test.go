package systemtest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
)

// TestUnreadableAccountsRejectAllLogins checks that no login succeeds, registered or not, if the accounts cannot be read at
// startup. The cluster reports why, and recovers once the storage is repaired.
func TestUnreadableAccountsRejectAllLogins(t *testing.T) {
	t.Parallel()
	dir, key := t.TempDir(), newKey(t)
	shard, router := startShard(t, dir, "s1"), startRouter(t, dir)
	connectWithKey(t, "ada", key, router.addr("client")).Close()
	router.kill()
	shard.signal(syscall.SIGTERM) // A clean shutdown empties the write-ahead log.
	<-shard.exited
	path := filepath.Join(dir, "partitions", fmt.Sprintf("%03d.db", membership.Partition(accounts.Room)))
	whole, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, bytes.Repeat([]byte("garbage "), 4096), 0o600); err != nil {
		t.Fatal(err)
	}
	startShard(t, dir, "s1")
	router = startRouter(t, dir)
	awaitHealth(t, router, http.StatusServiceUnavailable, "not ready: nobody can use a name")
	enter := func(user string, within time.Duration) error {
		ctx, cancel := context.WithTimeout(t.Context(), within)
		defer cancel()
		s, err := client.Connect(ctx, client.Options{Routers: []string{router.addr("client")}, User: user})
		if err != nil {
			return err
		}
		defer s.Close()
		return s.Join(ctx, "go", nil)
	}
	var entering sync.WaitGroup
	for _, user := range []string{"ada", "bob", ""} {
		entering.Go(func() {
			for within := 2 * time.Second; ; within *= 2 { // Connecting alone may use up the timeout on a busy machine.
				err := enter(user, within)
				if err == nil {
					t.Errorf("a guest enters as %q", user)
				}
				if err == nil || strings.Contains(err.Error(), "accounts are not loaded") {
					return
				}
			}
		})
	}
	entering.Wait()
	if out, errs, _ := px("status", "--router", router.addr("client")); !strings.Contains(out, "the accounts cannot be read, so users cannot log in") {
		t.Errorf("px status does not say it:\n%s%s", out, errs)
	}
	expectAlerts(t, router, "PxNamesUnreadable", "PxNotReady")

	// Replace the file atomically: a partial file would briefly read as having no accounts.
	if err := errors.Join(os.WriteFile(path+".whole", whole, 0o600), os.Rename(path+".whole", path)); err != nil {
		t.Fatal(err)
	}
	awaitHealth(t, router, http.StatusOK, "ready")
	if err := enter("bob", commandTimeout); err != nil {
		t.Errorf("after the store is repaired: %v", err)
	}
	if err := enter("ada", commandTimeout); err == nil {
		t.Error("a guest enters as ada")
	}
}
