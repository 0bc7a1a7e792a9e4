package shard

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// dailyLog dates record N on day N after firstDay.
type dailyLog struct{ roomlog.Log }

var firstDay = time.Now().AddDate(-1, 0, 0)

func dayOf(seq uint64) int64 { return firstDay.AddDate(0, 0, int(seq)).UnixMilli() }

func (l *dailyLog) Append(ctx context.Context, partition int, epoch uint64, records []roomlog.Record) error {
	records = slices.Clone(records)
	for i := range records {
		records[i].Time = dayOf(records[i].Seq)
	}
	return l.Log.Append(ctx, partition, epoch, records)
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
	if !slices.Equal(got, []uint64{42, 41, 40}) || page.From != 39 {
		t.Errorf("found %v, and searched back to %d", got, page.From)
	}
	q.Words.Author = "Not a name"
	if code := eve.errorCode(q); code != comms.CodeBadUser {
		t.Errorf("an invalid author: %q", code)
	}
}
