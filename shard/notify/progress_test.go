package notify

import (
	"fmt"
	"maps"
	"testing"
	"time"
)

func FuzzProgress(f *testing.F) {
	f.Add("go:17:1700000000000 later.go.4:1700000000000:1700000000001")
	f.Add("go:17 :1:1 tea:x:1 ada+bob:1:-1")
	f.Fuzz(func(t *testing.T, text string) {
		parsed := parseProgress(text)
		if again := parseProgress(parsed.String()); len(text) < maxProgress && !maps.Equal(again, parsed) {
			t.Errorf("%q is stored as %v, want %v", text, again, parsed)
		}
	})
}

func TestStoredProgressKeepsTheNewestCursors(t *testing.T) {
	now, p := time.Now(), progress{}
	for age := range 1000 {
		p[fmt.Sprint("room-", age)] = cursor{7, now.Add(-time.Duration(age) * time.Hour).UnixMilli()}
	}
	stored := parseProgress(p.String())
	if size := len(p.String()); size > maxProgress || stored["room-0"] != p["room-0"] {
		t.Errorf("got %d bytes and the newest cursor %v", size, stored["room-0"])
	}
	stored.dropExpired(now)
	if stored["room-48"].seq == 0 || stored["room-50"].seq != 0 {
		t.Errorf("got %d cursors, want those of two days", len(stored))
	}
}

func TestNewerCursorWinsEvenIfItIsLower(t *testing.T) {
	own := progress{"go": {3, 20}, "tea": {9, 10}, "unsaved": {1, 5}}
	got := own.with(progress{"go": {8, 10}, "tea": {4, 20}})
	if want := (progress{"go": {3, 20}, "tea": {4, 20}, "unsaved": {1, 5}}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
