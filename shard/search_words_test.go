package shard

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// dailyLog dates record N on day N after firstDay, and remembers where the last search started.
type dailyLog struct {
	roomlog.Log
	before atomic.Uint64
}

var firstDay = time.Now().AddDate(-1, 0, 0)

func dayOf(seq uint64) int64 { return firstDay.AddDate(0, 0, int(seq)).UnixMilli() }

func (l *dailyLog) Append(ctx context.Context, partition int, epoch uint64, records []roomlog.Record) error {
	records = slices.Clone(records)
	for i := range records {
		records[i].Time = dayOf(records[i].Seq)
	}
	return l.Log.Append(ctx, partition, epoch, records)
}

func (l *dailyLog) Search(ctx context.Context, partition int, room string, q roomlog.Search) (roomlog.Found, error) {
	l.before.Store(q.Before)
	return l.Log.Search(ctx, partition, room, q)
}

func TestDatesBoundWordSearch(t *testing.T) {
	t.Parallel()
	log := &dailyLog{Log: memlog.NewStore().Open()}
	addr := serveOn(t, log)
	ada := loginAccount(t, addr, "ada")
	ada.join("go", nil)
	for i := range 100 {
		ada.post(fmt.Sprint("a", i), "the build failed")
	}
	words := comms.WordQuery{Terms: "failed build", Author: "ada", Since: dayOf(40), Until: dayOf(43)}
	q := comms.SearchRoom{Room: "go", Text: "ignored", Words: words, Limit: 50}
	eve := login(t, addr, "eve")
	page, _ := eve.ask(q).(comms.SearchPage)
	var got []uint64
	for _, r := range page.Records {
		got = append(got, r.Seq)
	}
	if !slices.Equal(got, []uint64{42, 41, 40}) || log.before.Load() != 44 || page.From != 39 {
		t.Errorf("found %v, and scanned from below %d to %d", got, log.before.Load(), page.From)
	}
	q.Words.Author = "Not a name"
	if code := eve.errorCode(q); code != comms.CodeBadUser {
		t.Errorf("an invalid author: %q", code)
	}
}
