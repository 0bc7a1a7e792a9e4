package backupdir

import (
	"context"
	"io/fs"
	"math/rand/v2"
	"slices"
	"time"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/resources/ctxtime"
)

// HasBackups reports whether px backup has saved an export of any cluster in dir.
func HasBackups(dir string) bool { return len(savedExports(dir)) > 0 }

func savedExports(root string) (all []fs.FileInfo) {
	for _, dir := range clusterDirs(root) {
		all = append(all, exportsIn(dir, weekdayExports, incompleteExport)...)
	}
	return all
}

// Nightly calls run whenever dir has no export of the current day, but at most once an hour, until ctx ends. That is
// in the hour after midnight, at a random time so that machines differ, or a minute after a start that follows a missed night.
// A data directory's first backup does not wait, because the exports in dir may be another cluster's.
func Nightly(ctx context.Context, dir, data string, run func() (isSkipped bool)) {
	delay, isFirst := rand.N(time.Hour), !app.HasScheduledBackups(data)
	for pause := time.Minute; ctxtime.Sleep(ctx, pause) == nil; {
		pause = time.Minute
		now := time.Now()
		year, month, day := now.Add(-delay).Date()
		midnight := time.Date(year, month, day, 0, 0, 0, 0, time.Local)
		isCurrent := func(export fs.FileInfo) bool { // A wrong clock must not suspend the backups.
			return !export.ModTime().Before(midnight) && export.ModTime().Before(now.Add(time.Hour))
		}
		if isFirst || !slices.ContainsFunc(savedExports(dir), isCurrent) {
			isFirst = run() // After a skipped backup, the first is still due.
			pause = time.Hour
		}
	}
}
