// Package ctxsync provides a mutex that a context can cancel, and a non-blocking wake-up signal. It starts no
// goroutines. Use sync.Mutex for locks that are never held during I/O. All code is in ctxsync.go.
package ctxsync
