//go:build !linux && !darwin && !freebsd && !netbsd

package sqlitelog

import "time"

// fileFingerprint returns "" on this system, so copies are not detected.
func fileFingerprint(string) (fingerprint string, createdAt time.Time, err error) {
	return "", time.Time{}, nil
}
