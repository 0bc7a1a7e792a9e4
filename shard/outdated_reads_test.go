package shard

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// outdatedLog serves reads from an earlier state, as a deposed leader or a lagging replica does. Writes see the
// current state, and one that succeeds brings the reads up to date.
type outdatedLog struct {
	*memlog.Log
	past atomic.Pointer[pastState]
}

type pastState struct {
	owner    roomlog.Owner
	ownerErr error
	head     uint64
}

func (l *outdatedLog) Owner(ctx context.Context, partition int) (roomlog.Owner, error) {
	if past := l.past.Load(); past != nil {
		return past.owner, past.ownerErr
	}
	return l.Log.Owner(ctx, partition)
}

func (l *outdatedLog) Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	records, err := l.Log.Read(ctx, partition, room, from, limit, maxBytes)
	if past := l.past.Load(); past != nil {
		records = slices.DeleteFunc(records, func(r roomlog.Record) bool { return r.Seq > past.head })
	}
	return records, err
}

func (l *outdatedLog) Append(ctx context.Context, partition int, epoch uint64, records []roomlog.Record) error {
	err := l.Log.Append(ctx, partition, epoch, records)
	if err == nil {
		l.past.Store(nil)
	}
	return err
}

// A shard that does not know of its successor must not deny the records that a client has received from it.
func TestDeposedShardReportsNoLoss(t *testing.T) {
	for name, c := range map[string]struct {
		ownerErr     error
		withoutEpoch bool
	}{
		"outdated owner record":   {},
		"unreadable owner record": {ownerErr: roomlog.ErrNoAnswer},
		"position without epoch":  {withoutEpoch: true},
	} {
		t.Run(name, func(t *testing.T) {
			log := &outdatedLog{Log: memlog.NewStore().Open()}
			server := serverOn(t, log)
			addr, partition := server.opts.Listener.Addr().String(), membership.Partition("go")
			login(t, addr, "ada").join("go", nil)
			old, err := log.Owner(t.Context(), partition)
			if err != nil {
				t.Fatal(err)
			}
			log.past.Store(&pastState{owner: old, ownerErr: c.ownerErr})
			record := roomlog.Record{Room: "go", Seq: 1, Kind: roomlog.KindMessage, User: "bob", ID: "i1"}
			next, err := log.Acquire(t.Context(), partition, old, roomlog.Owner{Name: "next", Boot: "b"})
			if err == nil {
				err = log.Log.Append(t.Context(), partition, next.Epoch, []roomlog.Record{record})
			}
			if err != nil {
				t.Fatal(err)
			}
			seen := comms.Position{Seq: 1, Epoch: next.Epoch}
			if c.withoutEpoch {
				seen.Epoch = 0
			}
			bob := login(t, addr, "bob")
			bob.send(comms.JoinRoom{Room: "go", After: &seen})
			answer := bob.next()
			if e, ok := answer.(comms.Error); !ok || e.Retry == 0 {
				t.Errorf("got %+v, want an error that asks for a retry", answer)
			}
		})
	}
}

func TestOutdatedReadReportsNoLoss(t *testing.T) {
	log := &outdatedLog{Log: memlog.NewStore().Open()}
	server := serverOn(t, log)
	addr, partition := server.opts.Listener.Addr().String(), membership.Partition("go")
	ada := login(t, addr, "ada")
	ada.join("go", nil)
	const n = 2 * room.TailRecords // The shard must read the log to find the epoch of the first records.
	var epoch uint64
	for i := range n {
		ada.send(comms.SendMessage{Room: "go", Content: "hi", ID: fmt.Sprint("i", i)})
		epoch = ada.message().Epoch
	}
	depose(t, server, partition, roomlog.Release{})
	login(t, addr, "eve").join("go", nil)
	owner, err := log.Owner(t.Context(), partition)
	if err != nil {
		t.Fatal(err)
	}
	log.past.Store(&pastState{owner: owner, head: 1})
	bob := login(t, addr, "bob")
	bob.join("go", &comms.Position{Seq: 2, Epoch: epoch})
	answer := bob.next()
	if m, ok := answer.(comms.UserMessage); !ok || m.Seq != 3 {
		t.Errorf("got %+v, want message 3", answer)
	}
}
