package sim

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/query"
	"positivity-exchange/comms"
	"positivity-exchange/comms/later"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/push"
	"positivity-exchange/shard/roomlog"
)

// absentUsers is a cluster with the default push delay, whose users have no client.
type absentUsers struct {
	t       *testing.T
	cluster *cluster
	service *flakyService
	log     *roomCallLog
	writer  *client.Session
}

// roomCallLog counts the calls for rooms other than the accounts, and the written records.
type roomCallLog struct {
	roomlog.Log
	reads, writes atomic.Int64
	personalReads atomic.Int64 // a part of reads
}

func (l *roomCallLog) count(room string) {
	if room == accounts.Room {
		return
	}
	l.reads.Add(1)
	if comms.IsPersonal(room) {
		l.personalReads.Add(1)
	}
}

func (l *roomCallLog) Head(ctx context.Context, partition int, room string) (roomlog.Position, roomlog.RoomInfo, error) {
	l.count(room)
	return l.Log.Head(ctx, partition, room)
}

func (l *roomCallLog) Read(ctx context.Context, partition int, room string, from uint64, limit, size int) ([]roomlog.Record, error) {
	l.count(room)
	return l.Log.Read(ctx, partition, room, from, limit, size)
}

func (l *roomCallLog) ReadBack(ctx context.Context, partition int, room string, before uint64, limit, size int) ([]roomlog.Record, error) {
	l.count(room)
	return l.Log.ReadBack(ctx, partition, room, before, limit, size)
}

func (l *roomCallLog) Append(ctx context.Context, partition int, epoch uint64, records []roomlog.Record) error {
	l.writes.Add(int64(len(records)))
	return l.Log.Append(ctx, partition, epoch, records)
}

func withAbsentUsers(t *testing.T, test func(*testing.T, *absentUsers)) {
	skipIfShortOrRace(t)
	a := &absentUsers{service: newFlakyService(t), log: &roomCallLog{}}
	synctest.Test(t, func(t *testing.T) {
		a.t, a.cluster = t, startOnSQLite(t, 1, []func(*cluster){func(c *cluster) {
			hosts, _ := push.ParseHosts([]string{a.service.Listener.Addr().String()})
			c.push, c.pushDelay = push.NewPoster(hosts), time.Minute
			a.log.Log, c.sharedLog = c.sharedLog, a.log
		}})
		a.writer = a.connect("writer")
		defer a.writer.Close()
		a.must(a.writer.Join(t.Context(), "general", nil))
		test(t, a)
	})
}

func (a *absentUsers) must(err error) {
	a.t.Helper()
	if err != nil {
		a.t.Fatal(err)
	}
}

func (a *absentUsers) connect(user string) *client.Session {
	_, key, _ := ed25519.GenerateKey(nil)
	c := a.cluster
	s, err := client.Connect(a.t.Context(), client.Options{
		Routers: []string{c.current["r1"].addr}, Dial: c.network.Host().Dial, User: user, Key: key, Claim: true,
	})
	a.must(err)
	go func() {
		for range s.Events() {
		}
	}()
	return s
}

// add registers a member of #general with a topic and some settings, and returns the session.
func (a *absentUsers) add(user string, facts ...comms.Fact) *client.Session {
	s := a.connect(user)
	_, err := query.PersonalFacts(a.t.Context(), s)
	a.must(err)
	for _, fact := range append(facts, comms.Fact{Key: comms.FactJoined + "general", Value: "1:0"}) {
		a.must(s.SetFact(a.t.Context(), comms.PersonalRoom(user), fact))
	}
	a.must(s.SetPhone(a.t.Context(), comms.Phone{URL: a.service.URL + "/" + user, Text: true}))
	return s
}

func (a *absentUsers) post(text string) {
	_, err := a.writer.Send(a.t.Context(), "general", text)
	a.must(err)
}

// take returns the notifications since the last call, separated by "|".
func (a *absentUsers) take() string {
	a.service.mu.Lock()
	defer a.service.mu.Unlock()
	var bodies []string
	for _, n := range a.service.accepted {
		bodies = append(bodies, n.body)
	}
	a.service.accepted = nil
	return strings.Join(bodies, "|")
}

// expectAfter checks the notifications of some time.
func (a *absentUsers) expectAfter(d time.Duration, want string) {
	a.t.Helper()
	time.Sleep(d)
	if got := a.take(); got != want {
		a.t.Errorf("got the notifications %q, want %q", got, want)
	}
}

