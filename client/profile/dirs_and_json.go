package profile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"positivity-exchange/resources/atomicfile"
)

// version is the format version of all JSON files. Files with a higher version are neither read nor overwritten.
const version = 1

// Home returns px's directory in an XDG base directory, which is the value of the environment variable, or else
// fallback within the user's home. Without a home directory the path is relative, because earlier versions may have
// left files under the current directory.
func Home(variable, fallback string) string {
	if dir := os.Getenv(variable); filepath.IsAbs(dir) {
		return filepath.Join(dir, "positivity-exchange")
	}
	home, err := os.UserHomeDir()
	if err != nil {
		home = "."
	}
	return filepath.Join(home, fallback, "positivity-exchange")
}

// stateHome returns the directory for persistent data, as opposed to caches.
func stateHome() string { return Home("XDG_STATE_HOME", ".local/state") }

// errNoHome is returned when there is no home directory. Saving under the current directory instead would hide the
// data from px when it is run elsewhere.
var errNoHome = errors.New("no home directory: set HOME, or set XDG_STATE_HOME to a writable directory")

// makeDir creates a profile directory. Without a home directory, it does so only if an earlier version has already
// stored data under the current directory.
func makeDir(path string) error {
	if _, err := os.Stat(stateHome()); err != nil && !filepath.IsAbs(path) {
		return errNoHome
	}
	return os.MkdirAll(path, 0o700)
}

// readJSON decodes a file into v, which is left unchanged if the file does not exist. Errors name the file and line.
// versionOf must return v's version after decoding.
func readJSON(path string, v any, versionOf func() int) error {
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if len(bytes.Trim(b, "\x00")) == 0 {
		return nil // A power failure can leave a file empty or zero-filled.
	}
	if err := json.Unmarshal(b, v); err != nil {
		return fmt.Errorf("%s, line %d: %w", path, errorLine(b, err), err)
	}
	if n := versionOf(); n > version {
		return fmt.Errorf("%s has format version %d, but this px supports version %d: upgrade px", path, n, version)
	}
	return nil
}

// errorLine returns the line number of a JSON error, or the last line if the error has no offset.
func errorLine(b []byte, err error) int {
	var syntax *json.SyntaxError
	var wrongType *json.UnmarshalTypeError
	at := int64(len(b))
	switch {
	case errors.As(err, &syntax):
		at = syntax.Offset
	case errors.As(err, &wrongType):
		at = wrongType.Offset
	}
	return bytes.Count(b[:min(at, int64(len(b)))], []byte("\n")) + 1
}

// writeJSON replaces a file atomically.
func writeJSON(path string, v any) error {
	b, err := json.MarshalIndent(v, "", " ")
	if err != nil {
		return err
	}
	if err := atomicfile.Replace(path, b); err != nil {
		return fmt.Errorf("profile: %w", err)
	}
	return nil
}
