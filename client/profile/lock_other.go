//go:build !unix

package profile

import "os"

// lockFile only opens the file. On this system, two clients sharing a profile are not detected.
func lockFile(path string) (*os.File, error) { return os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600) }
