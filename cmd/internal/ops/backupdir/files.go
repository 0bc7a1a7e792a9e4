package backupdir

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/shard/roomlog/transfer"
)

// verifyInterval is the time in which the backups read and verify every stored file once.
const verifyInterval = 30 * 24 * time.Hour

// unusedFiles lists when each file was first found to be unused. The files' own times cannot show that: if every backup
// updated them, programs such as restic would read all files every night.
const unusedFiles = "unused-files.json"

// FilesBeside returns the directory in which the uploaded files of an export are by default.
func FilesBeside(export string) string { return filepath.Join(filepath.Dir(export), "files") }

func (b *backup) files() Files { return NewFiles(FilesBeside(b.path(newExport))) }

// saveFiles copies the uploaded files that fit. Only after a complete export may it delete anything.
func (b *backup) saveFiles(ctx context.Context, mayDelete bool) error {
	if err := os.MkdirAll(b.files().Path, 0o700); err != nil {
		return err
	}
	b.transfer.VerifyInterval = verifyInterval
	report, err := transfer.ExportFiles(ctx, b.log, b.files(), b.transfer)
	if err == nil && mayDelete && len(report.Unchecked) == 0 {
		err = b.pruneFiles(ctx, report.Used)
	}
	if err == nil && mayDelete && len(report.Omitted) > 0 {
		report, err = b.retryOmitted(ctx, report)
	}
	if err != nil {
		return fmt.Errorf("the rooms were exported, but some uploaded files could not be copied: %w", err)
	}
	return b.Report(report, b.files().Path)
}

// retryOmitted deletes old exports and copies the files again, but only if all files then fit.
func (b *backup) retryOmitted(ctx context.Context, report transfer.FileReport) (transfer.FileReport, error) {
	var bytes int64
	for _, omitted := range report.Omitted {
		bytes += omitted.File.Size
	}
	lacking, _ := shortage(b.Dir, bytes)
	old, isEnough := b.oldExports(lacking)
	if !isEnough {
		return report, nil
	}
	if err := b.deleteForSpace(old); err != nil {
		return report, err
	}
	return transfer.ExportFiles(ctx, b.log, b.files(), b.transfer)
}

// pruneFiles deletes the files that have been unused for a week, and to which no remaining export can refer.
func (b *backup) pruneFiles(ctx context.Context, used map[filestore.Key]bool) error {
	before, unused := map[string]time.Time{}, map[string]time.Time{}
	if text, err := os.ReadFile(b.path(unusedFiles)); err != nil || json.Unmarshal(text, &before) != nil {
		clear(before) // The files then only stay for another week.
	}
	keys, err := b.files().List(ctx, "")
	if err != nil {
		return err
	}
	exports := b.exports(weekdayExports, incompleteExport)
	for _, key := range keys {
		name := key.Room + "/" + key.Hash
		since, isListed := before[name]
		switch {
		case used[key]:
		case !isListed:
			unused[name] = time.Now()
		case time.Since(since) < week || len(exports) == 0 || !exports[0].ModTime().After(since):
			unused[name] = since
		default:
			if err := b.files().Delete(ctx, key); err != nil {
				return err
			}
		}
	}
	if len(unused) == 0 {
		return remove(b.path(unusedFiles))
	}
	text, err := json.Marshal(unused)
	if err != nil {
		return err
	}
	return machine.WriteFile(b.home, unusedFiles, string(text))
}

// Files is a backup's directory of uploaded files, which may be accessible only to the caller of sudo px. It
// overrides the methods that a backup uses.
type Files struct{ filestore.Dir }

// NewFiles returns the directory at path.
func NewFiles(path string) Files { return Files{filestore.Dir{Path: path}} }

// Put implements filestore.Store.
func (d Files) Put(ctx context.Context, key filestore.Key, size int64, content io.Reader) error {
	if info, _ := d.Stat(ctx, key); !info.Complete { // Put reports an unusable directory.
		if err := CheckSpace(d.Path, size); err != nil {
			return err
		}
	}
	return service.AsCaller(d.Path, func() error { return d.Dir.Put(ctx, key, size, content) })
}

// Open implements filestore.Store.
func (d Files) Open(ctx context.Context, key filestore.Key) (content io.ReadSeekCloser, err error) {
	err = service.AsCaller(d.Path, func() error {
		content, err = d.Dir.Open(ctx, key)
		return err
	})
	return content, err
}

// Stat implements filestore.Store.
func (d Files) Stat(ctx context.Context, key filestore.Key) (info filestore.Info, err error) {
	err = service.AsCaller(d.Path, func() error {
		info, err = d.Dir.Stat(ctx, key)
		return err
	})
	return info, err
}

// Delete implements filestore.Store.
func (d Files) Delete(ctx context.Context, key filestore.Key) error {
	return service.AsCaller(d.Path, func() error { return d.Dir.Delete(ctx, key) })
}
