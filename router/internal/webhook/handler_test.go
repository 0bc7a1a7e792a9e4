package webhook

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

// stalledRoom is a Rooms in which posts to #down block until they are cancelled.
type stalledRoom struct{ Rooms }

func (stalledRoom) Say(ctx context.Context, _ comms.Person, p client.Pending, _ bool) (string, error) {
	if p.Room != "down" {
		return "", nil
	}
	<-ctx.Done()
	return "", ctx.Err()
}

// TestStalledWebhookDoesNotBlockOthers covers a webhook whose requests never end and whose room stores nothing.
func TestStalledWebhookDoesNotBlockOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		names, secrets := accounts.New(), map[string]string{"noisy": comms.NewHookSecret(), "alerts": comms.NewHookSecret()}
		for name, room := range map[string]string{"noisy": "down", "alerts": "ops"} {
			change := comms.ChangeName{User: name, Do: comms.AddHook, Value: room, Code: comms.HookKey(secrets[name])}
			fact, err := names.Change(change, time.Now())
			if err != nil {
				t.Fatal(err)
			}
			names.Apply(comms.Position{Seq: names.LastApplied().Seq + 1}, fact, true)
		}
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer stop()
		h := New(ctx, Options{Names: names, ReadNames: func(context.Context) {}, Rooms: stalledRoom{}, Go: running.Go, Logger: slog.New(slog.DiscardHandler)})
		postTo := func(ctx context.Context, path string, body io.Reader) int {
			answer := httptest.NewRecorder()
			h.ServeHTTP(answer, httptest.NewRequestWithContext(ctx, "POST", path, body))
			return answer.Code
		}
		post := func(ctx context.Context, name string, body io.Reader) int {
			return postTo(ctx, "/hook/"+secrets[name], body)
		}
		hungUp, hangUp := context.WithCancel(ctx)
		hangUp()
		for i := range 2 * maxUnstored {
			post(hungUp, "noisy", strings.NewReader(fmt.Sprint("line ", i)))
		}
		endless, end := io.Pipe()
		defer end.Close()
		for range 2 * maxRequests {
			running.Go(func() { post(ctx, "noisy", endless) })
			running.Go(func() { postTo(ctx, "/", endless) })
		}
		synctest.Wait()
		if status := post(ctx, "alerts", strings.NewReader("the disk is full")); status != 200 {
			t.Errorf("got %d", status)
		}
		if status := postTo(ctx, "/", strings.NewReader(`{"topic":"`+secrets["alerts"]+`","message":"the disk is full"}`)); status != 200 {
			t.Errorf("as ntfy: got %d", status)
		}
	})
}
