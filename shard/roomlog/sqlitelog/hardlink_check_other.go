//go:build !unix

package sqlitelog

// rejectHardLinkedCopy accepts every directory: hard links are not recognised here.
func rejectHardLinkedCopy(string) error { return nil }
