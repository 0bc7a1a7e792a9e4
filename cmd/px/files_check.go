package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/markup"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/transfer"
)

// px files check and px files reconnect show which files a cluster lacks, and find them in the bucket again.

func takeInventory(c *cli.Context, log roomlog.Log, depth transfer.Depth) (transfer.FileReport, error) {
	report, err := transfer.CheckFiles(c.Context, log, transfer.Options{Partitions: membership.Partitions}, depth)
	if err != nil {
		return report, fmt.Errorf("cannot check all files: %w; see px help storage", err)
	}
	return report, nil
}

// lossError returns an error if a report has files whose loss is not accepted.
func lossError(report transfer.FileReport) error {
	if len(report.Lost) == 0 {
		return nil
	}
	return fmt.Errorf("there is no intact copy of %s; %s", countFiles(len(report.Lost)), lostFilesAdvice(report))
}

func checkFiles(c *cli.Context) error {
	depth := transfer.CheckContent
	if c.Bool("quick") {
		depth = transfer.CheckSize
	}
	if c.Bool("quick") && c.Bool("accept-losses") {
		return cmdline.Usagef("--accept-losses requires a full check; remove --quick")
	}
	log, err := openForScan(c)
	if err != nil {
		return err
	}
	defer log.Close()
	report, err := takeInventory(c, log, depth)
	if err == nil {
		err = printInventory(c, report)
	}
	switch {
	case err != nil || len(report.Lost)+len(report.Unchecked) == 0:
		return err
	case !c.Bool("accept-losses"):
		return cmp.Or(lossError(report), transfer.ErrUnchecked)
	}
	effect := "moves and backups then succeed without the files listed above, and px files move embedded may give up the " +
		"folder in which they were"
	if err := cmdline.LogAndConfirm(c, "Accept these losses?", effect); err != nil {
		return err
	}
	if err := transfer.AcceptLosses(c.Context, log, report); err != nil {
		return err
	}
	did := "accepted the loss of " + countFiles(len(report.Lost))
	auditFiles(c, log, did)
	printNote("%s", did)
	return nil
}

// inventoryJSON is the output of px files check --json.
type inventoryJSON struct {
	Files           int            `json:"files"`
	Bytes           int64          `json:"bytes"`
	Lost            []lostFileJSON `json:"lost"`
	Accepted        []lostFileJSON `json:"accepted"`
	UnreadableRooms []string       `json:"unreadable_rooms"`
}

type lostFileJSON struct {
	Room    string `json:"room"`
	Message uint64 `json:"message"`
	Name    string `json:"name"`
	Error   string `json:"error"`
}

func printInventory(c *cli.Context, report transfer.FileReport) error {
	var lines []string
	list := func(label string, faults []transfer.FileFault) []lostFileJSON {
		files := []lostFileJSON{}
		for _, f := range faults {
			files = append(files, lostFileJSON{f.Key.Room, f.Seq, f.File.Name, f.Err.Error()})
			lines = append(lines, label+f.String())
		}
		return files
	}
	out := inventoryJSON{report.Files, report.Bytes, list("", report.Lost), list("accepted: ", report.Accepted), []string{}}
	for _, err := range report.Unchecked {
		out.UnreadableRooms = append(out.UnreadableRooms, err.Error())
		lines = append(lines, "cannot read a room: "+err.Error())
	}
	if c.Bool("json") {
		return printJSON(c, out)
	}
	for _, line := range lines {
		fmt.Fprintln(c.App.Writer, markup.Clean(line))
	}
	_, err := fmt.Fprintf(c.App.Writer, "found %s (%s); %d lost, %d accepted as lost\n",
		countFiles(report.Files), comms.FormatSize(report.Bytes), len(report.Lost), len(report.Accepted))
	return err
}

// checkNoFolderIsLost stops a move in a cluster that has used S3, has no folder, and lacks files. A new folder would hide
// that fault, and a move to the embedded store would appear to be complete.
func checkNoFolderIsLost(c *cli.Context, log roomlog.Log) error {
	version, versionErr := log.Version(c.Context)
	p, _, err := roomlog.Tiered(log).Embedded.Placement(c.Context)
	if err := cmp.Or(versionErr, err); err != nil || version < roomlog.Version8 || p.Folder != "" {
		return err
	}
	report, err := takeInventory(c, log, transfer.CheckSize)
	if err == nil && len(report.Lost) > 0 {
		printFileReport(report)
	}
	return cmp.Or(err, lossError(report))
}

