package jetstreamlog

import (
	"crypto/tls"
	"net"
	"time"

	"github.com/nats-io/nats.go"
)

// RestoreFromSurvivor is the advice for embedded servers that have lost their majority.
const RestoreFromSurvivor = "if the missing machines are permanently lost, stop px on all others, and run sudo px setup --recover on one, " +
	"with --survivor DIR for a copy of each further machine's data; without the package, use px export (see px help repair)"

// Embedded describes NATS servers that px runs itself. Their version, authentication and sync mode need no checks.
type Embedded struct {
	TLS       *tls.Config                // authenticates both ends of a connection
	Local     LocalServer                // the server in this process, used instead of Options.URL; may be nil
	DiskSpace func() (free, size uint64) // measures the disk of this machine's server; may be nil

	// LocalName is the name of Local, and Opened the time at which this process connects to it.
	LocalName string
	Opened    time.Time

	// PredatesFiles is the result of Log.PredatesFiles for new streams. They inherit it from the log that they replace.
	PredatesFiles bool
	// Predecessor is the identity of the log that new streams replace, or "".
	Predecessor string
	// Metadata overrides the metadata of new streams, for the copy of a log that lacks some streams.
	Metadata map[string]string
}

// LocalServer is a NATS server in this process.
type LocalServer interface {
	InProcessConn() (net.Conn, error)
}

// rejoinGrace is how long the leaders of the streams may take to notice that a restarted server is back.
const rejoinGrace = 15 * time.Second

// isRejoining reports whether server is the one in this process, and has only just started. e may be nil.
func (e *Embedded) isRejoining(server string, now time.Time) bool {
	return e.isLocal(server) && now.Sub(e.Opened) < rejoinGrace
}

// isLocal reports whether server is the one in this process. e may be nil.
func (e *Embedded) isLocal(server string) bool {
	return e != nil && e.LocalName != "" && server == e.LocalName
}

func (e *Embedded) connectOptions() []nats.Option {
	if e.Local != nil {
		return []nats.Option{nats.InProcessServer(e.Local), nats.IgnoreDiscoveredServers()}
	}
	return []nats.Option{nats.Secure(e.TLS), nats.TLSHandshakeFirst()}
}
