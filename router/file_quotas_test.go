package router

import (
	"context"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore"
)

// measuredStore is a file store that only reports its usage.
type measuredStore struct {
	filestore.Store
	usage filestore.Usage
}

func (s *measuredStore) Usage(context.Context) (filestore.Usage, error) { return s.usage, nil }

func TestDailyUploadQuota(t *testing.T) {
	var q uploadQuotas
	opts, start := FileOptions{Store: &measuredStore{}, Space: 1 << 40}, time.Now()
	upload := func(user string, after time.Duration, stored bool) error {
		end, err := q.reserve(t.Context(), opts, user, comms.MaxFileSize, dailyUpload*comms.MaxFileSize, start.Add(after))
		if err == nil {
			end(stored)
		}
		return err
	}
	for i := range 20 { // Every second upload fails, and is refunded.
		if err := upload("ada", time.Duration(i/2)*time.Hour, i%2 == 1); err != nil {
			t.Fatalf("upload %d: %v", i, err)
		}
	}
	if err := upload("ada", 10*time.Hour, true); err == nil || comms.AsError(err).Retry != (14*time.Hour).Milliseconds()+1 {
		t.Errorf("the eleventh file: %v, want a retry in 14 hours", err)
	}
	if err := upload("bob", 10*time.Hour, true); err != nil {
		t.Errorf("another user: %v", err)
	}
	if err := upload("ada", 24*time.Hour, true); err != nil {
		t.Errorf("a day after the first file: %v", err)
	}
	if err := upload("ada", 24*time.Hour, true); err == nil {
		t.Error("the quota was reset instead of sliding")
	}
}

func TestSpaceLimitsCountRunningUploadsAndDeletions(t *testing.T) {
	var q uploadQuotas
	store := &measuredStore{usage: filestore.Usage{Bytes: 50}}
	want := func(size int64, refusal string) {
		t.Helper()
		_, err := q.reserve(t.Context(), FileOptions{Store: store, Space: 100}, "ada", size, comms.MaxFileSize, time.Now())
		if (err == nil) != (refusal == "") || err != nil && !strings.Contains(err.Error(), refusal) {
			t.Errorf("%d bytes with %+v: %v, want %q", size, store.usage, err, refusal)
		}
	}
	want(30, "")
	want(21, "file-space setting")
	store.usage = filestore.Usage{DiskFree: 150, DiskSize: 1000}
	want(21, "10% of its disk")
	want(20, "")
}

func TestConcurrentTransfersAreLimitedPerUser(t *testing.T) {
	var counter transferCounter
	var end func()
	for range transfersPerUser {
		var err error
		if end, err = counter.begin("ada"); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := counter.begin("ada"); err == nil {
		t.Error("a fifth transfer was admitted")
	}
	if _, err := counter.begin("bob"); err != nil {
		t.Errorf("another user: %v", err)
	}
	end()
	if _, err := counter.begin("ada"); err != nil {
		t.Errorf("after a transfer has ended: %v", err)
	}
}
