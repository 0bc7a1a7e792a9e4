package systemtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestPrivateRoomCommandsDefaultToClientUser checks that scripts need not repeat --user, and that guests are told what is
// missing.
func TestPrivateRoomCommandsDefaultToClientUser(t *testing.T) {
	router, pia := useSharedCluster(t).router, t.TempDir()
	t.Parallel()
	await(t, "pia claims her name", func() bool {
		_, code := pxInHome(pia, "user", "--router", router, "register", "pia")
		return code == 0
	})
	out, code := pxInHome(pia, "create", "--router", router, "--user", "pia", "--private", "board")
	if code != 0 {
		t.Fatal(out)
	}
	board := strings.TrimSpace(out)
	keepUser := func(name string) { // as px client does
		t.Helper()
		if err := os.WriteFile(filepath.Join(pia, "positivity-exchange", "user"), []byte(name+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	commands := [][]string{
		{"send", "--router", router, "--room", board, "the", "plan"},
		{"send", "--router", router, "--room", board, "--id", "job-7", "the", "date"},
		{"tail", "--router", router, "--room", board, "--no-follow"},
		{"search", "--router", router, board, "plan"},
	}
	for _, args := range commands {
		if out, code := pxInHome(t.TempDir(), args...); code != exitUsage || !strings.Contains(out, "requires --user") {
			t.Errorf("px %s, of somebody without a name: %d, %s", args, code, out)
		}
	}
	for _, args := range commands { // The device's only account is the default.
		if out, code := pxInHome(pia, args...); code != 0 || args[0] != "send" && !strings.Contains(out, "the plan") {
			t.Errorf("px %s: %d, %s", args, code, out)
		}
	}
	keepUser("gus")
	for _, args := range commands {
		if out, code := pxInHome(pia, args...); code != exitFailed || !strings.Contains(out, "px user register gus") {
			t.Errorf("px %s, of a guest: %d, %s", args, code, out)
		}
	}
}
