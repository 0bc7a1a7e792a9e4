package app

import (
	"bytes"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"positivity-exchange/shard/roomlog/memlog"
)

// TestMismatchedSecretLogsWarning covers a secret that differs from the data directory's. Nodes would
// reject each other, and each would become ready as a cluster of one.
func TestMismatchedSecretLogsWarning(t *testing.T) {
	dir := t.TempDir()
	for _, c := range []struct {
		secret string
		warned bool
	}{{"", false}, {strings.Repeat("07", 32), true}, {"", false}} {
		warned := strings.Contains(startupWarnings(t, Config{Data: dir, Secret: c.secret}), dir)
		if warned != c.warned {
			t.Errorf("secret %q: warned %v, want %v", c.secret, warned, c.warned)
		}
	}
}

// TestReadableSecretFileLogsWarning matters because the secret grants operator access, and a file created from a
// shell is usually world-readable.
func TestReadableSecretFileLogsWarning(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("files have no such mode here")
	}
	for mode, warned := range map[os.FileMode]bool{0o600: false, 0o400: false, 0o640: true, 0o644: true} {
		file := filepath.Join(t.TempDir(), "secret")
		if err := os.WriteFile(file, []byte(strings.Repeat("07", 32)), mode); err != nil {
			t.Fatal(err)
		}
		if err := os.Chmod(file, mode); err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(startupWarnings(t, Config{Data: t.TempDir(), SecretFile: file}), file); got != warned {
			t.Errorf("mode %o: warned %v, want %v", mode, got, warned)
		}
		// A file that is not used causes no warning.
		if logged := startupWarnings(t, Config{Data: filepath.Dir(file), Secret: strings.Repeat("07", 32)}); logged != "" {
			t.Errorf("mode %o, but the secret is in the environment: %s", mode, logged)
		}
	}
}

// startupWarnings returns the warnings that a shard logs on startup.
func startupWarnings(t *testing.T, cfg Config) string {
	t.Helper()
	var logged bytes.Buffer
	cfg.Name, cfg.Listen, cfg.Gossip = "s1", "127.0.0.1:0", "127.0.0.1:0"
	cfg.Logger = slog.New(slog.NewTextHandler(&logged, &slog.HandlerOptions{Level: slog.LevelWarn}))
	s, err := NewShard(cfg, memlog.NewStore().Open())
	if err != nil {
		t.Fatal(err)
	}
	warned := logged.String()
	ended, end := context.WithCancel(t.Context())
	end()
	s.Run(ended)
	return warned
}
