package app

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
)

func TestSilentNodeCausesATimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dial := func(context.Context, string) (net.Conn, error) {
			client, node := net.Pipe()
			go io.Copy(io.Discard, node)
			return client, nil
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := AskAsOperator(ctx, dial, "node", make([]byte, 32), comms.Status{}); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want a timeout", err)
		}
	})
}
