package httpapi

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/url"
	"path"
	"slices"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/router/internal/page"
)

// datedRoom is a room's history as a shard serves it.
type datedRoom struct {
	records  []comms.Record
	epoch    uint64
	pageSize int // a shard returns fewer records than requested if they are long
	index    dayIndexes
}

func (d *datedRoom) head() uint64 {
	if len(d.records) == 0 {
		return 0
	}
	return d.records[len(d.records)-1].Seq
}

// add adds n messages, or n reactions.
func (d *datedRoom) add(n int, at time.Time, reactions bool) {
	for range n {
		r := comms.Record{Kind: comms.KindMessage, Seq: d.head() + 1, Epoch: d.epoch, Time: at.UnixMilli(), User: "ada", Content: "hi"}
		if reactions {
			r.Fields = comms.Reaction{Seq: 1, Emoji: "👍"}.Fact().Fields()
		}
		d.records = append(d.records, r)
	}
}

func (d *datedRoom) read(_ context.Context, q comms.History) (comms.HistoryPage, error) {
	answer, limit, first := comms.HistoryPage{Head: d.head()}, min(q.Limit, d.pageSize), d.records[0].Seq
	if first > 1 {
		answer.First = first
	}
	index := func(seq uint64) int { return int(min(max(seq, first)-first, uint64(len(d.records)))) }
	from := index(q.From)
	to := min(from+limit, len(d.records))
	if q.Before != 0 {
		to = index(q.Before)
		from = max(to-limit, 0)
		answer.More = from > 0
	}
	answer.Records = d.records[from:to]
	return answer, nil
}

// get returns the page at an address relative to the room's URL, following redirects.
func (d *datedRoom) get(t *testing.T, address string) (p page.Page, err error) {
	t.Helper()
	for range 3 {
		u, err := url.Parse("/go/" + address)
		if err != nil {
			t.Fatal(err)
		}
		_, which := path.Split(u.Path)
		p = page.Page{Room: "go"}
		if address, err = (roomPages{d.read, d.index.indexFor("go")}).fillPage(t.Context(), &p, which, u.Query().Get("part")); address == "" {
			return p, err
		}
	}
	return p, errors.New("too many redirects")
}

// check follows the links of some messages, and the links from the first page to the last and back.
func (d *datedRoom) check(t *testing.T, random *rand.Rand) {
	t.Helper()
	shown := slices.DeleteFunc(slices.Clone(d.records), func(r comms.Record) bool { return !page.Shows(r) })
	if len(shown) == 0 {
		return
	}
	for range 10 {
		r := shown[random.IntN(len(shown))]
		if p, err := d.get(t, fmt.Sprint(r.Seq)); err != nil || !slices.ContainsFunc(p.Lines, func(l page.Line) bool { return l.Seq == r.Seq }) {
			t.Fatalf("the link of #%d leads to a page without it: %v", r.Seq, err)
		}
		if p, err := d.get(t, dayOf(r).Format(time.DateOnly)); err != nil || len(p.Lines) == 0 {
			t.Fatalf("the day of #%d has %d lines, %v", r.Seq, len(p.Lines), err)
		}
	}
	slices.SortStableFunc(shown, func(a, b comms.Record) int { return dayOf(a).Compare(dayOf(b)) })
	for _, forward := range []bool{true, false} {
		seen, address := map[uint64]bool{}, fmt.Sprint(shown[0].Seq)
		for address != "" && address != "../go" {
			p, err := d.get(t, address)
			if err != nil || len(p.Lines) == 0 || seen[p.Lines[0].Seq] {
				t.Fatalf("%s is empty or was seen before: %v", address, err)
			}
			for _, l := range p.Lines {
				seen[l.Seq] = true
			}
			if address = p.Before.To; forward {
				address = p.After.To
			}
		}
		if len(seen) != len(shown) {
			t.Fatalf("the pages have %d of %d messages", len(seen), len(shown))
		}
		slices.Reverse(shown)
	}
}

func TestEveryMessageLinkLeadsToItsPage(t *testing.T) {
	t.Parallel()
	for seed := range uint64(9) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			room := &datedRoom{pageSize: []int{1, 70, comms.MaxPage}[seed%3]}
			now := time.Date(2026, 11, 24, 12, 0, 0, 0, time.UTC)
			grow := func() {
				for range 6 {
					now = now.Add(time.Duration(random.IntN(12)) * time.Hour)
					at := []time.Time{now, now, now, time.UnixMilli(0), now.AddDate(1, 0, 0), now.AddDate(0, 0, -1), now.AddDate(9000, 0, 0), time.UnixMilli(-5)}[random.IntN(8)]
					room.add([]int{1, 3, 20, 550}[random.IntN(4)], at, random.IntN(3) == 0)
				}
				room.check(t, random)
			}
			grow()
			room.records = room.records[random.IntN(len(room.records)):] // retention
			grow()
			room.records, room.epoch = room.records[:1+random.IntN(len(room.records))], 2 // the store loses its newest records
			grow()
		})
	}
}

func TestPublishedPagesCountMessagesNotRecords(t *testing.T) {
	t.Parallel()
	room, day := &datedRoom{pageSize: comms.MaxPage}, time.Date(2026, 11, 24, 12, 0, 0, 0, time.UTC)
	room.add(1, day, false)
	room.add(1200, day.AddDate(0, 0, 1), true)
	if p, err := room.get(t, ""); err != nil || len(p.Lines) != 1 || p.Before.To != "" {
		t.Errorf("after reactions: %d lines, link %q, %v; want 1 line and no link", len(p.Lines), p.Before.To, err)
	}
	for range newestShown {
		room.add(1, day.AddDate(0, 0, 1), false)
		room.add(4, day.AddDate(0, 0, 1), true)
	}
	if p, err := room.get(t, ""); err != nil || len(p.Lines) != newestShown || p.Before.To != "go/2026-11-25" {
		t.Errorf("between reactions: %d lines, link %q, %v", len(p.Lines), p.Before.To, err)
	}
	if p, err := room.get(t, "2026-11-25"); err != nil || len(p.Lines) == 0 || p.Before.To != "2026-11-24" {
		t.Errorf("a day that begins with reactions: %d lines, link %q, %v", len(p.Lines), p.Before.To, err)
	}
	for _, address := range []string{"2026-11-23", "2026-11-24?part=2", "2026-11-24?part=0", "0", "99999", "x"} {
		if _, err := room.get(t, address); !errors.Is(err, errNoPage) {
			t.Errorf("%s: got %v, want no page", address, err)
		}
	}
}
