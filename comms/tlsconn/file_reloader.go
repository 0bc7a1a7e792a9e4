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
const checkInterval = 2 * time.Second

// reloader holds a value that is loaded from files and reloaded when they change.
type reloader[T any] struct {
	label    string // describes the value in log messages
	files    []string
	read     func() (*T, error)
	logAttrs func(*T) []any // returns additional log attributes
	logger   *slog.Logger
	interval time.Duration // checkInterval, except in tests
	current  atomic.Pointer[T]

	mu      sync.Mutex
	checked time.Time   // when the files were last checked
	loaded  []fileStamp // the state of the files when the value in use was loaded
	loadErr error       // why the latest files could not be loaded; nil if they are in use
}

// fileStamp is compared to detect changes to a file.
type fileStamp struct {
	time time.Time
	size int64
}

// load reads the files for the first time.
func (f *reloader[T]) load(logger *slog.Logger) error {
	if logger == nil {
		logger = slog.New(slog.DiscardHandler)
	}
	f.logger, f.interval, f.checked, f.loaded = logger, checkInterval, time.Now(), f.stamps()
	first, err := f.read()
	f.current.Store(first)
	return err
}

// stamps returns the current fileStamp of each file, for detecting changes. A missing file has the zero fileStamp.
func (f *reloader[T]) stamps() []fileStamp {
	s := make([]fileStamp, len(f.files))
	for i, name := range f.files {
		if info, err := os.Stat(name); err == nil {
			s[i] = fileStamp{info.ModTime(), info.Size()}
		}
	}
	return s
}

// get returns the current value. When a check is due, one caller performs it, and the others do not wait.
func (f *reloader[T]) get() *T {
	if f.mu.TryLock() {
		if time.Since(f.checked) >= f.interval {
			f.checked = time.Now()
			f.reloadIfChanged()
		}
		f.mu.Unlock()
	}
	return f.current.Load()
}

// reloadIfChanged reloads the files if they have changed. If that fails, for example because a new certificate's key has not
// been written yet, the next check tries again.
func (f *reloader[T]) reloadIfChanged() {
	now, before := f.stamps(), f.loadErr
	if slices.Equal(now, f.loaded) {
		// The files match the value in use. They may have been restored after a failed reload, so clear its error.
		f.loadErr = nil
		return
	}
	switch err := f.reloadWithStamps(now); {
	case err == nil:
		f.logger.Info("loaded new "+f.label, append([]any{"file", f.files[0]}, f.logAttrs(f.current.Load())...)...)
	case before == nil || before.Error() != err.Error():
		f.logger.Warn(f.label+": cannot load the new file; keeping the previous one", "err", err)
	}
}

// Reload reloads the files even if they appear unchanged. On error, the previous value stays in use.
func (f *reloader[T]) Reload() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.checked = time.Now()
	return f.reloadWithStamps(f.stamps())
}

// reloadWithStamps loads the files and records their stamps. The caller holds mu.
func (f *reloader[T]) reloadWithStamps(stamps []fileStamp) error {
	read, err := f.read()
	if f.loadErr = err; err != nil {
		return err
	}
	f.current.Store(read)
	f.loaded = stamps
	return nil
}

// ReloadError returns the error that prevents the latest files from being used, or nil if they are in use.
func (f *reloader[T]) ReloadError() error {
	f.get()
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.loadErr
}
