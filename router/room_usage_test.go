package router

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms/roomlist"
)

func TestRoomUsageIsScannedOnceAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var scans atomic.Int32
		r := New(Options{ReadRoomUsage: func(context.Context) (map[string]roomlist.Usage, error) {
			isSecond := scans.Add(1) == 2
			time.Sleep(time.Second)
			if isSecond {
				return nil, io.ErrUnexpectedEOF
			}
			return map[string]roomlist.Usage{"go": {Active: 7}}, nil
		}})
		defer r.wg.Wait()
		defer r.cancel()
		for i, step := range []struct {
			after time.Duration
			want  error
			scans int32
		}{
			{want: errUsagePending, scans: 1},
			{want: errUsagePending, scans: 1},
			{after: time.Second, scans: 1},
			{after: 58 * time.Second, scans: 1},
			{after: 3 * time.Second, scans: 2},
			{after: time.Second, want: errUsageUnreadable, scans: 2},
			{after: usageRetryDelay, scans: 3},
			{after: time.Second + usageLifetime + usageGrace, want: errUsagePending, scans: 4},
		} {
			time.Sleep(step.after)
			if _, err := r.roomUsage(); !errors.Is(err, step.want) || scans.Load() != step.scans {
				t.Errorf("step %d: got %v after %d scans, want %v after %d", i, err, scans.Load(), step.want, step.scans)
			}
		}
	})
}
