package transfer

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/roomlog"
)

// logWith returns new storage whose only room has one record.
func logWith(t *testing.T, epoch uint64, r roomlog.Record) roomlog.Log {
	log, partition := openSQLite(t, t.TempDir()), partitionOf(r.Room)
	r.Seq, r.ID = 1, "first"
	_, err := log.Acquire(t.Context(), partition, roomlog.Owner{}, roomlog.Owner{Epoch: epoch, Name: "s1", Boot: "b1"})
	records := []roomlog.Record{{Room: r.Room, Kind: roomlog.KindCreated}, r}
	if err := errors.Join(err, log.Append(t.Context(), partition, epoch, records)); err != nil {
		t.Fatal(err)
	}
	return log
}

func contentsOf(t *testing.T, log roomlog.Log) (Contents, *bytes.Buffer) {
	var export bytes.Buffer
	_, exportErr := Export(t.Context(), log, &export, options)
	path := filepath.Join(t.TempDir(), "rooms.jsonl")
	writeErr := os.WriteFile(path, export.Bytes(), 0o600)
	contents, err := ReadContents(path, partitions)
	if err := errors.Join(exportErr, writeErr, err); err != nil {
		t.Fatal(err)
	}
	return contents, &export
}

func TestOnlyARestoredClusterIsRelated(t *testing.T) {
	const now = 1764021300000
	cluster := func(epoch uint64, time int64) roomlog.Log {
		return logWith(t, epoch, roomlog.Record{Room: "go", Kind: roomlog.KindMessage, User: "ada", Time: time, Content: "hi"})
	}
	for name, c := range map[string]struct{ source, unrelated roomlog.Log }{
		"two imports of the same chat":  {cluster(now, now), cluster(now+1, now)},
		"epochs from the first release": {cluster(1, now), cluster(1, now+1)},
	} {
		source, export := contentsOf(t, c.source)
		restored := openSQLite(t, t.TempDir())
		if _, err := Import(t.Context(), restored, export, options); err != nil {
			t.Fatal(err)
		}
		for log, want := range map[roomlog.Log]bool{c.source: true, restored: true, c.unrelated: false} {
			if other, _ := contentsOf(t, log); source.IsRelated(other) != want {
				t.Errorf("%s: IsRelated = %t, want %t", name, !want, want)
			}
			if got, err := source.IsRelatedToLog(t.Context(), log, partitions); got != want || err != nil {
				t.Errorf("%s: IsRelatedToLog = %t, %v; want %t", name, got, err, want)
			}
		}
	}
}

func TestAnAccountMakesAServerUsed(t *testing.T) {
	for fact, want := range map[comms.Fact]bool{accounts.SetupMarker(): false, {Key: "ada", Value: "key"}: true} {
		record := roomlog.Record{Room: accounts.Room, Kind: roomlog.KindName, Content: roomlog.NameContent(fact, comms.Act{})}
		if got, _ := contentsOf(t, logWith(t, 1, record)); got.IsUsed != want || got.Origin != "first" {
			t.Errorf("%s: got %+v, want IsUsed = %t and the record's ID", fact.Key, got, want)
		}
	}
}
