//go:build !unix

package service

// CheckWritable returns nil, because on this system only a write shows whether a directory is writable.
func CheckWritable(string) error { return nil }
