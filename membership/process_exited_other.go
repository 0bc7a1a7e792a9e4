//go:build !unix

package membership

// processExited is never called on these systems, because pidScope returns no scope.
func processExited(int) bool { return false }
