package transfer

import (
	"bytes"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
	"positivity-exchange/shard/roomlog/memlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

const damagedRoom = "go"

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// fillOneRoom appends n records one by one. Record 1 makes ada the owner, 4 and 6 set the topic, and 7 bans eve.
func fillOneRoom(t *testing.T, log roomlog.Log, n uint64) {
	t.Helper()
	p := partitionOf(damagedRoom)
	_, err := log.Acquire(t.Context(), p, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "b1"})
	check(t, err)
	for seq := range n + 1 {
		r := roomlog.Record{Room: damagedRoom, Seq: seq, Kind: roomlog.KindMessage, User: "ada", ID: fmt.Sprint(seq), Time: int64(1000 + seq)}
		r.Content = fmt.Sprintf("text %04d %0100d", seq, 0)
		switch seq {
		case 0:
			r.Kind = roomlog.KindCreated
		case 1:
			r.Kind, r.Content = roomlog.KindSet, roomlog.SetContent("sets", comms.Fact{Key: "role.ada", Value: "owner"})
		case 4, 6:
			r.Kind = roomlog.KindTopic
		case 7:
			r.Kind, r.Content = roomlog.KindSet, roomlog.SetContent("sets", comms.Fact{Key: "role.eve", Value: "banned"})
		}
		check(t, log.Append(t.Context(), p, 1, []roomlog.Record{r}))
	}
}

// restoreDamaged exports a damaged log and imports the result. It returns the losses that the export names, the
// sequences that were replaced, and the restored room.
func restoreDamaged(t *testing.T, log roomlog.Log) (losses []string, replaced []uint64, info roomlog.RoomInfo) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "rooms.jsonl")
	_, err := ExportFile(t.Context(), log, path, options)
	incomplete, ok := errors.AsType[*IncompleteError](err)
	if !ok {
		t.Fatalf("the export returned %v, want an IncompleteError", err)
	}
	restored := memlog.NewStore().Open()
	importFile(t, path, restored)
	for r, err := range roomlog.EachRecord(t.Context(), restored, partitionOf(damagedRoom), damagedRoom, 1) {
		check(t, err)
		if r.Content == roomlog.LostText {
			replaced = append(replaced, r.Seq)
		}
	}
	_, info, err = restored.Head(t.Context(), partitionOf(damagedRoom), damagedRoom)
	check(t, err)

	// A resumed export must not forget the losses of the first attempt.
	check(t, os.Rename(path, path+".part"))
	if _, again := ExportFile(t.Context(), log, path, options); again == nil || again.Error() != incomplete.Error() {
		t.Errorf("the resumed export returned %v, want %v", again, incomplete)
	}
	return incomplete.Losses, replaced, info
}

func partitionFile(dir string) string {
	return filepath.Join(dir, "partitions", fmt.Sprintf("%03d.db", partitionOf(damagedRoom)))
}

// jetStreamOf returns the stream that holds damagedRoom.
func jetStreamOf(t *testing.T, url, cluster string) jetstream.Stream {
	t.Helper()
	nc, err := nats.Connect(url)
	check(t, err)
	t.Cleanup(nc.Close)
	js, err := jetstream.New(nc)
	check(t, err)
	stream, err := js.Stream(t.Context(), fmt.Sprintf("%s-records-%d", cluster, partitionOf(damagedRoom)%8))
	check(t, err)
	return stream
}

// deleteMessages deletes the messages of a stream for which lose returns true.
func deleteMessages(t *testing.T, stream jetstream.Stream, lose func(*jetstream.RawStreamMsg) bool) {
	t.Helper()
	for seq := range stream.CachedInfo().State.LastSeq {
		m, err := stream.GetMsg(t.Context(), seq+1)
		if errors.Is(err, jetstream.ErrMsgNotFound) {
			continue
		}
		check(t, err)
		if lose(m) {
			check(t, stream.DeleteMsg(t.Context(), seq+1))
		}
	}
}

