package webhook

import (
	"context"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/router/payload"
)

// alertRoom is a room that deduplicates IDs forever and delivers records to followers after a delay.
type alertRoom struct {
	Rooms
	delay time.Duration

	mu        sync.Mutex
	records   []comms.Record
	followers []func(comms.Record)
}

// store appends a record. The caller holds mu.
func (r *alertRoom) store(record comms.Record) {
	record.Seq = uint64(len(r.records) + 1)
	r.records = append(r.records, record)
	for _, onRecord := range r.followers {
		time.AfterFunc(r.delay+time.Duration(record.Seq), func() { onRecord(record) })
	}
}

func (r *alertRoom) Say(_ context.Context, who comms.Person, p client.Pending, _ bool) (string, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	i := slices.IndexFunc(r.records, func(record comms.Record) bool { return record.ID == p.ID })
	if i < 0 {
		r.store(comms.Record{User: who.User, ID: p.ID, Content: p.Content})
	} else if r.records[i].Content != p.Content {
		return "", &client.RefusedError{Code: comms.CodeConflict}
	}
	return "", comms.CheckID(p.ID)
}

func (r *alertRoom) Edit(_ context.Context, _ comms.Person, _ string, seq uint64, text string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.records[seq-1].Content = text
	r.store(comms.Record{Fields: comms.ChangeOf(seq, text).Fields()})
	return nil
}

func (r *alertRoom) History(_ context.Context, q comms.History) (comms.HistoryPage, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	end := int(min(q.Before-1, uint64(len(r.records))))
	return comms.HistoryPage{Records: slices.Clone(r.records[max(0, end-q.Limit):end])}, nil
}

func (r *alertRoom) Follow(_ context.Context, _ comms.Person, _ string, onRecord func(comms.Record)) (<-chan struct{}, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.followers = append(r.followers, onRecord)
	return nil, nil
}

// fill appends copies of a record.
func (r *alertRoom) fill(n int, record comms.Record) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for range n {
		r.store(record)
	}
}

// startRouter returns a function that sends a new router a notification with one alert for each host.
func (r *alertRoom) startRouter(t *testing.T) func(status string, hosts ...string) {
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	h := New(t.Context(), Options{Rooms: r, Go: running.Go, Logger: slog.New(slog.DiscardHandler)})
	return func(status string, hosts ...string) {
		body := `{"groupKey":"g","status":"` + status + `","alerts":[{"labels":{"host":"` + strings.Join(hosts, `"}},{"labels":{"host":"`) + `"}}]}`
		n, err := payload.Read(httptest.NewRequest("POST", "/", nil), []byte(body))
		if err == nil {
			ctx, cancel := context.WithTimeout(t.Context(), storeTimeout)
			defer cancel()
			_, err = h.postAlerts(ctx, &authenticatedWebhook{Webhook: accounts.Webhook{User: "alerts"}}, n)
		}
		if err != nil {
			t.Error(err)
		}
	}
}

func (r *alertRoom) expect(t *testing.T, want ...string) {
	t.Helper()
	time.Sleep(time.Minute) // virtual time, in which delayed records arrive
	r.mu.Lock()
	defer r.mu.Unlock()
	var got []string
	for _, record := range r.records {
		if record.User == "alerts" {
			got = append(got, strings.Replace(record.Content, " *Alerts* · host=", "", 1))
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRoutersAnnounceAnOutageOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		room := &alertRoom{delay: 300 * time.Millisecond}
		first, second := room.startRouter(t), room.startRouter(t)
		for _, hosts := range [][]string{{"a"}, {"a", "b"}} {
			var all sync.WaitGroup
			for _, notify := range []func(string, ...string){first, second, first} {
				all.Go(func() { notify("firing", hosts...) })
			}
			all.Wait()
		}
		answer := comms.Answer{User: "alerts", Seq: 1}
		room.fill(1, comms.Record{User: "ada", Content: answer.Content("mine"), Fields: answer.Fields()})
		room.expect(t, "🔥a · ada has it", "🔥b")
		restarted := room.startRouter(t)
		restarted("firing", "b", "a")
		room.expect(t, "🔥a · ada has it", "🔥b")
		restarted("resolved", "b", "a")
		first("resolved", "a", "b")
		room.expect(t, "✅a", "✅b")
	})
}

func TestRestartedRouterLooksBackByMessages(t *testing.T) {
	for name, test := range map[string]struct {
		filler comms.Record
		want   []string
	}{
		"reactions": {comms.Record{User: "ada", Fields: comms.Reaction{Seq: 1, Emoji: "👀"}.Fact().Fields()}, []string{"✅a"}},
		"messages":  {comms.Record{User: "ada", Content: "hello"}, []string{"🔥a", "✅a"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				room := &alertRoom{}
				room.startRouter(t)("firing", "a")
				room.fill(lookBack+comms.MaxPage, test.filler)
				room.startRouter(t)("resolved", "a")
				room.expect(t, test.want...)
			})
		})
	}
}

func TestAlertTrackerMemoryIsBounded(t *testing.T) {
	for _, mark := range []string{"✅", "🔥"} {
		b := &alertTracker{from: &authenticatedWebhook{Webhook: accounts.Webhook{User: "alerts"}}}
		b.apply(comms.Record{Seq: 1, User: "alerts", ID: attention.AlertPrefix + "old.x", Content: "🔥 a disk"})
		text := mark + strings.Repeat("x", 10_000)
		for seq := range uint64(1000) {
			b.apply(comms.Record{Seq: seq + 2, User: "alerts", ID: fmt.Sprint(attention.AlertPrefix, seq, ".x"), Content: text})
		}
		if len(b.messages)*len(text) > maxTrackerBytes+len(text) || len(b.messagesOfGroup("999")) != 1 {
			t.Errorf("%s: the tracker has %d messages", mark, len(b.messages))
		}
		if mark == "✅" && len(b.messagesOfGroup("old")) != 1 {
			t.Error("resolved alerts have displaced a firing one")
		}
	}
}