// restart replaces all shards.
func (a *absentUsers) restart(stop func(*process)) {
	for _, p := range a.cluster.living(membership.RoleShard) {
		stop(p)
	}
	time.Sleep(5 * time.Second)
	a.cluster.restartMissing()
}

func shutDown(p *process) { p.cancel() }

func TestNotificationComesOnceAfterTheDelay(t *testing.T) {
	for name, stop := range map[string]func(*process){"running": nil, "restart": shutDown, "crash": (*process).kill} {
		t.Run(name, func(t *testing.T) {
			withAbsentUsers(t, func(t *testing.T, a *absentUsers) {
				a.add("ada").Close()
				time.Sleep(10 * time.Second)
				a.take()
				due := time.Now().Add(time.Minute)
				a.post("@ada one")
				time.Sleep(20 * time.Second)
				a.post("@ada two")
				if stop != nil {
					a.restart(stop)
				}
				a.expectAfter(time.Until(due)-time.Second, "")
				a.expectAfter(3*time.Second, "writer in #general: @ada one\nwriter in #general: @ada two")
				a.restart((*process).kill)
				a.expectAfter(90*time.Second, "")
			})
		})
	}
}

func TestRestartRemembersReadingThatIsNotStored(t *testing.T) {
	withAbsentUsers(t, func(t *testing.T, a *absentUsers) {
		ada := a.add("ada")
		time.Sleep(10 * time.Second)
		a.take()
		a.post("@ada read")
		a.must(ada.TellRead(t.Context(), comms.Marks{"general": {Read: 1}}))
		ada.Close()
		time.Sleep(time.Second)
		a.post("@ada unread")
		a.restart(shutDown)
		a.expectAfter(time.Minute, "writer in #general: @ada unread")
	})
}

func TestOutageOnlyDelaysMessagesAndReminders(t *testing.T) {
	withAbsentUsers(t, func(t *testing.T, a *absentUsers) {
		task, err := a.writer.Send(t.Context(), "general", "the task")
		a.must(err)
		entry := later.Entry{Room: "general", Seq: task.Seq, Sent: task.Time, Due: time.Now().Add(30 * time.Second).UnixMilli()}
		a.add("ada", comms.Fact{Key: entry.Key(), Value: entry.Value()}).Close()
		time.Sleep(10 * time.Second)
		a.take()
		a.service.setStatus(http.StatusBadGateway)
		a.post("@ada look")
		time.Sleep(90 * time.Second)
		a.restart((*process).kill)
		time.Sleep(30 * time.Second)
		a.service.setStatus(0)
		a.expectAfter(time.Minute, "writer in #general: @ada look\nReminder: writer in #general: the task")
	})
}

// TestCostOfAbsentMembers counts storage calls. Each member of a busy room costs one check in 50 s, which reads none of the
// member's settings, and nothing while the room is quiet.
func TestCostOfAbsentMembers(t *testing.T) {
	withAbsentUsers(t, func(t *testing.T, a *absentUsers) {
		const members, messages = 50, 200
		for i := range members {
			a.add(fmt.Sprint("user", i)).Close()
		}
		time.Sleep(3 * time.Minute) // The cleanup after the start and the last write has then ended.
		a.log.reads.Store(0)
		a.log.personalReads.Store(0)
		a.log.writes.Store(0)
		time.Sleep(2 * time.Minute)
		if reads, writes := a.log.reads.Load(), a.log.writes.Load(); reads != 0 || writes != 0 {
			t.Errorf("a quiet cluster reads %d times and writes %d records, want none", reads, writes)
		}
		for range messages {
			a.post("nothing for anyone")
			time.Sleep(time.Second)
		}
		reads, writes := a.log.reads.Load(), a.log.writes.Load()
		t.Logf("%d messages to %d absent members: %d reads, %d written records", messages, members, reads, writes)
		if got := a.log.personalReads.Load(); got != 0 {
			t.Errorf("got %d reads of personal rooms, want none", got)
		}
		// The index has no copy of the text here, so a check reads the two or three blocks with its 50 messages.
		if limit := int64(4 * members * messages / 50); reads > limit || writes != messages {
			t.Errorf("got %d reads and %d written records, want at most %d and only the messages", reads, writes, limit)
		}
	})
}
