package transfer

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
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
			if json.Unmarshal(line, &r) == nil && r.In != "" && !r.record().IsStandIn() {
				got = append(got, *r.record())
			}
		}
		for _, r := range got {
			if r.IsDamaged() && r.Content == roomlog.LostText {
				continue
			}
			if r.Seq > messages || r != stored[r.Seq] {
				t.Fatalf("%s: got %+v", flip, r)
			}
		}
	}
}

// TestFlippedKeyAtEitherEndOfARoomIsReported flips bits in the keys of a room's oldest and newest messages. The loss
// of those leaves no gap.
func TestFlippedKeyAtEitherEndOfARoomIsReported(t *testing.T) {
	t.Parallel()
	const messages, keyBytes = 5, 6
	dir, p, ctx := t.TempDir(), partitionOf(damagedRoom), t.Context()
	log, err := sqlitelog.Open(dir, sqlitelog.Options{})
	check(t, err)
	own, err := log.Acquire(ctx, p, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "1"})
	check(t, err)
	for _, room := range []string{"truncated", damagedRoom} { // Their IDs are 1 and 2.
		stored := []roomlog.Record{{Room: room, Kind: roomlog.KindCreated}}
		for seq := uint64(1); seq <= messages; seq++ {
			stored = append(stored, roomlog.Record{Room: room, Seq: seq, Kind: roomlog.KindMessage, User: "ada", Content: "hi"})
		}
		check(t, log.Append(ctx, p, own.Epoch, stored))
	}
	check(t, log.Append(ctx, p, own.Epoch, []roomlog.Record{{Room: "empty", Kind: roomlog.KindCreated}}))
	check(t, log.Cut(ctx, p, own.Epoch, "truncated", 3))
	check(t, log.Close())
	intact, err := os.ReadFile(partitionFile(dir))
	check(t, err)

	examine := func(file []byte) (isFault bool, exportErr error) {
		check(t, os.WriteFile(partitionFile(dir), file, 0o600))
		log, err := sqlitelog.Open(dir, sqlitelog.Options{})
		check(t, err)
		defer log.Close()
		for range 50 { // Each health check continues the daily check for a moment.
			if isFault = len(log.Inspect(ctx).Damage) > 0; isFault {
				break
			}
		}
		_, exportErr = Export(ctx, log, io.Discard, Options{Partitions: partitions})
		return isFault, exportErr
	}
	if isFault, err := examine(intact); isFault || err != nil {
		t.Fatalf("the intact file: fault %v, export %v", isFault, err)
	}
	flips := testlevel.Size(t, 4, 8*keyBytes)
	for _, key := range []uint64{1<<40 | 3, 1<<40 | messages, 2<<40 | 1, 2<<40 | messages} {
		// SQLite stores the key as a varint whose most significant group comes first.
		encoded := binary.AppendUvarint(nil, key)
		slices.Reverse(encoded)
		encoded[0] |= 0x80
		encoded[keyBytes-1] &^= 0x80
		if n := bytes.Count(intact, encoded); n != 1 {
			t.Fatalf("the file has key %#x %d times", key, n)
		}
		for i := range flips {
			bit := (5 + 13*i) % (8 * keyBytes) // The first few are in different bytes.
			damaged := bytes.Clone(intact)
			damaged[bytes.Index(intact, encoded)+bit/8] ^= 1 << (bit % 8)
			isFault, err := examine(damaged)
			if _, isIncomplete := errors.AsType[*IncompleteError](err); !isFault || !isIncomplete {
				t.Errorf("bit %d of key %#x: fault %v, export %v", bit, key, isFault, err)
			}
		}
	}
}
