package httpapi

import (
	"context"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

// historyTimeout is how long a shard has to return one page of records.
const historyTimeout = 10 * time.Second

// historyReader reads a room's records on behalf of a user. The shard checks the user's access on every request.
type historyReader struct {
	relay *client.Relay
	room  string
	user  comms.Person // user whose access is checked: a guest, or the owner of a read token
}

// newGuest returns an anonymous user, who can read public rooms only.
func newGuest() comms.Person { return comms.Person{User: accounts.NewGuestName()} }

// page returns the records that q selects.
func (a *historyReader) page(ctx context.Context, q comms.History) (comms.HistoryPage, error) {
	ctx, cancel := context.WithTimeout(ctx, historyTimeout)
	defer cancel()
	q.Room = a.room
	return a.relay.History(ctx, a.user, q)
}

// newest returns up to limit of the newest records.
func (a *historyReader) newest(ctx context.Context, limit int) (comms.HistoryPage, error) {
	return a.page(ctx, comms.History{Before: comms.MaxSeq, Limit: limit})
}

// record returns the record with the given sequence, or a zero record if there is none.
func (a *historyReader) record(ctx context.Context, seq uint64) (r comms.Record, err error) {
	if seq == 0 {
		return r, nil
	}
	one, err := a.page(ctx, comms.History{From: seq, Limit: 1})
	if err != nil || len(one.Records) == 0 || one.Records[0].Seq != seq {
		return r, err
	}
	return one.Records[0], nil
}
