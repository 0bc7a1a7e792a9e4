package systemtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// TestImportKeepsAccountsAndRoles imports a cluster elsewhere with its secret, including private rooms.
func TestImportKeepsAccountsAndRoles(t *testing.T) {
	testImportKeepsAccountsAndRoles(t, false)
}

func TestLongImportKeepsAccountsAndRoles(t *testing.T) {
	testlevel.Long(t)
	testImportKeepsAccountsAndRoles(t, true)
}

func testImportKeepsAccountsAndRoles(t *testing.T, alsoSQLite bool) {
	t.Parallel()
	dir, addr := t.TempDir(), freeAddr(t)
	home := map[string]string{"ada": t.TempDir(), "bob": t.TempDir(), "eve": t.TempDir()}
	step := func(user string, code int, want string, args ...string) string {
		t.Helper()
		out, got := pxInHome(home[user], append(args[:1:1], append([]string{"--router", addr}, args[1:]...)...)...)
		if got != code || !strings.Contains(out, want) {
			t.Errorf("%s: px %s: exited with %d, want %d and %q:\n%s", user, strings.Join(args, " "), got, code, want, out)
		}
		return out
	}
	startRouterAt := func(flags ...string) *process {
		return start(t, append([]string{"router", "--listen", addr, "--http", "", "--gossip", "127.0.0.1:0"}, flags...)...)
	}

	shard, router := startShard(t, dir, "s1"), startRouterAt("--data", dir)
	for _, user := range []string{"ada", "bob", "eve"} {
		await(t, user+" claims a name", func() bool {
			_, code := pxInHome(home[user], "user", "--router", addr, "register", user)
			return code == 0
		})
	}
	step("ada", 0, "", "user", "register", "adda")
	step("ada", 0, "unregistered adda", "user", "unregister", "adda")
	step("eve", 0, "", "user", "register", "adda")
	step("ada", 0, "", "create", "--user", "ada", "plans")
	step("ada", 0, "", "send", "--user", "ada", "--room", "plans", "secret-000001")
	step("ada", 0, "", "edit", "--user", "ada", "plans", "2", "tea at four")
	step("ada", 0, "", "room", "--data", dir, "plans", "ban", "eve")
	step("ada", 0, "", "user", "--data", dir, "reserve", "deploy-bot")
	board := strings.TrimSpace(step("ada", 0, "board~", "create", "--user", "ada", "--private", "--invite", "bob", "board"))
	step("bob", 0, "", "send", "--user", "bob", "--room", board, "I am in")
	step("ada", 0, "", "send", "--user", "ada", "--to", "bob", "lunch?")
	file := filepath.Join(t.TempDir(), "rooms.jsonl")
	if _, errs, code := px("export", "--data", dir, file); code != 0 {
		t.Fatal(errs)
	}
	router.kill()
	shard.kill()
	secret, err := os.ReadFile(filepath.Join(dir, "secret"))
	if err != nil {
		t.Fatal(err)
	}

	logs := [][]string{{"--store", natstest.Start(t, natstest.Config{}).URL()}}
	if alsoSQLite {
		logs = append(logs, nil)
	}
	for _, log := range logs {
		data := t.TempDir()
		if err := os.WriteFile(filepath.Join(data, "secret"), secret, 0o600); err != nil {
			t.Fatal(err)
		}
		flags := append([]string{"--data", data}, log...)
		if _, errs, code := px(append(append([]string{"import"}, flags...), file)...); code != 0 {
			t.Fatal(errs)
		}
		shard, router := startShard(t, data, "s1", log...), startRouterAt(flags...)

		step("ada", 0, "", "device", "add", "ada")
		step("ada", exitFailed, "it has messages or other activity", "user", "unregister", "ada")
		step("eve", exitFailed, "is registered to another user", "user", "register", "ada")
		step("eve", exitFailed, "deploy-bot", "user", "register", "deploy-bot")
		step("eve", 0, "", "send", "--user", "deploy-bot", "--room", "go", "deployed")
		if out := step("eve", 0, "", "room", "plans"); !strings.Contains(words(out), "owners ada") || !strings.Contains(words(out), "banned eve") {
			t.Errorf("the roles are\n%s", out)
		}
		step("eve", exitFailed, "banned", "send", "--user", "eve", "--room", "plans", "me, too")
		if out := step("bob", 0, "tea at four", "tail", "--user", "bob", "--room", "plans", "--no-follow"); strings.Contains(out, "secret") {
			t.Errorf("what was edited is there again:\n%s", out)
		}
		step("ada", 0, "I am in", "tail", "--user", "ada", "--room", board, "--no-follow")
		step("eve", exitFailed, "there is no room", "tail", "--user", "eve", "--room", board, "--no-follow")
		step("bob", 0, "lunch?", "tail", "--user", "bob", "--room", "ada+bob", "--no-follow")
		step("bob", 0, "", "send", "--user", "bob", "--to", "ada", "yes")
		router.kill()
		shard.kill()
	}
}
