package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/ops/backupdir"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/transfer"
)

// filesDirOf returns the directory for the uploaded files of the export that a command writes or reads, or "" for none.
func filesDirOf(c *cli.Context) string {
	export := c.Args().First()
	switch {
	case c.String("files") != "":
		return optionalPath(c, "files")
	case export == "", export == "-":
		return ""
	case backupdir.IsSameFile(filepath.Dir(export), c.String("data")): // The files there are the cluster's own, and no copies.
		return ""
	}
	return backupdir.FilesBeside(export)
}

// exportFiles copies the uploaded files to dir, and reports whether the export has them all. It runs after the export of
// the records, so every exported message has its file, unless it has been deleted meanwhile.
func exportFiles(ctx context.Context, c *cli.Context, log roomlog.Log, dir string) (hasFiles bool, err error) {
	if dir == "" {
		const omitted = "warning: the export omits %s, and does not count as a backup; add --files DIR to include them"
		keys, err := roomlog.Files(log).List(ctx, "")
		if errors.Is(err, filestore.ErrListing) {
			printNote(omitted, "the uploaded files")
			return false, nil
		}
		if len(keys) > 0 {
			printNote(omitted, countFiles(len(keys)))
		}
		return len(keys) == 0, err
	}
	opts := transfer.Options{Partitions: membership.Partitions, Skip: c.IntSlice("skip-partition")}
	opts.CheckSpace = func(bytes int64) error { return backupdir.CheckSpace(dir, bytes) }
	var report transfer.FileReport
	err = service.AsCaller(dir, func() error { return os.MkdirAll(dir, 0o700) })
	if err == nil {
		report, err = transfer.ExportFiles(ctx, log, backupdir.NewFiles(dir), opts)
	}
	if err != nil {
		return false, fmt.Errorf("the rooms were exported, but some uploaded files could not be copied: %w", err)
	}
	err = reportExportedFiles(report, dir)
	return err == nil, err
}

// reportExportedFiles prints the result of copying the uploaded files to dir, and returns an error if some are missing.
func reportExportedFiles(report transfer.FileReport, dir string) (err error) {
	if report.Files > 0 {
		fmt.Fprintf(os.Stderr, "exported %s (%s) to %s\n", countFiles(report.Files), comms.FormatSize(report.Bytes), dir)
	}
	printFileReport(report)
	if len(report.OnlyInBackup) > 0 {
		fmt.Fprintf(os.Stderr, "px: warning: the backup has the only intact copy of %s; to repair the cluster, run px import --files %s\n",
			countFiles(len(report.OnlyInBackup)), dir)
	}
	if len(report.Lost) > 0 {
		err = fmt.Errorf("the backup lacks %s, of which the cluster has no intact copy; %s",
			countFiles(len(report.Lost)), lostFilesAdvice(report))
	}
	if len(report.Omitted) > 0 {
		err = errors.Join(err, fmt.Errorf("the rooms were exported, but there is not enough space for %s on the disk of %q: "+
			"free some space, or use another disk", countFiles(len(report.Omitted)), dir))
	}
	return err
}

// lostFilesAdvice lists the remedies for a report's lost files, the least destructive first.
func lostFilesAdvice(report transfer.FileReport) string {
	advice := "run px import --files DIR with a backup whose files px can read. If the files were in S3, the bucket may " +
		"still have them: keep its folders, and run px files reconnect with the S3 settings. If no copy exists, " +
		"run px files check --accept-losses"
	if slices.ContainsFunc(report.Lost, func(f transfer.FileFault) bool { return errors.Is(f.Err, filestore.ErrUnreadable) }) {
		return "make the objects readable at the S3 provider and try again, or " + advice
	}
	return advice
}

// errLostFiles marks an import that lacks only some uploaded files.
var errLostFiles = errors.New("the cluster can start")

// printFileReport prints the repairs and the problems in a report.
func printFileReport(report transfer.FileReport) {
	if report.Repaired > 0 {
		fmt.Fprintf(os.Stderr, "px: replaced the damaged copy of %s\n", countFiles(report.Repaired))
	}
	for _, name := range slices.Sorted(maps.Keys(report.Recovered)) {
		printNote("copied %s from the bucket's folder %s, and left that folder unchanged", countFiles(report.Recovered[name]), name)
	}
	if len(report.Accepted) > 0 {
		printNote("skipped %s whose loss was accepted", countFiles(len(report.Accepted)))
	}
	for _, err := range report.Unchecked {
		fmt.Fprintln(os.Stderr, "px: warning: cannot compare a room's files with its messages:", err)
	}
	for _, fault := range slices.Concat(report.OnlyInBackup, report.Lost, report.Omitted) {
		fmt.Fprintln(os.Stderr, "px:", fault)
	}
}

