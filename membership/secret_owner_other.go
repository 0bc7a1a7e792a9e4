//go:build !unix

package membership

import "io/fs"

// copyFileOwner does nothing: on these systems, file ownership does not control who can read the secret.
func copyFileOwner(string, fs.FileInfo) error { return nil }
