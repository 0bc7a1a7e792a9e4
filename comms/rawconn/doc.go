// Package rawconn provides non-blocking reads and writes on the file descriptors of TCP connections, so that an idle
// connection needs no buffer and a slow one needs no goroutine. The caller must keep the descriptor from being closed
// and reused during a call, normally by calling through syscall.RawConn.
//
// TLS connections, pipes and connections on Windows are not supported. For those, Of returns nil and callers use
// net.Conn.
package rawconn
