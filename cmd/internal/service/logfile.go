package service

import (
	"io"
	"os"
	"path/filepath"

	"github.com/DeRuina/timberjack"
)

// maxLogMiB is the size at which a log file is rotated.
const maxLogMiB = 10

// OpenLogFile opens or creates the log file at path. A full file gets the time of its rotation as a suffix, and the
// previous full one is deleted. Rotation renames neither a symbolic link nor a device, such as /dev/null.
func OpenLogFile(path string) (io.WriteCloser, error) {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return f, nil
	}
	return &timberjack.Logger{Filename: path, MaxSize: maxLogMiB, MaxBackups: 1, AppendTimeAfterExt: true}, f.Close()
}
