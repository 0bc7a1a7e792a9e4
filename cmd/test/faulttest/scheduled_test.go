package faulttest

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/query"
	"positivity-exchange/client/refusal"
	"positivity-exchange/comms"
	"positivity-exchange/comms/schedule"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// TestLongScheduledMessageIsStoredOnce kills the shard at each stage of sending, and after each write that follows one,
// before the shard learns its outcome. It does so for a single message, and then for an occurrence of a series.
func TestLongScheduledMessageIsStoredOnce(t *testing.T) {
	testlevel.Long(t)
	for _, storage := range []string{"sqlite", "jetstream"} {
		t.Run(storage, func(t *testing.T) {
			t.Parallel()
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
			defer cancel()
			binary, err := pxWithFailpoints()
			must(err)
			opts := Options{Dir: t.TempDir(), Binary: binary, Shards: 1, Routers: 1}
			if storage == "jetstream" {
				opts.NATS = []*natstest.Server{natstest.Start(t, natstest.Config{})}
			}
			c, err := StartCluster(ctx, opts)
			must(err)
			defer c.Close()

			var ada *client.Session
			_, key, _ := ed25519.GenerateKey(nil)
			must(waitFor(ctx, time.Minute, "the registration", func() bool {
				ada, err = client.Connect(ctx, client.Options{Routers: c.Routers(), User: "ada", Key: key, Claim: true})
				return err == nil
			}))
			defer ada.Close()
			discardEvents(ada)
			must(ada.Create(ctx, "target", ""))
			notes, err := ada.CreateGroup(ctx, []string{"ada"})
			must(err)
			must(ada.Join(ctx, notes, nil))
			count := func(room, text string) (n int) {
				for rec, err := range query.Records(ctx, ada, comms.History{Room: room, From: 1}) {
					must(err)
					if rec.Content == text {
						n++
					}
				}
				return n
			}

			shard := c.Live("shard")[0]
			cases := 2 * len(scheduledPoints)
			for i := range 2 * cases {
				point, awaitsWrite, repeats := scheduledPoints[i%cases/2], i%2 == 1, i >= cases
				text := fmt.Sprint("killed at ", point, ", after the next write: ", awaitsWrite, ", series: ", repeats)
				note, err := ada.Send(ctx, notes, text)
				must(err)
				entry := schedule.Entry{Seq: note.Seq, Notes: notes, NoteTime: note.Time, Room: "target", Stage: schedule.Waiting}
				wantNotes := 0
				if repeats { // The second occurrence is days away.
					later := time.Now().UTC().AddDate(0, 0, 3).Weekday()
					entry.Repeat, entry.If = schedule.Rule{Weekdays: 1 << later, Zone: "UTC"}, schedule.IfNew
					entry.Due, wantNotes = time.Now().Add(3*time.Second).UnixMilli(), 1
				}
				must(shard.arm(point))
				stored := make(chan error, 1) // The shard may stop before it responds.
				go func() {
					stored <- ada.SetFact(ctx, comms.PersonalRoom("ada"), comms.Fact{Key: entry.Key(), Value: entry.Value()})
				}()
				must(shard.awaitState(ctx, 'T', time.Minute))
				if awaitsWrite {
					must(shard.arm("roomlog.append.afterCommit"))
					shard.Thaw()
					must(shard.awaitState(ctx, 'T', time.Minute))
				}
				shard.Kill()
				shard, err = c.StartShard(fmt.Sprint("next", i))
				must(err)
				if err := <-stored; refusal.Code(err) != comms.CodeConflict { // A retry finds the message being sent.
					must(err)
				}
				must(waitFor(ctx, time.Minute, "the end of sending", func() bool {
					facts, _ := ada.Facts(ctx, comms.PersonalRoom("ada"))
					for _, fact := range facts {
						if now, _ := schedule.Parse(fact.Key, fact.Value); now.Seq == entry.Seq {
							return now.Stage == schedule.Sent || (repeats && now.Due > entry.Due)
						}
					}
					return false
				}))
				if posted, kept := count("target", text), count(notes, text); posted != 1 || kept != wantNotes {
					t.Errorf("%s: got %d messages and %d notes, want 1 and %d", text, posted, kept, wantNotes)
				}
			}
		})
	}
}
