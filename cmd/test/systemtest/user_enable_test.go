package systemtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// firstReleaseDataDir returns a data directory in the first release's format.
func firstReleaseDataDir(t testing.TB) (dir string) {
	t.Helper()
	dir = t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "cluster.json"), []byte(`{"identity":"x","schema":1}`), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

// TestEnableAccountsNamesOutdatedNode covers a node of the first release, even one that started while accounts were being
// enabled. Such a node does not enforce bans.
func TestEnableAccountsNamesOutdatedNode(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	log, err := sqlitelog.Open(dir, sqlitelog.Options{Cluster: "default"})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	old := roomlog.Process{Name: "s1", Boot: "b", Role: "shard", OS: roomlog.ThisProcess()}
	if err := log.Register(t.Context(), old); err != nil {
		t.Fatal(err)
	}
	if out, errs, code := px("people", "--data", dir, "on"); code != exitFailed || !strings.Contains(errs, "shard s1 runs an older version") {
		t.Errorf("%d, %q, %q", code, out, errs)
	}
}

// TestRegistrationWorksRightAfterEnablingAccounts registers before the routers have noticed the change.
func TestRegistrationWorksRightAfterEnablingAccounts(t *testing.T) {
	t.Parallel()
	dir, home := firstReleaseDataDir(t), t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	if out, code := pxInHome(home, "people", "--router", router, "claim", "ada"); code != exitFailed || !strings.Contains(out, "accounts are not enabled") {
		t.Errorf("before there are names: %d, %q", code, out)
	}
	if _, errs, code := px("people", "--data", dir, "on"); code != 0 {
		t.Fatal(errs)
	}
	for _, command := range []string{"claim", "device"} {
		var out string
		var code int
		await(t, "decision about ada", func() bool { // A router only waits three seconds for the decision.
			out, code = pxInHome(home, "people", "--router", router, command, "ada")
			return !strings.Contains(out, "try again in a minute")
		})
		if code != 0 {
			t.Errorf("px people %s ada: %d, %q", command, code, out)
		}
	}
}

// TestEnableAccountsWarnsOfSystemNames also checks that those names are rejected afterwards.
func TestEnableAccountsWarnsOfSystemNames(t *testing.T) {
	t.Parallel()
	dir := firstReleaseDataDir(t)
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	for _, room := range []string{"go", "general"} {
		if _, errs, code := px("send", "--router", router, "--room", room, "--user", "px", "hello"); code != 0 {
			t.Fatal(errs)
		}
	}
	if out, errs, code := px("people", "--data", dir, "on"); code != 0 || !strings.Contains(out, "px has spoken in #go, #general:") {
		t.Errorf("%d, %q, %q", code, out, errs)
	}
	await(t, "refusal of px", func() bool {
		_, errs, code := px("send", "--router", router, "--room", "go", "--user", "px", "again")
		return code == exitFailed && strings.Contains(errs, "choose a name other than px")
	})
	if out, errs, code := px("people", "--data", dir, "on"); code != 0 || strings.Contains(out, "has spoken") {
		t.Errorf("a second time: %d, %q, %q", code, out, errs)
	}
}
