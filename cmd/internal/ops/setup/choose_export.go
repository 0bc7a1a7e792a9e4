package setup

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/ops/backupdir"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog/transfer"
)

// This file decides which export of a backup directory is restored, or that the operator must choose.

// export is a file that px export has written.
type export struct {
	transfer.Contents
	path string
}

func readExport(path string) (export, error) {
	contents, err := transfer.ReadContents(path, membership.Partitions)
	return export{Contents: contents, path: path}, err
}

// compareExports uses dates only if neither export continues the other, because a clock may have been wrong. The files'
// times come last, because a copy of the directory may lack them.
func compareExports(a, b export) int {
	switch {
	case a.Continues(b.Contents):
		return 1
	case b.Continues(a.Contents):
		return -1
	case a.Newest.Equal(b.Newest):
		return a.Modified.Compare(b.Modified)
	}
	return a.Newest.Compare(b.Newest)
}

func (e export) String() string {
	return fmt.Sprintf("%s, whose newest record is from %s UTC", backupdir.ExportName(e.path), e.Newest.UTC().Format(time.DateTime))
}

// candidates are the exports of a backup directory.
type candidates struct {
	usable   []export // newest first
	unusable []export // as far as they are readable
	skipped  []string // describes the exports that may be newer, but are not in usable, or are damaged
}

// readCandidates reads all exports in dir. Those of a server that was never used count only if there is no other export.
func readCandidates(dir string) (c candidates, err error) {
	paths, err := backupdir.Exports(dir)
	var empty []export
	for _, path := range paths {
		switch e, err := readExport(path); {
		case err != nil:
			c.unusable = append(c.unusable, e)
			c.skipped = append(c.skipped, fmt.Sprintf("%s: %v", backupdir.ExportName(path), err))
		case e.IsUsed || e.Damaged:
			c.usable = append(c.usable, e)
		default:
			empty = append(empty, e)
		}
	}
	if len(empty) == len(paths) {
		c.usable, empty = empty, nil
	}
	for _, e := range empty {
		c.skipped = append(c.skipped, backupdir.ExportName(e.path)+": its server had no accounts and no messages")
	}
	slices.SortFunc(c.usable, func(a, b export) int { return compareExports(b, a) })
	for i, e := range c.usable {
		if i > 0 && e.Damaged { // The damage may have cost it the records that would make it the newest.
			c.skipped = append(c.skipped, e.String()+": it was made from damaged storage")
		}
	}
	return c, err
}

// newestOfEachCluster returns the usable exports that are related to no newer one.
func (c candidates) newestOfEachCluster() (newest []export) {
	for i, e := range c.usable {
		if !e.isRelatedToAny(c.usable[:i]) {
			newest = append(newest, e)
		}
	}
	return newest
}

func (e export) isRelatedToAny(others []export) bool {
	return slices.ContainsFunc(others, func(other export) bool { return e.IsRelated(other.Contents) })
}

// choose returns the newest export. It returns an error if the operator must choose: the exports may be from unrelated
// clusters, or the newest is damaged and an older one is intact.
func (c candidates) choose() (export, error) {
	if len(c.usable) == 0 {
		return export{}, errors.New(strings.Join(append(c.skipped,
			"there is no usable export named rooms*.jsonl; pass a copy of /var/lib/px-backup, or the path of an export"), "; "))
	}
	newest := c.usable[0]
	if clusters := c.newestOfEachCluster(); len(clusters) > 1 {
		text := "the directory has backups of unrelated clusters. Pass the path of one cluster's newest export:"
		for _, e := range clusters {
			text += fmt.Sprintf("\n  %s (%d records, until %s UTC)", e.path, e.Records, e.Newest.UTC().Format(time.DateTime))
		}
		return export{}, errors.New(text)
	}
	for _, e := range c.unusable {
		mayMatter := e.IsUsed || e.Modified.IsZero() || filepath.Dir(e.path) != filepath.Dir(newest.path)
		if mayMatter && !e.isRelatedToAny(c.usable) {
			return export{}, fmt.Errorf("%s may be the backup of another cluster, but is unusable (%s). Repair it, or pass %s",
				e.path, strings.Join(c.skipped, "; "), newest.path)
		}
	}
	if i := slices.IndexFunc(c.usable, func(e export) bool { return !e.Damaged }); i > 0 {
		return export{}, fmt.Errorf("the newest export was made from damaged storage, and lacks records: %s. The newest intact one is %s. "+
			`Pass the path of one of them; see "Exporting damaged storage" in px help backup`, newest, c.usable[i])
	}
	return newest, nil
}
