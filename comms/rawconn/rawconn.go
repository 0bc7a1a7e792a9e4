package rawconn

import (
	"errors"
	"net"
	"syscall"
)

// ErrWouldBlock means that there is nothing to read now, or no room to write.
var ErrWouldBlock = errors.New("the connection would block")

// Of returns access to the file descriptor of nc, nil if there is none that Read and
// Write can use.
func Of(nc net.Conn) syscall.RawConn {
	tcp, ok := nc.(*net.TCPConn)
	if !ok || !Available {
		return nil
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return nil
	}
	return raw
}

// Peek waits for the next byte on nc, and returns it without consuming it. It returns 0 at the read deadline, at the
// end of the stream, and if nc is not supported.
func Peek(nc net.Conn) (next byte) {
	if raw := Of(nc); raw != nil {
		raw.Read(func(fd uintptr) (done bool) { //nolint:errcheck // the next read returns the error again
			next, done = peek(fd)
			return done
		})
	}
	return next
}
