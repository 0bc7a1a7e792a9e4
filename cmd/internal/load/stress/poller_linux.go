package stress

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"positivity-exchange/comms/rawconn"
)

const (
	headroom   = 64 << 10  // space before the read area, for an incomplete frame
	readBuffer = 256 << 10 // bytes read at once
	batch      = 256       // connections handled per lock acquisition
)

// poller reads all non-TLS connections on one thread, and sends the messages that are due under fixed-rate (open-loop)
// sending. A goroutine per connection would take CPU time from the server under test. For the same reason it waits in
// the runtime's network poller and makes only raw system calls, which the scheduler does not see; otherwise the
// runtime's monitor thread would stay awake.
type poller struct {
	engine *engine
	file   *os.File
	epoll  syscall.RawConn // raw access to the epoll descriptor
	timer  int             // a timerfd that fires when a message is due
	links  []*link         // open connections, indexed by file descriptor
	buf    []byte
}

func newPoller(e *engine) (*poller, error) {
	epoll, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err == nil {
		err = unix.SetNonblock(epoll, true) // Go's network poller only accepts non-blocking descriptors.
	}
	if err != nil {
		return nil, fmt.Errorf("epoll: %w", err)
	}
	p := &poller{engine: e, file: os.NewFile(uintptr(epoll), "epoll"), buf: make([]byte, headroom+readBuffer)}
	if p.timer, err = unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_CLOEXEC|unix.TFD_NONBLOCK); err != nil {
		return nil, errors.Join(fmt.Errorf("timerfd: %w", err), p.file.Close())
	}
	if p.epoll, err = p.file.SyscallConn(); err == nil {
		err = p.control(unix.EPOLL_CTL_ADD, p.timer, unix.EPOLLIN)
	}
	if err != nil {
		p.close()
		return nil, err
	}
	return p, nil
}

// control adds a descriptor to epoll, or changes the events that it waits for.
func (p *poller) control(op, fd int, events uint32) error {
	var ctlErr error
	err := p.epoll.Control(func(epoll uintptr) {
		ctlErr = unix.EpollCtl(int(epoll), op, fd, &unix.EpollEvent{Events: events, Fd: int32(fd)})
	})
	if err = cmp.Or(err, ctlErr); err != nil {
		return fmt.Errorf("epoll: %w", err)
	}
	return nil
}

// open registers nc with the poller as l's connection. The caller holds the engine's lock.
func (e *engine) open(l *link, nc net.Conn) error {
	tcp, plain := nc.(*net.TCPConn)
	if !plain {
		return e.openReader(l, nc)
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return err
	}
	fd := -1
	var dupErr error
	// Duplicate the descriptor and close the original, for which Go's own poller would also wake up.
	err = raw.Control(func(s uintptr) { fd, dupErr = unix.FcntlInt(s, unix.F_DUPFD_CLOEXEC, 0) })
	nc.Close()
	if err != nil || dupErr != nil {
		return fmt.Errorf("cannot duplicate a connection's file descriptor: %w", cmp.Or(err, dupErr))
	}
	for len(e.poller.links) <= fd {
		e.poller.links = append(e.poller.links, nil)
	}
	e.poller.links[fd] = l
	l.pipe = &socketPipe{e.poller, fd}
	return e.poller.control(unix.EPOLL_CTL_ADD, fd, unix.EPOLLIN)
}

// run reads and sends until stop is called.
func (p *poller) run() {
	if p.engine.profile.openLoop() {
		p.setTimer(0)
	}
	events := make([]unix.EpollEvent, batch)
	if err := p.epoll.Read(func(epoll uintptr) bool { return p.poll(epoll, events) }); err != nil {
		p.engine.fail(fmt.Errorf("epoll: %w", err)) // does nothing after stop, since the run is over
	}
}

// poll handles all ready descriptors. It is a callback for syscall.RawConn.Read: it returns false to be called again
// once more descriptors are ready, and true to stop after an error.
func (p *poller) poll(epoll uintptr, events []unix.EpollEvent) (over bool) {
	for {
		n, _, errno := unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, epoll, uintptr(unsafe.Pointer(&events[0])), uintptr(len(events)), 0, 0, 0)
		switch {
		case errno == unix.EINTR:
			continue
		case errno == 0 && n == 0:
			return false
		}
		p.engine.mu.Lock()
		if errno != 0 {
			p.engine.fail(fmt.Errorf("epoll: %w", errno))
			p.engine.mu.Unlock()
			return true
		}
		for _, ev := range events[:n] {
			if fd := int(ev.Fd); fd == p.timer {
				p.setTimer(p.engine.sendDue() - p.engine.now())
			} else if l := p.links[fd]; l != nil {
				p.serve(l, ev)
			}
		}
		p.engine.mu.Unlock()
	}
}

