package backupdir

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"positivity-exchange/resources/atomicfile"
	"positivity-exchange/shard/roomlog/transfer"
)

const (
	newExport        = "new"             // until it is saved
	replacedExport   = "rooms-old.jsonl" // an export, while it is being replaced
	weekdayExports   = "rooms-*.jsonl"   // a pattern, which also matches replacedExport
	incompleteExport = "incomplete.jsonl"
	unrestoredSuffix = "-unrestored.jsonl" // see isUnrestored
	firstSuffix      = "-first.jsonl"      // see asideName
	secretSuffix     = ".secret"
)

// week is a little less than seven days, because a daily backup does not start at the same time every day.
const week = 7*24*time.Hour - 2*time.Hour

// saveRooms exports the rooms, and saves the export with its secret.
func (b *backup) saveRooms(ctx context.Context) error {
	defer os.Remove(b.path(newExport + ".part"))
	defer os.Remove(b.path(newExport))
	sum, secret, err := b.export(ctx)
	name := "rooms-" + time.Now().Format("Mon") + ".jsonl"
	incomplete, isIncomplete := errors.AsType[*transfer.IncompleteError](err)
	if isIncomplete {
		name = incompleteExport
		for _, loss := range incomplete.Losses {
			b.note("%s", loss)
		}
	} else if err != nil {
		return err
	}
	if err := b.install(ctx, name, secret); err != nil {
		return err
	}
	b.isSaved = true
	fmt.Fprintf(b.Output, "exported %s to %s\n", sum, b.path(name))
	if isIncomplete {
		return fmt.Errorf("the backup is incomplete: it was saved as %s, and the complete backups were kept", b.path(name))
	}
	for _, old := range b.exports(incompleteExport, "rooms-*"+unrestoredSuffix, "rooms-???"+firstSuffix) {
		if time.Since(old.ModTime()) > week {
			err = errors.Join(err, b.removeExport(old.Name()))
		}
	}
	return err
}

// export writes newExport, and returns the secret that belongs to it. It starts over after making space, or if the
// secret was rotated meanwhile.
func (b *backup) export(ctx context.Context) (sum transfer.Summary, secret string, err error) {
	path := b.path(newExport)
	for {
		secret, err = b.Secret()
		if err := errors.Join(err, remove(path), remove(path+".part")); err != nil {
			return sum, "", err
		}
		sum, err = transfer.ExportFile(ctx, b.log, path, b.transfer)
		if errors.Is(err, transfer.ErrNoSpace) {
			if isFreed, freeErr := b.makeSpaceForExport(ctx); !isFreed {
				return sum, "", errors.Join(err, freeErr)
			}
		} else if now, _ := b.Secret(); now == secret { // The next round reports an error.
			return sum, secret, err
		}
	}
}

// install gives newExport its name and its secret. Wherever a crash interrupts it, no export has another export's
// secret, and the export that is being replaced, which may be the only one, still exists.
func (b *backup) install(ctx context.Context, name, secret string) error {
	for _, export := range b.exports(weekdayExports) { // Early releases kept one secret for all exports.
		if own := export.Name() + secretSuffix; !exists(b.path(own)) {
			if err := b.copyFile(b.path("secret"), own); err != nil {
				return err
			}
		}
	}
	hasForeignSecret := exists(b.path("secret")) && !b.isOwnSecret()
	isComplete := name != incompleteExport
	if isComplete && exists(b.path(name)) {
		if err := b.setAside(name, b.asideName(ctx, name)); err != nil {
			return err
		}
	}
	if err := b.removeExport(name); err != nil {
		return err
	}
	if secret == "" {
		b.note("the backup does not include the cluster's secret: set PX_SECRET_FILE in /etc/px.conf")
	} else if err := b.saveSecret(name, secret, hasForeignSecret); err != nil {
		return err
	}
	if err := errors.Join(os.Rename(b.path(newExport), b.path(name)), atomicfile.SyncDir(b.home)); err != nil || !isComplete {
		return err
	}
	return b.removeExport(replacedExport)
}

// asideName returns the name for an export whose own name a new one needs. The first export of a day stays, because an
// operator often makes another backup just after the mistake that requires a restore.
func (b *backup) asideName(ctx context.Context, name string) (aside string) {
	day := strings.TrimSuffix(name, ".jsonl")
	switch {
	case b.isUnrestored(ctx, name):
		aside = day + time.Now().Format("-150405") + unrestoredSuffix
		b.note("%s has records that were not restored, so px keeps it as %s until it is a week old", name, aside)
	case b.isFromToday(name) && !b.isFromToday(day+firstSuffix):
		aside = day + firstSuffix
		b.note("px keeps today's first export as %s until it is a week old", aside)
	default:
		aside = replacedExport
	}
	return aside
}

func (b *backup) isFromToday(name string) bool {
	info, err := os.Stat(b.path(name))
	return err == nil && info.ModTime().Format(time.DateOnly) == time.Now().Format(time.DateOnly)
}

// isUnrestored reports whether an export precedes a restore, and may have records that the restored one lacked.
// After a week, it expires like any other.
func (b *backup) isUnrestored(ctx context.Context, name string) bool {
	if info, err := os.Stat(b.path(name)); err != nil || time.Since(info.ModTime()) > week {
		return false
	}
	if storage, _ := storageOf(b.path(name)); storage == "" || storage == b.log.Identity() {
		return false
	}
	contents, err := transfer.ReadContents(b.path(name), b.transfer.Partitions)
	return err != nil || (contents.IsUsed && !contents.IsContainedIn(ctx, b.log))
}

// setAside renames an export, and copies its secret.
func (b *backup) setAside(name, aside string) error {
	if err := b.removeExport(aside); err != nil {
		return err
	}
	if err := b.copyFile(b.path(name+secretSuffix), aside+secretSuffix); err != nil {
		return err
	}
	return os.Rename(b.path(name), b.path(aside))
}

// removeExport removes an export, if it exists, and then its secret.
func (b *backup) removeExport(name string) error {
	if err := remove(b.path(name)); err != nil {
		return err
	}
	return remove(b.path(name + secretSuffix))
}

func (b *backup) exports(patterns ...string) []fs.FileInfo { return exportsIn(b.home, patterns...) }

// exportsIn returns the files in dir that match any of the patterns, oldest first.
func exportsIn(dir string, patterns ...string) (found []fs.FileInfo) {
	for _, pattern := range patterns {
		names, _ := fs.Glob(os.DirFS(dir), pattern) // The patterns are valid.
		for _, name := range names {
			if info, err := os.Stat(filepath.Join(dir, name)); err == nil {
				found = append(found, info)
			}
		}
	}
	slices.SortFunc(found, func(x, y fs.FileInfo) int { return x.ModTime().Compare(y.ModTime()) })
	return found
}

// remove removes a file, if it exists.
func remove(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
