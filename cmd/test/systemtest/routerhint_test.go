package systemtest

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"positivity-exchange/client/profile"
)

func TestAnUnreachableRouterNamesTheFlagAndTheLastAddress(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	if err := profile.SaveRouters("ada", []string{"chat.example.org:8080"}, profile.TrustSystem); err != nil {
		t.Fatal(err)
	}
	dead, data := freeAddr(t), t.TempDir()
	for _, line := range []string{"send --room go hi", "tail --room go", "rooms", "where go", "audit --data " + data, "top --once --data " + data} {
		cmd := exec.Command(pxBinary(), strings.Fields(line)...)
		cmd.Env = append(os.Environ(), "PX_ROUTER="+dead, "PX_REQUEST_TIMEOUT=100ms", "PX_SECRET="+strings.Repeat("ab", 32))
		const want = "--router ADDR, or start a cluster with px up; for running shards, start px router; px client last used --router chat.example.org:8080 --tls"
		if _, errs, code := runCommand(cmd); code != exitFailed || !strings.Contains(errs, want) {
			t.Errorf("px %s: got status %d and %q, want %q", line, code, errs, want)
		}
	}
}
