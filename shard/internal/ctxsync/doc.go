// Package ctxsync provides a mutex that a context can cancel, a non-blocking wake-up signal, and a request that
// concurrent callers share. It starts no goroutines. Use sync.Mutex for locks that are never held during I/O.
package ctxsync
