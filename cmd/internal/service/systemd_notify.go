package service

import (
	"net"
	"os"
)

// NotifySystemd reports readiness to systemd if the unit has Type=notify. A rolling restart then stops the next shard
// only when this one can take over its rooms.
func NotifySystemd() {
	socket := os.Getenv("NOTIFY_SOCKET")
	if socket == "" {
		return
	}
	if conn, err := net.Dial("unixgram", socket); err == nil {
		conn.Write([]byte("READY=1")) //nolint:errcheck // on failure, systemd reports that the unit did not start
		conn.Close()
	}
}
