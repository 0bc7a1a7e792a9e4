package service

import (
	"fmt"
	"os"
	"path/filepath"
)

// MaxLogFile is the size in bytes at which a log file is rotated.
const MaxLogFile = 10 << 20

// LogFile is an append-only log file with rotation. A full file is renamed with the suffix .1, replacing the previous
// one. It is not safe for concurrent use; the slog handler writes one record at a time.
type LogFile struct {
	*os.File
	path  string
	size  int64
	limit int64 // 0: not a regular file, so never rotated
}

// OpenLogFile opens or creates the log file at path, which is rotated at limit bytes.
func OpenLogFile(path string, limit int64) (*LogFile, error) {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	l := &LogFile{File: f, path: path}
	if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
		l.size, l.limit = info.Size(), limit
	}
	return l, nil
}

// Write appends a record, after rotating the file if the record would exceed the limit.
func (l *LogFile) Write(b []byte) (int, error) {
	if l.limit > 0 && l.size > 0 && l.size+int64(len(b)) > l.limit {
		if err := l.rotate(); err != nil {
			return 0, err
		}
	}
	n, err := l.File.Write(b)
	l.size += int64(n)
	return n, err
}

// Close closes the current file.
func (l *LogFile) Close() error { return l.File.Close() }

// rotate starts a new file. If the old one cannot be renamed, it is truncated.
func (l *LogFile) rotate() error {
	l.Close()
	flags := os.O_CREATE | os.O_APPEND | os.O_WRONLY
	if os.Rename(l.path, l.path+".1") != nil {
		flags |= os.O_TRUNC
	}
	f, err := os.OpenFile(l.path, flags, 0o600)
	if err != nil {
		return fmt.Errorf("log file: %w", err)
	}
	l.File, l.size = f, 0
	return nil
}
