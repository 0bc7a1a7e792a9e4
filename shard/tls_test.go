package shard

import (
	"positivity-exchange/comms/server/fanout"
	"positivity-exchange/comms/tlsconn"
)

// If tlsconn.Conn were not a Sealer, each TLS session would need a goroutine for blocking writes.
var _ fanout.Sealer = (*tlsconn.Conn)(nil)
