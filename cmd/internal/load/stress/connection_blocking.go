package stress

import (
	"fmt"
	"net"
	"time"
)

// writeTimeout is how long a write may take when the server does not read.
const writeTimeout = 10 * time.Second

// openReader starts a goroutine that reads nc for l. It is used for TLS connections and on systems without epoll.
func (e *engine) openReader(l *link, nc net.Conn) error {
	l.pipe = blockingPipe{nc}
	e.wg.Go(func() {
		buf := make([]byte, 16<<10)
		for {
			n, err := nc.Read(buf)
			e.mu.Lock()
			if n > 0 && !l.closed {
				data := buf[:n]
				if len(l.partialFrame) > 0 {
					data = append(l.partialFrame, data...)
				}
				l.handleReceived(data, e.now())
			}
			if err != nil {
				l.close(fmt.Errorf("cannot read from %s: %w", l.addr, err))
			}
			closed := l.closed
			e.mu.Unlock()
			if closed {
				return
			}
		}
	})
	return nil
}

// blockingPipe is a pipe that writes everything or fails.
type blockingPipe struct{ net.Conn }

func (b blockingPipe) Write(p []byte) (int, error) {
	if err := b.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return 0, err
	}
	return b.Conn.Write(p)
}
