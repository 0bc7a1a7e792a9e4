package transfer

import (
	"strconv"
	"testing"
	"time"

	"positivity-exchange/comms/server/filestore"
)

func TestEveryFileIsDueOncePerInterval(t *testing.T) {
	const files, nights, day = 3000, 30, 24 * time.Hour
	copied := time.Date(2026, 1, 1, 0, 30, 0, 0, time.UTC)
	var due [nights]int
	for i := range files {
		key, verified, times := filestore.KeyOf("go", "ada", strconv.Itoa(i), ""), copied, 0
		for night := range nights {
			if now := copied.Add(time.Duration(night+1) * day); isDue(key, verified, now, nights*day) {
				verified = now
				times++
				due[night]++
			}
		}
		if times != 1 {
			t.Fatalf("file %d was due %d times, want once", i, times)
		}
		if !isDue(key, copied, copied.Add(45*day), nights*day) {
			t.Fatalf("file %d is not due after missed nights", i)
		}
	}
	for night, n := range due {
		if n > 2*files/nights {
			t.Errorf("%d files are due in night %d, want about %d", n, night+1, files/nights)
		}
	}
}
