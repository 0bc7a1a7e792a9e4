package filestoretest

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/resources/testkit/testwait"
)

// Run tests an empty store.
func Run(t *testing.T, s filestore.Store) {
	ctx, content := t.Context(), make([]byte, 700<<10)
	for i, random := 0, rand.New(rand.NewPCG(1, 2)); i < len(content); i++ {
		content[i] = byte(random.Uint32())
	}
	size := int64(len(content))
	key, other := filestore.KeyOf("ada+bob", "ada", "1", "x"), filestore.KeyOf("go", "ada", "1", "x")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	wantList := func(room string, want ...filestore.Key) {
		t.Helper()
		got, err := s.List(ctx, room)
		if must(err); !slices.Equal(got, want) {
			t.Fatalf("List(%q) = %v, want %v", room, got, want)
		}
	}
	wantMissing := func(when string) {
		t.Helper()
		if _, err := s.Open(ctx, key); !errors.Is(err, filestore.ErrNotFound) {
			t.Fatalf("Open %s: %v, want ErrNotFound", when, err)
		}
	}

	wantList("")
	wantMissing("in an empty store")
	must(s.Delete(ctx, key))
	if u, err := s.Usage(ctx); err != nil || u.Bytes != 0 {
		t.Fatalf("Usage of an empty store = %v, %v", u, err)
	}

	if err := s.Put(ctx, key, size, bytes.NewReader(content[:size/2])); err == nil {
		t.Fatal("Put accepted half of the content")
	}
	_, isFolder := s.(filestore.Folder)
	wantMissing("after an interrupted Put")
	if isFolder {
		wantList("")
	} else {
		wantList("", key)
	}
	if info, err := s.Stat(ctx, key); (err != nil) != isFolder || info.Complete {
		t.Fatalf("Stat after an interrupted Put = %+v, %v", info, err)
	}

	var retries sync.WaitGroup
	for range 4 {
		retries.Go(func() {
			if err := s.Put(ctx, key, size, bytes.NewReader(content)); err != nil {
				t.Error(err)
			}
		})
	}
	retries.Wait()
	first, err := s.Stat(ctx, key)
	must(err)
	must(s.Put(ctx, other, 1, bytes.NewReader(content[:1])))
	if isFolder {
		testwait.Until(t, "the next second has begun", func() bool { return time.Since(first.Uploaded) > 1100*time.Millisecond })
		must(s.Put(ctx, key, size, bytes.NewReader(content)))
	} else {
		must(s.Put(ctx, key, size, iotest.ErrReader(errors.New("a complete file must not be read again"))))
	}
	if info, err := s.Stat(ctx, key); err != nil || !info.Complete || info.Size != size || !info.Uploaded.After(first.Uploaded) {
		t.Fatalf("Stat after a repeated Put = %+v, %v; before it: %+v", info, err, first)
	}
	r, err := s.Open(ctx, key)
	must(err)
	got, err := io.ReadAll(r)
	if must(err); !bytes.Equal(got, content) {
		t.Fatalf("read %d bytes that differ from the %d stored", len(got), size)
	}
	for _, offset := range []int64{size, 1, 256<<10 - 1, 256 << 10, size - 1} {
		_, err := r.Seek(offset, io.SeekStart)
		must(err)
		if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, content[offset:]) {
			t.Fatalf("from offset %d: read %d bytes, %v; want the last %d", offset, len(got), err, size-offset)
		}
	}
	must(r.Close())
	wantList("", key, other)
	wantList("go", other)
	if u, err := s.Usage(ctx); err != nil || u.Bytes < size || u.Bytes > size+size/10 {
		t.Fatalf("Usage = %v, %v, want about %d", u, err, size)
	}

	must(s.Delete(ctx, key))
	wantMissing("after Delete")
	wantList("", other)
	if u, err := s.Usage(ctx); err != nil || u.Bytes > 1024 {
		t.Fatalf("Usage after Delete = %v, %v", u, err)
	}
}

// RunPlacement tests the placement of an empty store.
func RunPlacement(t *testing.T, s filestore.Embedded) {
	for turns := range 12 {
		p, revision, err := s.Placement(t.Context())
		if err != nil || p.Turns != turns {
			t.Fatalf("Placement = %+v, %v; want %d turns", p, err, turns)
		}
		if err := s.SetPlacement(t.Context(), filestore.Placement{Turns: turns + 1}, revision); err != nil {
			t.Fatal(err)
		}
		for _, outdated := range []uint64{0, revision} {
			if err := s.SetPlacement(t.Context(), p, outdated); !errors.Is(err, filestore.ErrConflict) {
				t.Fatalf("SetPlacement of the outdated revision %d: %v, want ErrConflict", outdated, err)
			}
		}
	}
}
