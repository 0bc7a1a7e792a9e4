//go:build !linux && !darwin && !freebsd

package sqlitelog

// rejectNetworkFileSystem accepts every directory: network file systems are not recognised here.
func rejectNetworkFileSystem(string) error { return nil }
