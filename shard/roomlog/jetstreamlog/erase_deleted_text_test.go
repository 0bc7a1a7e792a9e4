package jetstreamlog

import (
	"testing"
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
	"positivity-exchange/shard/roomlog/roomlogtest"
)

// TestErasedTextIsInNoFile scans the servers' files. Clustered servers keep the text in their replication logs until
// the next snapshot, about 4 minutes later.
func TestErasedTextIsInNoFile(t *testing.T) {
	testErasedTextIsInNoFile(t, 1, 0)
}

func TestSoakErasedTextIsInNoFileOfThreeServers(t *testing.T) {
	testlevel.Soak(t)
	testErasedTextIsInNoFile(t, 3, 10*time.Minute)
}

func testErasedTextIsInNoFile(t *testing.T, count int, within time.Duration) {
	t.Parallel()
	servers := natstest.StartCluster(t, count)
	var dirs []string
	for _, s := range servers {
		dirs = append(dirs, s.Config.Dir)
	}
	l := mustOpen(t, Options{URL: natstest.URLs(servers), Cluster: "px", Partitions: membership.Partitions})
	stays, goes := roomlogtest.WriteAndDelete(t, l, 7)
	roomlogtest.Erase(t, l, 7, 1)
	for deadline := time.Now().Add(within); ; time.Sleep(5 * time.Second) {
		n, example := roomlogtest.FindInFiles(t, goes, dirs...)
		if n == 0 {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("%d of %d deleted texts are still there: %s", n, len(goes), example)
		}
	}
	if n, _ := roomlogtest.FindInFiles(t, stays, dirs...); n != len(stays) {
		t.Errorf("only %d of %d undeleted texts remain", n, len(stays))
	}
}

// deleteFirst stores a message in room "go" of partition 0, and its deletion.
func deleteFirst(t *testing.T, l retryLog) {
	t.Helper()
	posted := record("go", 1)
	for _, records := range [][]roomlog.Record{{posted}, {record("go", 2), posted.WithText("")}} {
		if err := l.Append(t.Context(), 0, 1, records); err != nil {
			t.Fatal(err)
		}
	}
}

// A write that timed out may be stored after Erase has begun.
func TestEraseContinuesAfterLateWrite(t *testing.T) {
	url := natstest.Start(t, natstest.Config{}).URL()
	l := openOwned(t, url)
	deleteFirst(t, l)
	late := mustOpen(t, Options{URL: url, Cluster: l.cluster, Partitions: 2}) // writes without l's knowledge
	if err := late.Append(t.Context(), 0, 1, []roomlog.Record{record("go", 3)}); err != nil {
		t.Fatal(err)
	}
	if err := l.Erase(t.Context(), 0, 1); err != nil {
		t.Error(err)
	}
	if has, err := l.HasUnerased(t.Context(), 0); has || err != nil {
		t.Errorf("HasUnerased = %t, %v; want false", has, err)
	}
}

// Streams created by the first release deny message deletion, so old text can only be hidden from readers.
func TestDenyDeleteStreamsHideDeletedText(t *testing.T) {
	t.Parallel()
	server := natstest.Start(t, natstest.Config{})
	options := Options{URL: server.URL(), Cluster: "px", Partitions: membership.Partitions}
	l := mustOpen(t, options)
	for k := range recordStreams {
		s, err := l.js.Stream(t.Context(), recordStream("px", k))
		if err != nil {
			t.Fatal(err)
		}
		config := s.CachedInfo().Config
		config.DenyDelete = true
		if _, err := l.js.UpdateStream(t.Context(), config); err != nil {
			t.Fatal(err)
		}
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	l = mustOpen(t, options)
	_, goes := roomlogtest.WriteAndDelete(t, l, 7)
	if err := l.Erase(t.Context(), 7, 1); err != nil {
		t.Fatal(err)
	}
	for _, room := range []string{"go", "tea", "shut"} {
		records, err := l.Read(t.Context(), 7, room, 1, 1<<20, 1<<30)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range records {
			for _, text := range goes {
				if r.Words() == string(text) {
					t.Fatalf("%s is still read", text)
				}
			}
		}
	}
}
