//go:build !unix

package membership

import "io/fs"

// keepOwner does nothing: on these systems, file ownership does not control who can read the secret.
func keepOwner(string, fs.FileInfo) error { return nil }
