//go:build !unix

package service

// AbortOnCrash does nothing, because only Unix has SIGABRT and core dumps.
func AbortOnCrash() error { return nil }