func TestGapsAreFaultsAndAreNamedByExports(t *testing.T) {
	t.Parallel()
	url := natstest.Start(t, natstest.Config{}).URL()
	backends := map[string]func(t *testing.T, name string, lost []uint64) roomlog.Log{
		"SQLite": func(t *testing.T, _ string, lost []uint64) roomlog.Log {
			dir := t.TempDir()
			log := openSQLite(t, dir)
			fillOneRoom(t, log, 200)
			db, err := sql.Open("sqlite", partitionFile(dir))
			check(t, err)
			defer db.Close()
			for _, seq := range lost {
				_, err := db.Exec("DELETE FROM records WHERE key & 0xFFFFFFFFFF = ?", seq)
				check(t, err)
			}
			return log
		},
		"JetStream": func(t *testing.T, name string, lost []uint64) roomlog.Log {
			log := openJetStream(t, url, name)
			fillOneRoom(t, log, 200)
			deleteMessages(t, jetStreamOf(t, url, name), func(m *jetstream.RawStreamMsg) bool {
				return slices.ContainsFunc(lost, func(seq uint64) bool { return m.Header.Get("Px-Seq") == fmt.Sprint(seq) })
			})
			return log
		},
	}
	for name, c := range map[string]struct {
		lost   []uint64
		losses []string
	}{
		"one":      {[]uint64{20}, []string{"room go lacks record 20"}},
		"settings": {[]uint64{6, 7}, []string{"room go lacks records 6 to 7"}},
		"pages":    {[]uint64{128, 129, 131, 199}, []string{"room go lacks records 128 to 129", "room go lacks record 131", "room go lacks record 199"}},
	} {
		for backend, open := range backends {
			t.Run(backend+"/"+name, func(t *testing.T) {
				ctx, p, log := roomlog.Strictly(t.Context()), partitionOf(damagedRoom), open(t, name, c.lost)
				for how, read := range map[string]func() ([]roomlog.Record, error){
					"across":        func() ([]roomlog.Record, error) { return log.Read(ctx, p, damagedRoom, 1, 1000, 1<<20) },
					"from":          func() ([]roomlog.Record, error) { return log.Read(ctx, p, damagedRoom, c.lost[0], 1, 1) },
					"back across":   func() ([]roomlog.Record, error) { return log.ReadBack(ctx, p, damagedRoom, 201, 1000, 1<<20) },
					"back from end": func() ([]roomlog.Record, error) { return log.ReadBack(ctx, p, damagedRoom, c.lost[0]+1, 1, 1) },
				} {
					if page, err := read(); !errors.Is(err, roomlog.ErrDamaged) {
						t.Errorf("reading %s the gap returned %d records and %v, want ErrDamaged", how, len(page), err)
					}
				}
				if damage := log.(roomlog.Inspector).Inspect(ctx).Damage; len(damage) != 1 || !strings.Contains(damage[0].What, "room go lacks") {
					t.Errorf("faults = %+v, want one that names the gap", damage)
				}
				losses, replaced, info := restoreDamaged(t, log)
				if !slices.Equal(losses, c.losses) || !slices.Equal(replaced, c.lost) {
					t.Errorf("the export names %q and replaces %v, want %q and %v", losses, replaced, c.losses, c.lost)
				}
				if want := map[string]string{"role.ada": "owner", "role.eve": "banned"}; !maps.Equal(info.Facts, want) || !strings.HasPrefix(info.Description, "text 0006") {
					t.Errorf("the restored room is %+v, want the topic of record 6 and the settings %v", info, want)
				}
			})
		}
	}
}

func TestExportFindsARoomWhoseStreamHasLostItsBeginning(t *testing.T) {
	t.Parallel()
	url := natstest.Start(t, natstest.Config{}).URL()
	fillOneRoom(t, openJetStream(t, url, "px"), 20)
	isLost := true // the owner record, all topics and settings, and records 0 to 9
	deleteMessages(t, jetStreamOf(t, url, "px"), func(m *jetstream.RawStreamMsg) bool {
		isLost = isLost && m.Header.Get("Px-Seq") != "10"
		return isLost
	})
	if losses, replaced, _ := restoreDamaged(t, openJetStream(t, url, "px")); !slices.Equal(losses, []string{"room go lacks records 1 to 9"}) || len(replaced) != 9 {
		t.Errorf("the export names %q and replaces %v, want records 1 to 9", losses, replaced)
	}
}

func TestZeroedSectorsOfSQLiteFilesAreFoundAndSalvaged(t *testing.T) {
	t.Parallel()
	const records, sector = 300, 512
	intact := t.TempDir()
	log, err := sqlitelog.Open(intact, sqlitelog.Options{})
	check(t, err)
	fillOneRoom(t, log, records)
	check(t, log.Close())
	file, err := os.ReadFile(partitionFile(intact))
	check(t, err)
	rowOf := func(seq int) int { return bytes.LastIndex(file, fmt.Appendf(nil, "text %04d", seq)) }
	offsets := []int{rowOf(records), rowOf(records) / 4096 * 4096, rowOf(150) / 4096 * 4096}
	rng := rand.New(rand.NewPCG(5, 9))
	for range testlevel.Size(t, 0, 8) {
		offsets = append(offsets, rowOf(50+rng.IntN(records-50)))
	}
	for _, offset := range offsets {
		t.Run(fmt.Sprint(offset), func(t *testing.T) {
			dir := t.TempDir()
			log := openSQLite(t, dir)
			damaged := slices.Clone(file)
			clear(damaged[offset/sector*sector:][:sector])
			check(t, os.WriteFile(partitionFile(dir), damaged, 0o600))
			for checks := 0; len(log.(roomlog.Inspector).Inspect(t.Context()).Damage) == 0; checks++ {
				if checks == 1000 {
					t.Fatal("the health check does not find the damage")
				}
			}
			if losses, replaced, _ := restoreDamaged(t, log); len(replaced) > 4096/100 {
				t.Errorf("the export replaces %d records (%q), more than a page holds", len(replaced), losses)
			}
		})
	}
}
