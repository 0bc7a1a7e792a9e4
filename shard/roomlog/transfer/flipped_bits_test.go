package transfer

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// TestFlippedBitsAreNeitherReadNorExported flips one bit at a time in the stored form of a message: its text, its other
// columns, or SQLite's header of the row.
func TestFlippedBitsAreNeitherReadNorExported(t *testing.T) {
	t.Parallel()
	const messages, beforeText = 20, 36 // beforeText is about the size of the rest of a row
	dir, p, ctx := t.TempDir(), partitionOf(damagedRoom), t.Context()
	log, err := sqlitelog.Open(dir, sqlitelog.Options{})
	check(t, err)
	defer log.Close()
	own, err := log.Acquire(ctx, p, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "1"})
	check(t, err)
	stored := []roomlog.Record{{Room: damagedRoom, Kind: roomlog.KindCreated}}
	for seq := uint64(1); seq <= messages; seq++ {
		stored = append(stored, roomlog.Record{
			Room: damagedRoom, Seq: seq, Epoch: own.Epoch, Kind: roomlog.KindMessage, Own: seq%2 == 0, User: "ada",
			ID: fmt.Sprint("id", seq), Time: 1e12 + int64(seq), Content: fmt.Sprintf("invoice %d: 1000 EUR%s", seq, strings.Repeat("!", int(seq))),
		})
	}
	check(t, log.Append(ctx, p, own.Epoch, stored))
	log.CloseIdle(p)
	intact, err := os.ReadFile(partitionFile(dir))
	check(t, err)

	random := rand.New(rand.NewPCG(1, 2))
	for range testlevel.Size(t, 100, 600) {
		target := stored[1+random.IntN(messages)]
		offset, bit := random.IntN(beforeText+len(target.Content))-beforeText, random.IntN(8)
		damaged := bytes.Clone(intact)
		damaged[bytes.LastIndex(intact, []byte(target.Content))+offset] ^= 1 << bit
		log.CloseIdle(p)
		check(t, os.WriteFile(partitionFile(dir), damaged, 0o600))
		flip := fmt.Sprintf("bit %d at offset %d of message %d", bit, offset, target.Seq)

		if head, _, err := log.Head(ctx, p, damagedRoom); err == nil && (head.Seq > messages || head.Epoch != own.Epoch) {
			t.Fatalf("%s: the room's position is %+v", flip, head)
		}
		got, _ := log.Read(ctx, p, damagedRoom, 1, messages, 1<<20)
		for from := range uint64(messages) {
			forward, _ := log.Read(ctx, p, damagedRoom, from+1, 1, 1<<20)
			got = append(got, forward...)
		}
		backward, _ := log.ReadBack(ctx, p, damagedRoom, target.Seq+1, 3, 1<<20)
		got = append(got, backward...)
		var export bytes.Buffer
		_, err := Export(ctx, log, &export, Options{Partitions: partitions})
		if _, isIncomplete := errors.AsType[*IncompleteError](err); offset >= 0 && !isIncomplete {
			t.Errorf("%s: the export returned %v", flip, err)
		}
		for line := range bytes.Lines(export.Bytes()) {
			var r recordLine
			if json.Unmarshal(line, &r) == nil && r.In != "" && !isStandIn(r.record()) {
				got = append(got, *r.record())
			}
		}
		for _, r := range got {
			if r.Seq > messages || r != stored[r.Seq] {
				t.Fatalf("%s: got %+v", flip, r)
			}
		}
	}
}
