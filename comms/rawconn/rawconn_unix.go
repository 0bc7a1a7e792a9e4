//go:build unix

package rawconn

import (
	"errors"
	"io"
	"os"
	"syscall"
)

// Available is whether this system supports the package.
const Available = true

// Read reads what has arrived. It returns ErrWouldBlock if nothing has, and io.EOF at
// the end of the stream.
func Read(fd uintptr, b []byte) (int, error) {
	for {
		switch n, errno := read(fd, b); {
		case errno == syscall.EINTR:
		case errno == syscall.EAGAIN:
			return 0, ErrWouldBlock
		case errno != 0:
			return 0, os.NewSyscallError("read", errno)
		case n == 0:
			return 0, io.EOF
		default:
			return n, nil
		}
	}
}

// Write writes as much as the socket's buffer has room for, perhaps not all. It returns
// ErrWouldBlock if there is no room.
func Write(fd uintptr, b []byte) (int, error) {
	for {
		switch n, errno := write(fd, b); {
		case errno == syscall.EINTR:
		case errno == syscall.EAGAIN:
			return 0, ErrWouldBlock
		case errno != 0:
			return 0, os.NewSyscallError("write", errno)
		default:
			return n, nil
		}
	}
}

func peek(fd uintptr) (next byte, done bool) {
	var b [1]byte
	for {
		if _, _, err := syscall.Recvfrom(int(fd), b[:], syscall.MSG_PEEK); !errors.Is(err, syscall.EINTR) {
			return b[0], !errors.Is(err, syscall.EAGAIN)
		}
	}
}
