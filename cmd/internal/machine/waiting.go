package machine

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// A machine that waits has no router, and may have neither a state nor an address at which commands could ask it. It
// therefore keeps its reason in a file.
const waitingFile = "waiting"

// WaitingRefresh is the longest time between two calls of SetWaiting. The reason of a killed process thus expires.
const WaitingRefresh = 3 * time.Second

// SetWaiting records why the machine of a data directory is not ready. An empty reason ends the wait.
func SetWaiting(dir, reason string) error {
	path := filepath.Join(dir, waitingFile)
	if reason == "" {
		return os.RemoveAll(path)
	}
	if reason != Waiting(dir) {
		if err := cmp.Or(os.MkdirAll(dir, 0o700), WriteFile(dir, waitingFile, reason)); err != nil {
			return err
		}
	}
	return os.Chtimes(path, time.Time{}, time.Now()) // The file system may have another clock.
}

// Waiting returns why the machine of a data directory is not ready, or "" if that is unknown.
func Waiting(dir string) string {
	path := filepath.Join(dir, waitingFile)
	if info, err := os.Stat(path); err != nil || time.Since(info.ModTime()).Abs() > 3*WaitingRefresh {
		return ""
	}
	reason, _ := os.ReadFile(path) // The wait may just have ended.
	return strings.TrimSpace(string(reason))
}