func reconnectFiles(c *cli.Context) error {
	names := c.Args().Slice()
	for i := range names { // Tools list a folder with a final slash.
		names[i] = strings.TrimSuffix(names[i], "/")
	}
	if len(names) > 1 || slices.ContainsFunc(names, func(name string) bool { return strings.ContainsAny(name, "/.") || name == "" }) {
		return cmdline.Usagef("px files reconnect accepts the name of one folder, without the bucket's URL")
	}
	if s3Config(c).URL == "" {
		return cmdline.Usagef("px files reconnect requires --s3-url and credentials for the bucket that had the files; see px help storage")
	}
	log, err := openForScan(c)
	if err != nil {
		return err
	}
	defer log.Close()
	report, err := takeInventory(c, log, transfer.CheckContent)
	if err != nil {
		return err
	}
	if len(report.Lost)+len(report.Accepted) == 0 {
		printFileReport(report)
		printNote("no file is missing, so there is nothing to reconnect")
		return nil
	}
	if len(names) == 0 {
		if names, err = transfer.OtherFolders(c.Context, log); err != nil {
			return fmt.Errorf("%w; to continue without a listing, pass the folder's name", err)
		}
	}
	version, versionErr := log.Version(c.Context)
	p, _, err := roomlog.Tiered(log).Embedded.Placement(c.Context)
	if err := cmp.Or(versionErr, err); err != nil {
		return err
	}
	hasNeverUsedS3 := version < roomlog.Version8 // It may be restored from an export that precedes the original's move.
	if p.Folder != "" || p.Restored || hasNeverUsedS3 {
		err = copyFromFolders(c, log, names, &report)
	} else {
		err = reconnectFolder(c, log, names, &report)
	}
	if errors.Is(err, cmdline.ErrDryRun) {
		return err
	}
	printFileReport(report)
	if err == nil && len(report.Lost) > 0 {
		err = fmt.Errorf("px found no intact copy of %s in %s; check --s3-url, pass a folder's name, or run px import --files DIR "+
			"with a backup. If no copy exists, run px files check --accept-losses", countFiles(len(report.Lost)), s3Config(c).URL)
	}
	return err
}

func copyFromFolders(c *cli.Context, log roomlog.Log, names []string, report *transfer.FileReport) error {
	if err := cmdline.Confirm(c, "Continue?", "this copies the missing files from the bucket's other folders"); err != nil {
		return err
	}
	err := report.RecoverFrom(c.Context, log, names)
	if len(report.Recovered) > 0 {
		auditFiles(c, log, "copied missing files from other S3 folders")
	}
	return err
}

// reconnectFolder selects the folder that has the most of the missing files, and replaces the report with a new one.
func reconnectFolder(c *cli.Context, log roomlog.Log, names []string, report *transfer.FileReport) error {
	files := roomlog.Tiered(log)
	fullest, found, err := transfer.FullestFolders(c.Context, files.Bucket, names, slices.Concat(report.Lost, report.Accepted))
	if err != nil || found == 0 {
		return err
	}
	if len(fullest) > 1 {
		return fmt.Errorf("the folders %s each have %d of the missing files: run px files reconnect FOLDER. Their names begin "+
			"with the day of their creation, and a running cluster rewrites the claim.txt of its own", strings.Join(fullest, " and "), found)
	}
	if err := checkNodesUseBucket(c, log); err != nil {
		return err
	}
	folder := s3Config(c).URL + "/" + fullest[0]
	if err := cmdline.Confirm(c, "Continue?", "this serves "+countFiles(found)+" from "+folder); err != nil {
		return err
	}
	if err := files.Reconnect(c.Context, fullest[0]); err != nil {
		return err
	}
	auditFiles(c, log, "reconnected the S3 folder "+fullest[0])
	printNote("reconnected %s. Keep that folder, because this cluster serves its files from there. The cluster stores and "+
		"deletes nothing there until you run px files claim; never run that on a copy", folder)
	*report, err = takeInventory(c, log, transfer.CheckSize)
	return err
}
