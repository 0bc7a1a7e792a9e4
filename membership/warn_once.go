package membership

import (
	"log/slog"
	"sync"
)

// warnings logs each warning once, so that repeated join attempts do not flood the log.
type warnings struct {
	logger *slog.Logger

	mu     sync.Mutex
	logged map[string]bool // keys of the warnings that were already logged
}

// warnOnce logs a warning unless its key was used before.
func (w *warnings) warnOnce(key, msg string, args ...any) {
	if w.markSeen(key) {
		w.logger.Warn(msg, args...)
	}
}

// markSeen records a key and reports whether it is new.
func (w *warnings) markSeen(key string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.logged[key] {
		return false
	}
	if len(w.logged) > 1000 { // bound the memory: addresses may come and go for years
		clear(w.logged)
	}
	w.logged[key] = true
	return true
}

// has reports whether a key was used before.
func (w *warnings) has(key string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.logged[key]
}
