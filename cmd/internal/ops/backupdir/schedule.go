package backupdir

import (
	"context"
	"math/rand/v2"
	"time"

	"positivity-exchange/resources/ctxtime"
)

// Newest returns when the newest export in dir was saved, or the zero time if there is none.
func Newest(dir string) time.Time {
	b := backup{Options: Options{Dir: dir}}
	exports := b.exports(weekdayExports, incompleteExport)
	if len(exports) == 0 {
		return time.Time{}
	}
	return exports[len(exports)-1].ModTime()
}

// Nightly calls run whenever dir has no export of the current day, but at most once an hour, until ctx ends. That is
// in the hour after midnight, at a random time so that machines differ, or a minute after a start that follows a missed night.
func Nightly(ctx context.Context, dir string, run func()) {
	delay := rand.N(time.Hour)
	for pause := time.Minute; ctxtime.Sleep(ctx, pause) == nil; {
		pause = time.Minute
		now, newest := time.Now(), Newest(dir)
		year, month, day := now.Add(-delay).Date()
		midnight := time.Date(year, month, day, 0, 0, 0, 0, time.Local)
		if newest.Before(midnight) || newest.After(now.Add(time.Hour)) { // A wrong clock must not suspend the backups.
			run()
			pause = time.Hour
		}
	}
}
