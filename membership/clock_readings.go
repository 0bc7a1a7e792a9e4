package membership

import (
	"encoding/binary"
	"time"

	"github.com/hashicorp/memberlist"
)

// Nodes whose clocks differ reject each other's connections, but still gossip. The replies to gossip probes therefore
// carry the time.

// AckPayload implements memberlist.PingDelegate.
func (d delegate) AckPayload() []byte { return binary.AppendVarint(nil, time.Now().UnixMilli()) }

// NotifyPingComplete implements memberlist.PingDelegate.
func (d delegate) NotifyPingComplete(other *memberlist.Node, roundTrip time.Duration, payload []byte) {
	if shown, size := binary.Varint(payload); size > 0 && d.opts.OnClockReading != nil {
		d.opts.OnClockReading(other.Addr.String(), shown, time.Now().Add(-roundTrip))
	}
}
