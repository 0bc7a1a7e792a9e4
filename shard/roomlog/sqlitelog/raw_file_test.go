package sqlitelog

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"testing"

	"positivity-exchange/shard/roomlog"
)

func FuzzReadRawFile(f *testing.F) {
	l, err := Open(f.TempDir(), Options{})
	if err != nil {
		f.Fatal(err)
	}
	own, err := l.Acquire(f.Context(), 3, roomlog.Owner{}, roomlog.Owner{Name: "s1", Boot: "1"})
	records := []roomlog.Record{{Room: "go"}, {Room: "go", Seq: 1, Kind: roomlog.KindMessage, Content: strings.Repeat("long ", 2000)}}
	if err := errors.Join(err, l.Append(f.Context(), 3, own.Epoch, records), l.Close()); err != nil {
		f.Fatal(err)
	}
	intact, err := os.ReadFile(l.PathOf(3))
	if err != nil {
		f.Fatal(err)
	}
	if rows := readRawFile(intact).rows; len(rows) != 2 || rows[1].content != records[1].Content {
		f.Fatalf("the intact file has the rows %+v", rows)
	}
	f.Add(uint(4*pageSize), []byte{tableLeaf, 0, 0, 0xff, 0xff})
	f.Add(uint(32), []byte{0, 0, 0, 6})
	f.Fuzz(func(t *testing.T, at uint, damage []byte) {
		file := bytes.Clone(intact)
		copy(file[at%uint(len(file)):], damage)
		for _, found := range readRawFile(file).rows {
			if r, ok := found.record("go"); ok && found.kind&contentSumBits != 0 && r.Seq == 1 && r.Content != records[1].Content {
				t.Errorf("an altered row is intact: %+v", r)
			}
		}
	})
}
