//go:build !unix

package service

// IsBackgroundJob returns false, because this system has no job control.
func IsBackgroundJob() bool { return false }
