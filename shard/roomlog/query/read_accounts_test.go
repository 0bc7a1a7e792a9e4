package query_test

import (
	"context"
	"errors"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
	"positivity-exchange/shard/roomlog/query"
)

// failingLog is a log whose reads fail after a given number of calls.
type failingLog struct {
	roomlog.Log
	after int
}

func (l *failingLog) Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	if l.after--; l.after < 0 {
		return nil, roomlog.ErrRefused
	}
	return l.Log.Read(ctx, partition, room, from, limit, maxBytes)
}

// Accounts are reloaded after the log has lost its tail. Their names must stay protected meanwhile, even if the
// reload fails.
func TestFailedReloadKeepsAccounts(t *testing.T) {
	ctx, known := t.Context(), accounts.New()
	store := func(epoch uint64, users ...string) roomlog.Log {
		log := memlog.NewStore().Open()
		if _, err := log.Acquire(ctx, 0, roomlog.Owner{}, roomlog.Owner{Epoch: epoch, Boot: "b"}); err != nil {
			t.Fatal(err)
		}
		records := []roomlog.Record{{Room: accounts.Room, Kind: roomlog.KindCreated}}
		for i, user := range users {
			records = append(records, roomlog.Record{Room: accounts.Room, Seq: uint64(i + 1), Kind: roomlog.KindName, Content: roomlog.SetContent("claim "+user, comms.Fact{Key: user, Value: "K"})})
		}
		if err := log.Append(ctx, 0, epoch, records); err != nil {
			t.Fatal(err)
		}
		return log
	}
	if err := query.ReadAccounts(ctx, store(1, "ada", "bob"), 0, known); err != nil {
		t.Fatal(err)
	}
	lost := store(2, "ada")
	for after := range 3 {
		err := query.ReadAccounts(ctx, &failingLog{lost, after}, 0, known)
		if _, taken := known.Check("ada", ""); taken == nil || !errors.Is(err, roomlog.ErrRefused) {
			t.Errorf("after %d reads and error %v, ada's name is unprotected", after, err)
		}
	}
	if err := query.ReadAccounts(ctx, lost, 0, known); err != nil {
		t.Fatal(err)
	}
	if all := known.All(); len(all) != 1 || all[0].Name != "ada" || known.LastApplied() != (comms.Position{Seq: 1, Epoch: 2}) {
		t.Errorf("got %+v up to %+v", all, known.LastApplied())
	}
}

// pollingLog is a failingLog that can check for new records without a read.
type pollingLog struct{ failingLog }

func (l *pollingLog) Newest(ctx context.Context, partition int, room string) (roomlog.Position, error) {
	at, _, err := l.Head(ctx, partition, room)
	return at, err
}

func TestPollReadsAccountsOnlyAfterAChange(t *testing.T) {
	ctx, known, log := t.Context(), accounts.New(), memlog.NewStore().Open()
	_, err := log.Acquire(ctx, 0, roomlog.Owner{}, roomlog.Owner{Epoch: 1, Boot: "b"})
	if err := errors.Join(err, query.ReadAccounts(ctx, log, 0, known)); err != nil {
		t.Fatal(err)
	}
	claim := roomlog.SetContent("claim ada", comms.Fact{Key: "ada", Value: "K"})
	for i, records := range [][]roomlog.Record{
		nil,
		{{Room: accounts.Room, Kind: roomlog.KindCreated}},
		{{Room: accounts.Room, Seq: 1, Kind: roomlog.KindName, Content: claim}},
		nil,
	} {
		if err := log.Append(ctx, 0, 1, records); err != nil {
			t.Fatal(err)
		}
		err := query.ReadAccounts(ctx, &pollingLog{failingLog{Log: log}}, 0, known)
		if hasRead, want := err != nil, i == 2; hasRead != want {
			t.Errorf("step %d: the poll has read the room: %v, want %v", i, hasRead, want)
		}
		if err := query.ReadAccounts(ctx, log, 0, known); err != nil {
			t.Fatal(err)
		}
	}
}
