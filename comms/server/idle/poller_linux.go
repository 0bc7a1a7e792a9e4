package idle

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"
)

// wantedEvents is the epoll event mask for a parked connection. EPOLLONESHOT requests a single event, after which the
// descriptor must be rearmed. Hangups and errors are always reported.
const wantedEvents = syscall.EPOLLIN | syscall.EPOLLRDHUP | syscall.EPOLLONESHOT

const maxReady = 128 // maximum events per epoll_wait

// poller is an epoll instance for the parked connections. The Go runtime's network poller watches the epoll
// descriptor itself, so waiting for events blocks a goroutine rather than an OS thread.
type poller struct {
	epoll     *os.File
	epollConn syscall.RawConn // for system calls on epoll

	// State of the current wait.
	readyEvents   [maxReady]syscall.EpollEvent
	readyFDs      [maxReady]int32          // the descriptors of readyEvents
	readyCount    int                      // valid entries in readyEvents
	waitErr       error                    // error from epoll_wait
	takeReadyFunc func(epoll uintptr) bool // p.takeReady, bound once to avoid an allocation per wait
}

// newPoller creates an epoll instance and registers it with the Go runtime's network poller.
func newPoller() (*poller, error) {
	fd, err := syscall.EpollCreate1(syscall.EPOLL_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("epoll_create1", err)
	}
	if err := syscall.SetNonblock(fd, true); err != nil { // The runtime poller requires non-blocking mode.
		syscall.Close(fd)
		return nil, os.NewSyscallError("fcntl", err)
	}
	p := &poller{epoll: os.NewFile(uintptr(fd), "epoll")}
	p.takeReadyFunc = p.takeReady
	if p.epollConn, err = p.epoll.SyscallConn(); err == nil {
		err = p.epoll.SetReadDeadline(time.Time{}) // This fails if the Go runtime cannot poll the descriptor.
	}
	if err != nil {
		p.close()
		return nil, fmt.Errorf("cannot register the epoll descriptor with the Go runtime: %w", err)
	}
	return p, nil
}

// arm requests one event for fd, which the caller must keep open during the call. The armedBefore hint saves a system
// call if it is right, and is harmless otherwise.
func (p *poller) arm(fd int32, armedBefore bool) (err error) {
	event := syscall.EpollEvent{Events: wantedEvents, Fd: fd}
	closed := p.epollConn.Control(func(epoll uintptr) {
		if armedBefore {
			err = syscall.EpollCtl(int(epoll), syscall.EPOLL_CTL_MOD, int(fd), &event)
		}
		if !armedBefore || err == syscall.ENOENT {
			err = syscall.EpollCtl(int(epoll), syscall.EPOLL_CTL_ADD, int(fd), &event)
		}
		if err == syscall.EEXIST {
			err = syscall.EpollCtl(int(epoll), syscall.EPOLL_CTL_MOD, int(fd), &event)
		}
	})
	return errors.Join(closed, os.NewSyscallError("epoll_ctl", err))
}

// wait blocks until descriptors are readable, and returns them in a slice that is valid until the next call. The
// error is os.ErrDeadlineExceeded, os.ErrClosed or a system call error.
func (p *poller) wait() ([]int32, error) {
	p.readyCount, p.waitErr = 0, nil
	if err := p.epollConn.Read(p.takeReadyFunc); err != nil {
		return nil, err
	}
	for i, e := range p.readyEvents[:p.readyCount] {
		p.readyFDs[i] = e.Fd
	}
	return p.readyFDs[:p.readyCount], p.waitErr
}

// takeReady collects pending events without blocking. It returns false if there are none, so that the runtime poller
// waits.
func (p *poller) takeReady(epoll uintptr) bool {
	for {
		n, err := syscall.EpollWait(int(epoll), p.readyEvents[:], 0)
		switch {
		case err == syscall.EINTR:
		case err != nil:
			p.waitErr = os.NewSyscallError("epoll_wait", err)
			return true
		default:
			p.readyCount = n
			return n > 0
		}
	}
}

// setDeadline sets the deadline for wait. The zero time means none.
func (p *poller) setDeadline(at time.Time) {
	p.epoll.SetReadDeadline(at)
}

// close interrupts wait. It may be called more than once.
func (p *poller) close() {
	p.epoll.Close()
}
