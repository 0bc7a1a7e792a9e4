package atomicfile

import "testing"

func TestEmptyGraduallyLeavesNothing(t *testing.T) {
	for _, size := range []int64{0, 1, PacedBytes, 2*PacedBytes + 1} {
		spool, err := NewSpool(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { spool.Close() })
		if err := spool.Truncate(size); err != nil {
			t.Fatal(err)
		}
		if err := EmptyGradually(spool.File); err != nil {
			t.Fatal(err)
		}
		if info, err := spool.Stat(); err != nil || info.Size() != 0 {
			t.Errorf("a file of %d bytes: %+v, %v; want an empty file", size, info, err)
		}
	}
}
