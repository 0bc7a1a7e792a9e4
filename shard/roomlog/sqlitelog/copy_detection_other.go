//go:build !linux && !darwin && !freebsd && !netbsd

package sqlitelog

import "time"

// dirFingerprint returns "" on this system, so copies are not detected.
func dirFingerprint(string) (fingerprint string, createdAt time.Time, err error) {
	return "", time.Time{}, nil
}
