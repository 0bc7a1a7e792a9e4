package service

import (
	"net"
	"os"
)

// NotifySystemd reports readiness to systemd if the unit has Type=notify. A rolling restart then stops the next shard
// only when this one can take over its rooms.
func NotifySystemd() { notify("READY=1") }

// ExtendStartTimeout makes systemd wait at least another ten minutes for readiness.
func ExtendStartTimeout() { notify("EXTEND_TIMEOUT_USEC=600000000") }

func notify(message string) {
	socket := os.Getenv("NOTIFY_SOCKET")
	if socket == "" {
		return
	}
	if conn, err := net.Dial("unixgram", socket); err == nil {
		conn.Write([]byte(message)) //nolint:errcheck // on failure, systemd reports that the unit did not start
		conn.Close()
	}
}
