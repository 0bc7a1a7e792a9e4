package transfer

import (
	"bytes"
	"context"
	"testing"
	"testing/synctest"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// flakyDeregisterLog is a log whose first Deregister call fails.
type flakyDeregisterLog struct {
	roomlog.Log
	refused bool
}

func (l *flakyDeregisterLog) Deregister(ctx context.Context, boot string) error {
	if !l.refused {
		l.refused = true
		return roomlog.ErrRefused
	}
	return l.Log.Deregister(ctx, boot)
}

// Everything is stored by the time the import deregisters, so a brief outage must not make it fail.
func TestImportRetriesDeregistration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		from := memlog.NewStore().Open()
		appendAsNewOwner(t, from, 3, roomlog.Record{Room: "go", Kind: roomlog.KindCreated})
		var whole bytes.Buffer
		if _, err := Export(t.Context(), from, &whole, options); err != nil {
			t.Fatal(err)
		}
		to := &flakyDeregisterLog{Log: memlog.NewStore().Open()}
		if _, err := Import(t.Context(), to, &whole, options); err != nil {
			t.Error(err)
		}
		if entries, err := to.Entries(t.Context()); err != nil || len(entries) != 0 {
			t.Errorf("the registry has %+v, %v", entries, err)
		}
	})
}