// checkFilesDir returns an error if --files does not name a directory, so that a typo is reported before a long import.
func checkFilesDir(c *cli.Context) error {
	if optionalPath(c, "files") == "" {
		return nil
	}
	info, err := os.Stat(c.String("files"))
	if err == nil && !info.IsDir() {
		return cmdline.Usagef("--files %q: use the directory to which px export has copied the uploaded files", c.String("files"))
	}
	return err
}

// importStage is what has preceded an import of files.
type importStage int

const (
	afterRooms importStage = iota // this command has imported the rooms
	filesOnly
)

// importFiles restores the files of the cluster's messages from dir. If that is empty, it only warns if files are
// missing.
func importFiles(c *cli.Context, dir string, stage importStage) error {
	const omitsFiles = "warning: the import omits %s; to add the files, run px import --files DIR without the export file argument"
	log, err := openStorageWith(c, openExistingLog)
	if err != nil {
		return err
	}
	defer log.Close()
	if err := restoreIntoBucket(c, log, stage); err != nil {
		return fmt.Errorf("the rooms were imported, but no files: %w; correct the S3 settings or add --s3-url off, "+
			"and run px import --files %s without the export file argument", err, cmp.Or(dir, "DIR"))
	}
	opts := transfer.Options{Partitions: membership.Partitions}
	if dir == "" {
		report, err := transfer.CheckFiles(c.Context, log, opts, transfer.CheckContent)
		if len(report.Lost) > 0 {
			printNote(omitsFiles, countFiles(len(report.Lost)))
		}
		if len(report.Lost) > 0 && s3Config(c).URL != "" {
			printNote("px files reconnect can also copy the files from the original cluster's folder in the bucket")
		}
		return err
	}
	report, err := transfer.ImportFiles(c.Context, log, backupdir.NewFiles(dir), opts)
	if err == nil && len(report.Lost) > 0 && s3Config(c).URL != "" {
		if err := recoverFromOtherFolders(c, log, &report); err != nil {
			printNote("warning: cannot search the bucket's other folders for the missing files: %v", err)
		}
	}
	if err == nil && (report.Files > 0 || stage == filesOnly) {
		fmt.Fprintf(os.Stderr, "imported %s (%s)\n", countFiles(report.Files), comms.FormatSize(report.Bytes))
	}
	if err == nil {
		printFileReport(report)
	}
	if err == nil && len(report.Unchecked) > 0 {
		err = errors.New("some rooms cannot be read")
	}
	if err != nil {
		return fmt.Errorf("not all files were imported: %w; to copy the remaining uploaded files, run px import --files DIR without the export file argument", err)
	}
	if len(report.Lost) > 0 && report.Files == 0 && c.Command.Name == "import" && !c.IsSet("files") {
		printNote(omitsFiles, countFiles(len(report.Lost))) // The directory beside the export is unrelated.
		return nil
	}
	if len(report.Lost) > 0 {
		return fmt.Errorf("%s has no intact copy of %s. Everything else is restored, and %w; %s",
			dir, countFiles(len(report.Lost)), errLostFiles, lostFilesAdvice(report))
	}
	return nil
}

// restoreIntoBucket gives a restored cluster a new folder if its original has used S3, because the files may not fit on
// its disk. A later import of only the files does that too, until the cluster has had all its files.
func restoreIntoBucket(c *cli.Context, log roomlog.Log, stage importStage) error {
	files := roomlog.Tiered(log)
	version, err := log.Version(c.Context)
	if err != nil || version < roomlog.Version8 {
		return err
	}
	if stage == afterRooms {
		if err := files.Amend(c.Context, func(p *filestore.Placement) { p.Restored = true }); err != nil {
			return err
		}
	}
	p, _, err := files.Embedded.Placement(c.Context)
	needsFolder := p.Restored && p.Folder == "" && !p.Complete && s3Config(c).URL != ""
	if err != nil || !needsFolder {
		return err
	}
	if stage == filesOnly {
		if err := checkNodesUseBucket(c, log); err != nil {
			return err
		}
	}
	move, err := files.BeginMove(c.Context, filestore.TierS3, func() {})
	if err == nil {
		printNote("restoring the files to the new folder %s/%s", s3Config(c).URL, move.Folder())
	}
	return err
}

// recoverFromOtherFolders copies a report's lost files from the folder of the original cluster, or from any other.
func recoverFromOtherFolders(c *cli.Context, log roomlog.Log, report *transfer.FileReport) error {
	names, err := transfer.OtherFolders(c.Context, log)
	if err != nil {
		return err
	}
	return report.RecoverFrom(c.Context, log, names)
}

func countFiles(n int) string {
	if n == 1 {
		return "1 uploaded file"
	}
	return fmt.Sprintf("%d uploaded files", n)
}
