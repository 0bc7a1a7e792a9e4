package readcache

import (
	"bytes"
	"errors"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newRoom(t *testing.T) (*Cache, *Room) {
	file, err := os.Create(filepath.Join(t.TempDir(), "cache"))
	must(t, err)
	t.Cleanup(func() { file.Close() })
	cache := New(file)
	return cache, cache.Add(0, "go")
}

func TestReplacedTextIsOverwritten(t *testing.T) {
	secret := Item{StreamSeq: 1, Data: []byte("the password")}
	packed := func(seq uint64) func(*Room) Ref { return func(r *Room) Ref { return r.SetPacked(seq, secret) } }
	for name, tc := range map[string]struct {
		store   func(*Room) Ref
		replace func(*Room)
	}{
		"edit":               {packed(70), func(r *Room) { r.SetSingle(70, Item{}) }},
		"second edit":        {func(r *Room) Ref { return r.SetSingle(70, secret) }, func(r *Room) { r.SetSingle(70, Item{}) }},
		"cleared pack":       {packed(70), func(r *Room) { r.SetPacked(70, Item{}) }},
		"truncation":         {packed(70), func(r *Room) { r.Truncate(71) }},
		"truncated creation": {packed(0), func(r *Room) { r.Truncate(2) }},
		"closed room":        {packed(0), (*Room).DropCreation},
		"topic":              {func(r *Room) Ref { return r.SetPart(Topic, secret) }, func(r *Room) { r.SetPart(Topic, Item{}) }},
	} {
		cache, room := newRoom(t)
		ref := tc.store(room)
		must(t, cache.Flush())
		before, err := os.ReadFile(cache.items.file.Name())
		must(t, err)
		if !bytes.Contains(before, secret.Data) || !cache.HasAny([]Ref{ref}) {
			t.Errorf("%s: the file has no item: %q", name, before)
		}
		tc.replace(room)
		must(t, cache.Flush())
		after, err := os.ReadFile(cache.items.file.Name())
		must(t, err)
		if bytes.Contains(after, secret.Data) || cache.HasAny([]Ref{ref}) {
			t.Errorf("%s: the file keeps the text", name)
		}
	}
}

func TestEveryDamagedByteIsNoticed(t *testing.T) {
	cache, room := newRoom(t)
	room.SetPacked(1, Item{StreamSeq: 3, Epoch: 4, Data: []byte("hello")})
	must(t, cache.Flush())
	intact, err := os.ReadFile(cache.items.file.Name())
	must(t, err)
	for i := crc32.Size; i < len(intact); i++ { // Resume checks the salt.
		damaged := slices.Clone(intact)
		damaged[i] ^= 1
		must(t, os.WriteFile(cache.items.file.Name(), damaged, 0o600))
		if item, err := room.Record(1); err == nil || errors.Is(err, ErrMissing) {
			t.Errorf("with byte %d damaged, the record is %+v, %v", i, item, err)
		}
	}
}

func TestVersionsLeadBackToThePack(t *testing.T) {
	cache, room := newRoom(t)
	room.SetPacked(1, Item{StreamSeq: 3})
	room.SetSingle(1, Item{StreamSeq: 8})
	room.SetSingle(1, Item{StreamSeq: 9})
	room.SetPacked(1, Item{StreamSeq: 10}) // does not replace a single record
	must(t, cache.Flush())
	if got, want := room.RecordVersions(1, 5), []uint64{9, 8, 3}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestResumeRejectsDamagedSnapshotsAndOtherFiles(t *testing.T) {
	cache, room := newRoom(t)
	other, otherRoom := newRoom(t)
	room.SetPacked(1, Item{Data: []byte("hello")})
	otherRoom.SetPacked(1, Item{Data: []byte("other")})
	must(t, errors.Join(cache.Flush(), other.Flush()))
	intact, err := Snapshot(cache, 7)
	must(t, err)
	reject := func(what string, file *os.File, encoded []byte) {
		if _, _, err := Resume[int](file, encoded); err == nil {
			t.Errorf("Resume accepts %s", what)
		}
	}
	for i := range intact {
		damaged := slices.Clone(intact)
		damaged[i] ^= 1
		reject("a damaged snapshot", cache.items.file, damaged)
		reject("a shortened snapshot", cache.items.file, intact[:i])
	}
	reject("another file", other.items.file, intact)
	must(t, cache.items.file.Truncate(cache.items.size-1))
	reject("a shortened file", cache.items.file, intact)
}

func TestResumeCutsOffNewerItems(t *testing.T) {
	cache, room := newRoom(t)
	must(t, cache.Flush())
	encoded, err := Snapshot(cache, 7)
	must(t, err)
	room.SetPacked(1, Item{Data: []byte("deleted while the machine was down")})
	must(t, cache.Flush())
	resumed, at, err := Resume[int](cache.items.file, encoded)
	must(t, err)
	resumed.Find(0, "go").SetSingle(1, Item{})
	must(t, resumed.Flush())
	if data, err := os.ReadFile(cache.items.file.Name()); err != nil || at != 7 || bytes.Contains(data, []byte("down")) {
		t.Errorf("resumed at %d with the file %q, %v", at, data, err)
	}
}
