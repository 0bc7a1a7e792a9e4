//go:build !unix

package membership

import "io/fs"

// keepOwner does nothing: on these systems, ownership does not control who can read a file.
func keepOwner(string, fs.FileInfo) error { return nil }