// setTimer sets the timerfd to fire after d. Go's own timers can be late in an idle process, which would count as
// server latency.
func (p *poller) setTimer(d time.Duration) {
	spec := unix.ItimerSpec{Value: unix.NsecToTimespec(max(1, int64(d)))}
	// Setting the timer also clears its expiration, so it need not be read.
	if _, _, errno := unix.RawSyscall6(unix.SYS_TIMERFD_SETTIME, uintptr(p.timer), 0, uintptr(unsafe.Pointer(&spec)), 0, 0, 0); errno != 0 {
		panic("timerfd: " + errno.Error()) // impossible with our own descriptor and a positive time
	}
}

// serve reads and writes one connection that is ready.
func (p *poller) serve(l *link, ev unix.EpollEvent) {
	if ev.Events&unix.EPOLLOUT != 0 && l.blocked {
		l.blocked = false
		p.watch(int(ev.Fd), unix.EPOLLIN)
		l.flush()
	}
	if ev.Events&^unix.EPOLLOUT == 0 || l.closed {
		return
	}
	n, err := rawconn.Read(uintptr(ev.Fd), p.buf[headroom:])
	switch {
	case err == rawconn.ErrWouldBlock:
		return
	case err == io.EOF:
		l.close(io.EOF)
		return
	case err != nil:
		l.close(fmt.Errorf("cannot read from %s: %w", l.addr, err))
		return
	}
	now := p.engine.now()
	if len(l.partialFrame) > headroom {
		l.handleReceived(append(l.partialFrame, p.buf[headroom:headroom+n]...), now)
		return
	}
	from := headroom - len(l.partialFrame)
	copy(p.buf[from:], l.partialFrame)
	l.handleReceived(p.buf[from:headroom+n], now)
}

// watch sets the events that a connection waits for.
func (p *poller) watch(fd int, events uint32) {
	if err := p.control(unix.EPOLL_CTL_MOD, fd, events); err != nil {
		p.engine.fail(err)
	}
}

// stop makes poller.run return as soon as no connection has more data to read.
func (p *poller) stop() {
	p.file.SetReadDeadline(time.Unix(1, 0))
}

// close closes the descriptors. Call it after run has ended.
func (p *poller) close() {
	p.file.Close()
	unix.Close(p.timer)
}

// delayAcks enables delayed TCP acknowledgements on the open connections. Linux enables them by itself once a
// connection has replied amid other traffic. NATS pings its clients early, but px only after a silence, so in a short
// run px's readers would otherwise send more acknowledgements than those of NATS. The caller holds the engine's lock.
func (p *poller) delayAcks() error {
	for fd, l := range p.links {
		if l == nil {
			continue
		}
		if err := unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_QUICKACK, 0); err != nil {
			return fmt.Errorf("cannot enable delayed TCP acknowledgements for user %s: %w", l.owner.user, err)
		}
	}
	return nil
}

// receivedSegments counts the TCP segments with data that arrived at the open connections. Each segment corresponds to
// one write by the server, provided that its writes were smaller than 64 KiB. The caller holds the engine's lock.
func (p *poller) receivedSegments() (n int64) {
	for fd, l := range p.links {
		if l == nil {
			continue
		}
		if info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
			n += int64(info.Data_segs_in)
		}
	}
	return n
}

// socketPipe is the pipe of a connection that the poller reads.
type socketPipe struct {
	poller *poller
	fd     int
}

// Write writes as much as the socket has room for. The poller flushes the link when
// there is room again.
func (d *socketPipe) Write(b []byte) (int, error) {
	n, err := rawconn.Write(uintptr(d.fd), b)
	if err == rawconn.ErrWouldBlock {
		n, err = 0, nil
	}
	if err == nil && n < len(b) {
		d.poller.watch(d.fd, unix.EPOLLIN|unix.EPOLLOUT)
	}
	return max(n, 0), err
}

func (d *socketPipe) Close() error {
	d.poller.links[d.fd] = nil
	return unix.Close(d.fd)
}
