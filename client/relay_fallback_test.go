package client

import (
	"testing"

	"positivity-exchange/comms"
)

// A cluster that has just started first reports that it has no shard. That must not hide the lasting cause.
func TestWrongPublicAddressReplacesAnEarlierReason(t *testing.T) {
	const public = "chat.example:7000"
	s := &Session{routers: routers{current: &link{addr: "127.0.0.1:7000"}}, shards: shards{public: public}}
	err := s.unreachableRelay(&link{addr: public}, errNoAnswer)
	for _, earlier := range []error{&RefusedError{Code: comms.CodeNoShard}, errNoAnswer} {
		if !isBetterReason(err, earlier) {
			t.Errorf("%q does not replace %q", err, earlier)
		}
	}
}
