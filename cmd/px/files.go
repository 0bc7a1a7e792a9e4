package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/ops/setup"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/transfer"
)

// px files lets an operator choose where a running cluster keeps its uploaded files. files_check.go has the subcommands
// for missing files.

func filesCommand() *cli.Command {
	flags := func() []cli.Flag {
		return slices.Concat(cmdline.ConfirmFlags(), secretOnlyFlags(), storeFlags(), []cli.Flag{logLevelFlag("warn")})
	}
	return &cli.Command{
		Name: "files", Usage: "check the uploaded files, or move them to or from an S3 bucket",
		UsageText:   "px files COMMAND [OPTIONS]\nexample: px files check\nexample: px files move s3",
		Description: "Run these commands on a server, with the same S3 settings. See px help storage.",
		Subcommands: []*cli.Command{{
			Name: "check", Usage: "list the messages whose file is missing or damaged",
			UsageText: "px files check [OPTIONS]\nexample: px files check\nexample: px files check --accept-losses",
			Description: "px reads the file of every message, and exits with status 1 if any is missing, damaged or unreadable, " +
				"unless its loss was accepted. The cluster may be running.\n\n" +
				"--json prints an object with the keys \"files\" and \"bytes\" for the intact files, \"lost\", \"accepted\" and " +
				"\"unreadable_rooms\". Each lost or accepted file has \"room\", \"message\", \"name\" and \"error\".",
			Flags: append([]cli.Flag{
				&cli.BoolFlag{Name: "quick", Usage: "compare only the files' sizes, without reading them", DisableDefaultText: true},
				&cli.BoolFlag{Name: "accept-losses", DisableDefaultText: true,
					Usage: "let moves and backups succeed without the listed files. px deletes neither them nor their messages"},
				objectJSONFlag(),
			}, flags()...),
			Action: withoutArgs(checkFiles),
		}, {
			Name: "move", Usage: "move all uploaded files while users chat",
			UsageText: "px files move [OPTIONS] s3|embedded\nexample: px files move s3\nexample: px files move embedded",
			Description: "New uploads go to the target at once. px verifies the copy of each file, and then deletes the original. " +
				"After an interruption, run the command again.",
			Flags: flags(), Action: moveFiles,
		}, {
			Name: "claim", Usage: "let this cluster delete its files in S3 again",
			UsageText: "px files claim [OPTIONS]\nexample: px files claim",
			Description: "A copy of a cluster deletes nothing in the bucket. Run this command if the copy has permanently replaced " +
				"the original, as after a move to another server. Never run it on a test or staging copy.",
			Flags: flags(), Action: withoutArgs(claimFiles),
		}, {
			Name: "reconnect", Usage: "find missing files in the bucket's folders",
			UsageText: "px files reconnect [OPTIONS] [FOLDER]\nexample: px files reconnect",
			Description: "If the cluster has lost the name of its folder, px finds the folder that has the missing files, and serves them " +
				"from there again. A restored cluster, or one that has a newer folder, copies them instead. " +
				"px deletes nothing, and does not take the folder's claim.",
			Flags: flags(), Action: reconnectFiles,
		}},
	}
}

// openAsNode opens the storage like a node, which gives a copied data directory its own identity.
func openAsNode(c *cli.Context) (roomlog.Log, error) {
	if err := cmp.Or(checkS3Flags(c), resolveDataDir(c)); err != nil {
		return nil, err
	}
	return openStorageWith(c, func(cfg app.Config) (roomlog.Log, error) {
		cfg.AnyCluster = false
		return openExistingLog(cfg)
	})
}

// openForScan is openAsNode for a command that reads all rooms.
func openForScan(c *cli.Context) (roomlog.Log, error) {
	log, err := openAsNode(c)
	if err == nil {
		storeConfig(c).BuildReadCache(c.Context, log, app.CacheForScan, nil)
	}
	return log, err
}

func claimFiles(c *cli.Context) error {
	log, err := openAsNode(c)
	if err != nil {
		return err
	}
	defer log.Close()
	const effect = "this cluster then deletes all files in its S3 folder that its own messages do not refer to, " +
		"including those that another copy of the cluster has uploaded"
	if err := cmdline.LogAndConfirm(c, "Is this the only production cluster?", effect); err != nil {
		return err
	}
	if err := roomlog.Tiered(log).TakeClaim(c.Context); err != nil {
		return err
	}
	auditFiles(c, log, "claimed the files in S3")
	printNote("this cluster has claimed its files in the bucket")
	return nil
}

func moveFiles(c *cli.Context) error {
	target := filestore.Tier(c.Args().First())
	if c.NArg() != 1 || (target != filestore.TierS3 && target != filestore.TierEmbedded) {
		return cmdline.Usagef("px files move requires one target: s3 or embedded")
	}
	log, err := openForScan(c)
	if err != nil {
		return err
	}
	defer log.Close()
	if err := checkNoFolderIsLost(c, log); err != nil {
		return err
	}
	if target == filestore.TierS3 {
		err = prepareS3(c, log)
	} else {
		err = cmdline.LogAndConfirm(c, "Continue?", "this moves all files out of the bucket, onto the disk of each replica")
	}
	if err != nil {
		return err
	}
	err = runMove(c, log, target)
	if err != nil && c.Context.Err() != nil {
		printNote("interrupted: run the same command to resume")
		return service.ErrInterrupted
	}
	return err
}

