package main

import (
	"cmp"
	"fmt"
	"os"
	"slices"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/transfer"
)

// px files lets an operator choose where a running cluster keeps its uploaded files.

func filesCommand() *cli.Command {
	flags := func() []cli.Flag {
		return slices.Concat(cmdline.ConfirmFlags(), secretOnlyFlags(), storeFlags(), []cli.Flag{logLevelFlag("warn")})
	}
	return &cli.Command{
		Name: "files", Usage: "move uploaded files to or from an S3 bucket",
		UsageText:   "px files COMMAND [OPTIONS]\nexample: px files move s3",
		Description: "Run these commands on a server, with the same S3 settings. See px help s3.",
		Subcommands: []*cli.Command{{
			Name: "move", Usage: "move all uploaded files while users chat",
			UsageText: "px files move [OPTIONS] s3|embedded\nexample: px files move s3\nexample: px files move embedded",
			Description: "New uploads go to the target at once. px verifies the copy of each file, and then deletes the original. " +
				"After an interruption, run the command again.\n\n" +
				"The first move to S3 upgrades the storage to version 8, which releases up to 0.9.0 cannot open.",
			Flags: flags(), Action: moveFiles,
		}, {
			Name: "claim", Usage: "let this cluster delete its files in S3 again",
			UsageText: "px files claim [OPTIONS]\nexample: px files claim",
			Description: "A copy of a cluster deletes nothing in the bucket. Run this command if the copy has permanently replaced " +
				"the original, as after a move to another server. Never run it on a test or staging copy.",
			Flags: flags(), Action: withoutArgs(claimFiles),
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
	printNote("this cluster has claimed its files in the bucket")
	return nil
}

func moveFiles(c *cli.Context) error {
	target := filestore.Tier(c.Args().First())
	if c.NArg() != 1 || (target != filestore.TierS3 && target != filestore.TierEmbedded) {
		return cmdline.Usagef("px files move requires one target: s3 or embedded")
	}
	log, err := openAsNode(c)
	if err != nil {
		return err
	}
	defer log.Close()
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
	move, err := roomlog.Tiered(log).BeginMove(c.Context, target, func() {
		printNote("waiting a minute, until any move in the other direction has stopped")
	})
	if err != nil {
		return fmt.Errorf("%w; see px help s3", err)
	}
	if move == nil {
		printNote("all files are already embedded")
		return nil
	}
	move.SpoolDir = c.String("data")
	progress := &transferProgress{ProgressLine: cmdline.NewProgressLine(os.Stderr)}
	mover := transfer.FileMover{Log: log, Move: move, Partition: membership.Partition, Progress: progress.show}
	report, err := mover.Run(c.Context)
	progress.Clear()
	fmt.Fprintf(os.Stderr, "moved %s (%s)\n", countFiles(report.Files), comms.FormatSize(report.Bytes))
	printFileReport(report)
	if err == nil && len(report.Lost) > 0 {
		err = fmt.Errorf("there is no intact copy of %s; %s", countFiles(len(report.Lost)), lostFilesAdvice)
	}
	if err != nil {
		return fmt.Errorf("the move is incomplete: %w; run the same command to resume", err)
	}
	if target == filestore.TierS3 {
		printNote("the files are in %s/%s", s3Config(c).URL, move.Folder())
	}
	return nil
}

// prepareS3 checks that all nodes can use the bucket, and upgrades the storage after a confirmation.
func prepareS3(c *cli.Context, log roomlog.Log) error {
	url := s3Config(c).URL
	if url == "" {
		return cmdline.Usagef("px files move s3 requires --s3-url and credentials, the same as the servers have; see px help s3")
	}
	version, err := log.Version(c.Context)
	if err := cmp.Or(err, probeBucket(c), roomlog.CheckNodeVersions(c.Context, log, roomlog.Version8)); err != nil {
		return err
	}
	nodes, err := roomlog.LiveNodes(c.Context, log)
	if err != nil {
		return err
	}
	for _, node := range nodes {
		if node.Bucket != url {
			return fmt.Errorf("%s %s does not use this bucket: restart it with --s3-url %s", node.Role, node.Name, url)
		}
	}
	effects := []string{"this moves all files to " + url + ", and deletes them from the cluster's disks"}
	if version < roomlog.Version8 {
		effects = append(effects, "this upgrades the storage to version 8, which releases up to 0.9.0 cannot open")
	}
	if err := cmdline.LogAndConfirm(c, "Continue?", effects...); err != nil {
		return err
	}
	if version < roomlog.Version6 { // Later versions have other defaults, which this server has not chosen.
		keep := fmt.Sprint(accounts.FileLimitPrefix, comms.MaxFileSize)
		if version < roomlog.Version5 {
			keep += " " + accounts.AccessPublic
		}
		if err := sendAccountChange(c, comms.ChangeName{User: comms.OperatorUser, Do: comms.SetAccess, Value: keep}); err != nil {
			return err
		}
	}
	return roomlog.RequireVersion(c.Context, log, roomlog.Version8)
}

// restoreIntoBucket gives a restored cluster a new folder if its original has used S3, because the files may not fit on
// its disk.
func restoreIntoBucket(c *cli.Context) error {
	if s3Config(c).URL == "" {
		return nil
	}
	log, err := openStorageWith(c, openExistingLog)
	if err != nil {
		return err
	}
	defer log.Close()
	version, versionErr := log.Version(c.Context)
	_, revision, err := roomlog.Tiered(log).Embedded.Placement(c.Context)
	if err := cmp.Or(versionErr, err); err != nil || version < roomlog.Version8 || revision > 0 {
		return err
	}
	move, err := roomlog.Tiered(log).BeginMove(c.Context, filestore.TierS3, func() {})
	if err != nil {
		return fmt.Errorf("the rooms were imported, but no files: %w; repeat the command, or use --s3-url off", err)
	}
	printNote("restoring the files to the new folder %s/%s", s3Config(c).URL, move.Folder())
	return nil
}
