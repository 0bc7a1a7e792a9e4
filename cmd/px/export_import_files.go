package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// exportFiles copies the uploaded files to the directory of --files. It runs after the export of the records, so every
// exported message has its file, unless it has been deleted meanwhile.
func exportFiles(ctx context.Context, c *cli.Context, log roomlog.Log) error {
	files, dir := roomlog.Files(log), c.String("files")
	if dir == "" {
		keys, err := files.List(ctx, "")
		if len(keys) > 0 {
			fmt.Fprintf(os.Stderr, "px: warning: the export omits %s; add --files DIR to include them\n", countFiles(len(keys)))
		}
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	sum, err := filestore.NewCopier(filestore.Dir{Path: dir}, files).Copy(ctx)
	if err != nil {
		return fmt.Errorf("the rooms were exported, but some uploaded files could not be copied: %w", err)
	}
	if sum.Files > 0 {
		fmt.Fprintf(os.Stderr, "exported %s (%s) to %s\n", countFiles(sum.Files), comms.FormatSize(sum.Bytes), dir)
	}
	return nil
}

// checkFilesDir returns an error if --files does not name a directory, so that a typo is reported before a long import.
func checkFilesDir(c *cli.Context) error {
	if c.String("files") == "" {
		return nil
	}
	info, err := os.Stat(c.String("files"))
	if err == nil && !info.IsDir() {
		return cmdline.Usagef("--files %q: use the directory that px export --files wrote", c.String("files"))
	}
	return err
}

// importFiles restores the files of the cluster's messages from the directory of --files. A directory that several
// exports share also has files that were deleted, or uploaded later. Those are not restored.
func importFiles(c *cli.Context) error {
	ctx := c.Context
	log, err := openStorageWith(c, openExistingLog)
	if err != nil {
		return err
	}
	defer log.Close()
	var room string // Files are listed by room, so each room is scanned once.
	var attached map[filestore.Key]bool
	copier := filestore.NewCopier(roomlog.Files(log), filestore.Dir{Path: c.String("files")})
	copier.Include = func(key filestore.Key) (_ bool, err error) {
		if key.Room != room {
			room = key.Room
			if attached, err = roomlog.AttachedFiles(ctx, log, membership.Partition(room), room); errors.Is(err, roomlog.ErrNoRoom) {
				err = nil
			}
		}
		return attached[key], err
	}
	sum, err := copier.Copy(ctx)
	if err != nil {
		return fmt.Errorf("not all files were imported: %w; to copy the remaining uploaded files, run px import --files DIR without the export file argument", err)
	}
	fmt.Fprintf(os.Stderr, "imported %s (%s)\n", countFiles(sum.Files), comms.FormatSize(sum.Bytes))
	return nil
}

func countFiles(n int) string {
	if n == 1 {
		return "1 uploaded file"
	}
	return fmt.Sprintf("%d uploaded files", n)
}
