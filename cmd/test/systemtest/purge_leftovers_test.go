package systemtest

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// traceStore is a running cluster and the flags that select its storage.
type traceStore struct {
	t       *testing.T
	members []*process // a shard and a router
	storage []string
	dir     string // directory of the storage's files
	open    func() (roomlog.Log, error)
}

// startTraceStore starts a cluster on SQLite or NATS, restored from an export unless that is "".
func startTraceStore(t *testing.T, onNATS bool, export string) *traceStore {
	t.Helper()
	s := &traceStore{t: t, dir: t.TempDir()}
	s.storage = []string{"--data", s.dir}
	s.open = func() (roomlog.Log, error) { return sqlitelog.Open(s.dir, sqlitelog.Options{}) }
	if onNATS {
		server := natstest.Start(t, natstest.Config{})
		s.storage, s.dir = append(s.storage, "--store", server.URL()), server.Config.Dir
		s.open = func() (roomlog.Log, error) {
			return jetstreamlog.Open(jetstreamlog.Options{
				Sync: roomlog.SyncNormal,
				URL:  server.URL(), Cluster: "px", Partitions: membership.Partitions,
				TimeoutFactor: natstest.TimeoutFactor,
			})
		}
	}
	if export != "" {
		s.run(append(append([]string{"import"}, s.storage...), export)...)
	}
	s.members = []*process{
		start(t, append([]string{"shard", "--name", "s1", "--gossip", "127.0.0.1:0"}, s.storage...)...),
		start(t, append([]string{"router", "--listen", "127.0.0.1:0", "--http", "", "--gossip", "127.0.0.1:0"}, s.storage...)...),
	}
	return s
}

func (s *traceStore) router() string { return s.members[1].addr("client") }

func (s *traceStore) run(args ...string) string {
	s.t.Helper()
	out, errs, code := px(args...)
	if code != 0 {
		s.t.Fatalf("px %s: %d, %s", args, code, errs)
	}
	return out
}

func (s *traceStore) manage(args ...string) string {
	s.t.Helper()
	return s.run(slices.Concat(args, []string{"--router", s.router()}, s.storage)...)
}

func (s *traceStore) export(to string) string {
	s.t.Helper()
	return s.run(append(append([]string{"export"}, s.storage...), to)...)
}

// leaveTraces has ada write what deleting her messages does not remove: topics, reactions and a report.
func leaveTraces(t *testing.T, router string) {
	t.Helper()
	ctx := testContext(t)
	ada, bob, mia := connectWithKey(t, "ada", newKey(t), router), connectWithKey(t, "bob", newKey(t), router), connectWithKey(t, "mia", newKey(t), router)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	say := func(s *client.Session, room, text string) uint64 {
		t.Helper()
		m, err := s.Send(ctx, room, text)
		must(err)
		return m.Seq
	}
	for _, s := range []*client.Session{ada, bob, mia} {
		drainEvents(s)
	}
	must(ada.Create(ctx, "baking", adaPrefix+" first"))
	must(ada.Create(ctx, "renamed", adaPrefix+" replaced"))
	must(bob.Create(ctx, "expiring", "bob's first"))
	must(bob.Create(ctx, "garden", "bob's garden"))
	for room, by := range map[string]*client.Session{"renamed": bob, "expiring": ada, "garden": ada} {
		must(ada.Join(ctx, room, nil))
		must(bob.Join(ctx, room, nil))
		_, err := by.PostTopic(room, map[*client.Session]string{ada: adaPrefix + " topic of " + room, bob: "bob's topic"}[by])
		must(err)
		say(by, room, "after the topic")
	}
	question := say(bob, "garden", "who comes along?")
	must(ada.SetFact(ctx, "garden", comms.Reaction{Seq: question, Emoji: "🌈"}.Fact()))
	must(mia.SetFact(ctx, "garden", comms.Reaction{Seq: question, Emoji: "👍"}.Fact()))
	other := say(bob, "garden", "and tomorrow?")
	must(ada.SetFact(ctx, "garden", comms.Reaction{Seq: other, Emoji: "🦄"}.Fact()))
	must(ada.SetFact(ctx, "garden", comms.Reaction{Seq: other, Emoji: "🦄", Back: true}.Fact()))
	for _, seq := range []uint64{say(ada, "garden", adaPrefix+" reported\n"+adaPrefix+" second line"), question} {
		_, err := mia.Report(ctx, "garden", seq, "rude")
		must(err)
	}
	must(bob.SetFact(ctx, "expiring", comms.Fact{Key: comms.FactKeeps, Value: "1000"}))
	last := say(bob, "expiring", "last")
	await(t, "retention", func() bool {
		page, err := bob.History(ctx, comms.History{Room: "expiring", From: 1, Limit: 1})
		return err == nil && page.First >= last
	})
	facts, err := bob.Facts(ctx, "expiring")
	if slices.ContainsFunc(facts, func(f comms.Fact) bool { return f.Key == roomlog.FactTopicAuthor }) || err != nil {
		t.Errorf("clients get the facts %v, %v", facts, err)
	}
}

// TestLongPurgeRemovesTopicsReactionsAndReports covers both commands that delete a user's content, on both kinds of
// storage, with and without a restore.
func TestLongPurgeRemovesTopicsReactionsAndReports(t *testing.T) {
	testlevel.Long(t)
	for name, c := range map[string]struct {
		onNATS, restores bool
		command          []string
	}{
		"delete on NATS":                 {onNATS: true, command: []string{"user", "delete"}},
		"delete after a restore to NATS": {onNATS: true, restores: true, command: []string{"user", "delete"}},
		"raid after a restore to SQLite": {restores: true, command: []string{"purge"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startTraceStore(t, c.onNATS && !c.restores, "")
			leaveTraces(t, s.router())
			if c.restores {
				export := filepath.Join(t.TempDir(), "rooms.jsonl")
				s.export(export)
				s = startTraceStore(t, c.onNATS, export)
			}
			hers := s.manage("user", "export", "ada")
			for text, want := range map[string]bool{adaPrefix + " first": true, adaPrefix + " replaced": true, adaPrefix + " topic of expiring": true, "bob's first": false, "bob's garden": false, "bob's topic": false} {
				if strings.Contains(hers, text) != want {
					t.Errorf("ada's export has %q: %v, want %v\n%s", text, !want, want, hers)
				}
			}

			s.manage(append(c.command, "ada")...)
			left := s.export("-")
			for text, want := range map[string]bool{
				adaPrefix: false, "🌈": false, "🦄": false, "👍": true, "bob: who comes along?": true,
				`"description":"bob's first"`: true, `"description":"bob's garden"`: true, `"description":"bob's topic"`: true,
				"closed the room": c.command[0] == "purge", // #baking, which only she has used
			} {
				if strings.Contains(left, text) != want {
					t.Errorf("the rooms have %q: %v, want %v\n%s", text, !want, want, left)
				}
			}
			eraseFiles(t, s.members, s.open)
			// Records removed by retention stay in the NATS files until their space is reused.
			if found, _ := exec.Command("grep", "-raoE", adaPrefix+" (first|replaced|reported|second|topic of garden)|🌈|🦄", s.dir).Output(); len(found) > 0 {
				t.Errorf("the files still have:\n%s", found)
			}
		})
	}
}
