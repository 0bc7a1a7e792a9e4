// Package idle watches idle connections without a goroutine for each. It notifies a connection's owner when data
// arrives or a timeout expires, and never reads from the connection itself. Start with watcher.go.
//
// A goroutine blocked in the runtime poller keeps its stack, typically 4 KiB, because the runtime shrinks a stack
// only when less than a quarter is in use. That would be a large part of an idle session's memory.
//
// When a reader goroutine has received nothing for a while, it parks the connection (Watcher.Park) and exits. When data
// arrives, the connection closes or the timeout expires, the Watcher calls the owner, which starts a new reader. Busy
// connections are never parked, and cost nothing here.
//
// On Linux, a Watcher has its own epoll instance, in which each parked descriptor is armed for one event. That instance
// waits in the runtime poller, so it needs no thread. On other systems Park returns false, and the reader keeps
// waiting.
//
// Descriptor numbers are reused. A descriptor is armed only while package net holds it open, and the kernel removes
// it from epoll when it is closed. A late event may still reach another connection with the same number, or one that
// is no longer parked. This is harmless: the reader finds no data and parks again.
//
// The only goroutine is the one that calls Watcher.Run. No other lock is acquired under Watcher.mu, and owners are called
// without it.
package idle
