package fanout

import (
	"net"
	"sync/atomic"
	"syscall"

	"positivity-exchange/comms/rawconn"
)

// Descriptor returns the raw socket of a connection, unwrapping a Sealer. It returns nil if there is none.
func Descriptor(nc net.Conn) syscall.RawConn {
	if sealer, ok := nc.(Sealer); ok {
		nc = sealer.Underlying()
	}
	return rawconn.Of(nc)
}

// descriptor writes directly to a connection's file descriptor, which is cheaper than going through package net. It
// must therefore prevent the connection from being closed during a write, when the descriptor's number could be
// reused for another connection.
type descriptor struct {
	raw   syscall.RawConn // nil if the connection has no descriptor
	fd    uintptr         // the file descriptor of raw
	state atomic.Int32    // fdIdle, fdWriting or fdClosed
}

// Values of descriptor.state.
const (
	fdIdle    int32 = iota
	fdWriting       // a write is in progress
	fdClosed        // closed, or to be closed by the write in progress
)

// open obtains the descriptor of nc. It returns false if nc has none or is closed.
func (d *descriptor) open(nc net.Conn) bool {
	if d.raw = rawconn.Of(nc); d.raw == nil {
		return false
	}
	if err := d.raw.Control(func(fd uintptr) { d.fd = fd }); err != nil {
		d.raw = nil // Fall back to writing through nc, which will report the error.
		return false
	}
	return true
}

// write performs one non-blocking write. If close was called during the write, it closes nc.
func (d *descriptor) write(nc net.Conn, b []byte) (n int, err error) {
	if !d.state.CompareAndSwap(fdIdle, fdWriting) {
		return 0, net.ErrClosed
	}
	n, err = rawconn.Write(d.fd, b)
	if !d.state.CompareAndSwap(fdWriting, fdIdle) {
		nc.Close()
		return n, net.ErrClosed
	}
	return n, err
}

// close closes nc, or defers that until the write in progress has finished.
func (d *descriptor) close(nc net.Conn) {
	if d.state.Swap(fdClosed) != fdWriting {
		nc.Close()
	}
}