func runMove(c *cli.Context, log roomlog.Log, target filestore.Tier) error {
	defer roomlog.Tiered(log).AnnounceMove(c.Context)()
	move, err := roomlog.Tiered(log).BeginMove(c.Context, target, func() {
		printNote("waiting a minute, until any move in the other direction has stopped")
	})
	if errors.Is(err, filestore.ErrStaleClaim) {
		return fmt.Errorf("%w; if this is the production cluster, run px files claim; see px help storage", err)
	}
	if err != nil {
		return fmt.Errorf("%w; see px help storage", err)
	}
	if move == nil {
		printNote("all files are already embedded")
		return nil
	}
	auditFiles(c, log, "began to move the files: px files move "+string(target))
	move.SpoolDir = c.String("data")
	progress := &transferProgress{ProgressLine: cmdline.NewProgressLine(os.Stderr)}
	mover := transfer.FileMover{
		Log: log, Move: move, Partitions: membership.Partitions, Partition: membership.Partition, Progress: progress.show,
	}
	report, err := mover.Run(c.Context)
	progress.Clear()
	fmt.Fprintf(os.Stderr, "moved %s (%s)\n", countFiles(report.Files), comms.FormatSize(report.Bytes))
	printFileReport(report)
	err = cmp.Or(err, lossError(report))
	if errors.Is(err, transfer.ErrUnchecked) {
		err = fmt.Errorf("%w; repair the rooms, or run px files check --accept-losses", err)
	}
	if err != nil {
		return fmt.Errorf("the move is incomplete: %w; run the same command to resume", err)
	}
	if target == filestore.TierS3 {
		printNote("the files are in %s/%s", s3Config(c).URL, move.Folder())
	} else {
		printNote("the cluster no longer uses %s/%s", s3Config(c).URL, move.Folder())
	}
	return nil
}

// prepareS3 checks that all nodes can use the bucket, and upgrades the storage after a confirmation.
func prepareS3(c *cli.Context, log roomlog.Log) error {
	url := s3Config(c).URL
	if url == "" {
		return cmdline.Usagef("px files move s3 requires --s3-url and credentials, the same as the servers have; see px help storage")
	}
	version, err := log.Version(c.Context)
	if err := cmp.Or(err, probeBucket(c), roomlog.CheckReleases(c.Context, log)); err != nil {
		return err
	}
	if err := checkNodesUseBucket(c, log); err != nil {
		return err
	}
	effect := "this moves all files to " + url + ", and deletes them from the cluster's disks"
	if err := cmdline.LogAndConfirm(c, "Continue?", effect); err != nil {
		return err
	}
	if version < roomlog.Version6 { // Later versions have other defaults, which this server has not chosen.
		keep := fmt.Sprint(accounts.FileLimitPrefix, comms.MaxFileSize)
		if version < roomlog.Version5 {
			keep += " " + accounts.AccessPublic
		}
		change := comms.ChangeName{User: comms.OperatorUser, Do: comms.SetAccess, Value: keep, Did: comms.NoteFiles}
		if err := sendAccountChange(c, change); err != nil {
			return err
		}
	}
	return roomlog.RequireVersion(c.Context, log, roomlog.Version8)
}

// checkNodesUseBucket returns an error unless all running nodes use the bucket of this command.
func checkNodesUseBucket(c *cli.Context, log roomlog.Log) error {
	nodes, err := roomlog.LiveNodes(c.Context, log)
	for _, node := range nodes {
		if url := s3Config(c).URL; node.Bucket != url && !isSameBucket(c, node.Bucket) {
			return fmt.Errorf("%s %s does not use this bucket: restart it with --s3-url %s", node.Role, node.Name, url)
		}
	}
	return err
}

// auditFiles records an action in the audit log. Only a running cluster can do that, and these commands also repair
// stopped ones, so a failure is a warning.
func auditFiles(c *cli.Context, log roomlog.Log, did string) {
	nodes, err := roomlog.LiveNodes(c.Context, log)
	router := slices.IndexFunc(nodes, func(e roomlog.Entry) bool { return e.Role == string(membership.RoleRouter) })
	if err == nil && router < 0 {
		err = errors.New("the cluster is not running")
	}
	if err == nil && !c.IsSet("router") { // The default address may be another cluster's.
		err = c.Set("router", setup.DialableAddr(nodes[router].Client))
	}
	if err == nil {
		err = sendAccountChange(c, comms.ChangeName{User: comms.OperatorUser, Do: comms.NoteFiles, Value: did})
	}
	if err != nil {
		printNote("warning: cannot record this action in the audit log: %v", err)
	}
}
