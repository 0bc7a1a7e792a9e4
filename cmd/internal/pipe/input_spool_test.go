package pipe

import (
	"bytes"
	"io"
	"math/rand/v2"
	"testing"
	"testing/iotest"
	"time"
)

// TestSpoolPreservesData covers input that fits in memory and input that spills to the file, with reads both
// during and after spooling.
func TestSpoolPreservesData(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	for _, size := range []int{0, 1, spoolMemoryLimit, 3*spoolMemoryLimit + 7} {
		want := make([]byte, size)
		for i := range want {
			want[i] = byte(random.Uint32())
		}
		r := newSpool(iotest.DataErrReader(bytes.NewReader(want)), spoolFileLimit)
		first := make([]byte, size/3)
		if _, err := io.ReadFull(r, first); err != nil {
			t.Fatal(err)
		}
		<-r.ended // let the spool read the rest with no consumer
		rest, err := io.ReadAll(r)
		if got := append(first, rest...); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%d of %d bytes, or others: %v", len(got), size, err)
		}
		r.close()
	}
}

// TestSpoolWithoutTempFile checks that the writer blocks and no data is lost if the temporary file cannot be
// created.
func TestSpoolWithoutTempFile(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir()+"/missing")
	want := bytes.Repeat([]byte("a line\n"), spoolMemoryLimit/3)
	got, err := io.ReadAll(newSpool(bytes.NewReader(want), spoolFileLimit))
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("%d of %d bytes, or others: %v", len(got), len(want), err)
	}
}

// TestClosedSpoolDiscardsInput closes a spool whose input exceeds its capacity. The rest of the input is read and discarded.
func TestClosedSpoolDiscardsInput(t *testing.T) {
	t.Parallel()
	for _, limit := range []int64{0, spoolMemoryLimit} {
		r := newSpool(bytes.NewReader(make([]byte, 3*spoolMemoryLimit)), limit)
		if _, err := r.Read(make([]byte, 1)); err != nil {
			t.Fatal(err)
		}
		r.close()
		select {
		case <-r.ended:
		case <-time.After(time.Minute):
			t.Fatal("the input is still blocked")
		}
		if len(r.memory) > 0 {
			t.Errorf("%d bytes are kept", len(r.memory))
		}
	}
}
