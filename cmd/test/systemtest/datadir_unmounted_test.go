package systemtest

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestMissingSecretFileGuardsUnmountedDisk checks the safeguard that resources/docs/install.md recommends.
func TestMissingSecretFileGuardsUnmountedDisk(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for range 2 { // The first attempt leaves files behind.
		for _, command := range [][]string{{"shard", "--name", "s1"}, {"router", "--listen", "127.0.0.1:0", "--http", ""}, {"up", "--no-client", "--listen", "127.0.0.1:0", "--http", ""}} {
			_, errs, code := px(append(command, "--data", dir, "--secret-file", filepath.Join(dir, "secret"), "--gossip", "127.0.0.1:0")...)
			if code != exitFailed || !strings.Contains(errs, dir+"/secret: no such file") {
				t.Errorf("px %s exited with %d, %s", command[0], code, errs)
			}
		}
	}
}
