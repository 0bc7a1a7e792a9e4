package shard

import (
	"context"
	"errors"
	"io"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog/memlog"
)

// TestSessionsGetGoodbyeWhenTheShardEnds checks that clients need not guess why their connection closed.
func TestSessionsGetGoodbyeWhenTheShardEnds(t *testing.T) {
	log := memlog.NewStore().Open()
	defer log.Close()
	server := New(optionsOn(t, log))
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		server.Run(ctx)
	}()
	ada := login(t, server.opts.Listener.Addr().String(), "ada")
	server.open.mu.Lock()
	for sess := range server.open.sessions {
		sess.out.WaitWritten(t.Context()) //nolint:errcheck // bounded by the test's context
	} // the welcome must be written first: shutdown waits only briefly for writers
	server.open.mu.Unlock()
	cancel()
	if e, err := ada.conn.ReadEvent(); err != nil || e != comms.Event(comms.Goodbye{Reason: comms.CodeShutdown}) {
		t.Errorf("ada got %+v, %v", e, err)
	}
	if _, err := ada.conn.ReadEvent(); !errors.Is(err, io.EOF) {
		t.Errorf("after the goodbye: got %v, want EOF", err)
	}
	<-ended
}
