package tlsconn

import (
	"log/slog"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// checkInterval is the minimum time between checks for changed files.
const checkEvery = 2 * time.Second

// reloader holds a value that is loaded from files and reloaded when they change.
type reloaded[T any] struct {
	what    string // describes the value in log messages
	files   []string
	read    func() (*T, error)
	about   func(*T) []any // returns additional log attributes
	logger  *slog.Logger
	every   time.Duration // checkInterval, except in tests
	current atomic.Pointer[T]

	mu      sync.Mutex
	checked time.Time // when the files were last checked
	loaded  []stamp   // stamps of the files that current was loaded from
	unused  error     // why the latest files could not be loaded; nil if they are in use
}

// fileStamp is compared to detect changes to a file.
type stamp struct {
	time time.Time
	size int64
}

// load reads the files for the first time.
func (f *reloaded[T]) load(logger *slog.Logger) error {
	if logger == nil {
		logger = slog.New(slog.DiscardHandler)
	}
	f.logger, f.every, f.checked, f.loaded = logger, checkEvery, time.Now(), f.stamps()
	first, err := f.read()
	f.current.Store(first)
	return err
}

// stamps returns the stamp of each file. A missing file has the zero stamp.
func (f *reloaded[T]) stamps() []stamp {
	s := make([]stamp, len(f.files))
	for i, name := range f.files {
		if info, err := os.Stat(name); err == nil {
			s[i] = stamp{info.ModTime(), info.Size()}
		}
	}
	return s
}

// get returns the current value. When a check is due, one caller performs it, and the others do not wait.
func (f *reloaded[T]) now() *T {
	if f.mu.TryLock() {
		if time.Since(f.checked) >= f.every {
			f.checked = time.Now()
			f.check()
		}
		f.mu.Unlock()
	}
	return f.current.Load()
}

// check reloads the files if they have changed. If that fails, for example because a new certificate's key has not
// been written yet, the next check tries again.
func (f *reloaded[T]) check() {
	now, before := f.stamps(), f.unused
	if slices.Equal(now, f.loaded) {
		f.unused = nil // The previous files may have been restored.
		return
	}
	switch err := f.replace(now); {
	case err == nil:
		f.logger.Info("took over new "+f.what, append([]any{"file", f.files[0]}, f.about(f.current.Load())...)...)
	case before == nil || before.Error() != err.Error():
		f.logger.Warn(f.what+": the new file cannot be used, what was read before stays", "err", err)
	}
}

// Reload reloads the files even if they appear unchanged. On error, the previous value stays in use.
func (f *reloaded[T]) Reload() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.checked = time.Now()
	return f.replace(f.stamps())
}

// replace loads the files and records their stamps. The caller holds mu.
func (f *reloaded[T]) replace(stamps []stamp) error {
	read, err := f.read()
	if f.unused = err; err != nil {
		return err
	}
	f.current.Store(read)
	f.loaded = stamps
	return nil
}

// Unused returns the error that prevents the latest files from being used, or nil if they are in use.
func (f *reloaded[T]) Unused() error {
	f.now()
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.unused
}
