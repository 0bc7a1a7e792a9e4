package main

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/textio"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/ops/chatimport"
	"positivity-exchange/cmd/internal/ops/chatimport/plan"
	"positivity-exchange/cmd/internal/ops/chatimport/source"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/membership"
	"positivity-exchange/resources/atomicfile"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/transfer"
)

// historyFlags are the flags with which px import reads the export of another chat.
func historyFlags() []cli.Flag {
	return cmdline.Group("Other chats", slices.Concat([]cli.Flag{
		&cli.StringFlag{Name: "from", Usage: "import the history of another `CHAT`: slack, discord or mattermost"},
		&cli.StringFlag{Name: "plan", Usage: "`FILE` with the px name and the action for each user and channel. px creates the file, adds missing lines, and keeps your edits"},
		&cli.StringFlag{Name: "download", Usage: "download the files that a Slack export links to, and cache them in `DIR`"},
		cmdline.JSONFlag("print the summary as one JSON object"),
	}, cmdline.ConfirmFlags())...)
}

// checkHistoryFlags rejects flags that belong to the other kind of import.
func checkHistoryFlags(c *cli.Context) error {
	format := c.String("from")
	if format == "" {
		for _, flag := range []string{"plan", "download", "dry-run"} {
			if c.IsSet(flag) {
				return cmdline.Usagef("--%s requires --from; nothing was changed", flag)
			}
		}
		return nil
	}
	for _, flag := range []string{"files", "keep-partial", "backup-secret"} {
		if c.IsSet(flag) {
			return cmdline.Usagef("--%s cannot be used with --from", flag)
		}
	}
	switch {
	case !slices.Contains(source.Formats(), format):
		return cmdline.Usagef("--from %q: use one of %s", format, strings.Join(source.Formats(), ", "))
	case c.IsSet("download") && format != source.Slack:
		return cmdline.Usagef("--download works only with --from slack; other exports must include their files")
	}
	return cmdline.RequireArgs(c, 1, "one zip file, directory or file")
}

// suggestFrom returns a better error than err if the file that px import has rejected is the export of another chat.
func suggestFrom(path string, err error) error {
	archive, openErr := source.Open(path)
	if openErr != nil {
		return err
	}
	defer archive.Close()
	if format := source.Detect(archive); format != "" {
		return fmt.Errorf("%s is the export of another chat: add --from %s, and see px help moving", path, format)
	}
	return err
}

var errImportIntoMachines = errors.New("cannot import into a cluster of several machines: an import requires px to be stopped, " +
	"and the machines then have no storage. Restore a backup on one machine, import there, and then let the others join; " +
	"see px help moving")

// importHistory imports the export of another chat.
func importHistory(c *cli.Context) error {
	cfg := storeConfig(c)
	state, _ := machine.Load(cfg.Data) // Opening the storage reports a damaged file.
	if cfg.Log == "" && state != nil && !state.SQLite {
		if !c.Bool("dry-run") {
			return errImportIntoMachines
		}
		defer fmt.Fprintln(os.Stderr, "px: warning:", errImportIntoMachines) // The plan is still of use.
	}
	progress := &historyProgress{transferProgress: transferProgress{ProgressLine: cmdline.NewProgressLine(os.Stderr)}}
	err := runHistoryImport(c, progress)
	progress.Clear()
	if err != nil && c.Context.Err() != nil {
		fmt.Fprintln(os.Stderr, "px: interrupted: run the same command to resume")
		return service.ErrInterrupted
	}
	return err
}

func runHistoryImport(c *cli.Context, progress *historyProgress) error {
	archive, err := source.Open(c.Args().First())
	if err != nil {
		return err
	}
	defer archive.Close()
	archive.Access = asCaller(c.Args().First())
	choices, err := readPlan(c.String("plan"), c.Bool("dry-run"))
	if err != nil {
		return err
	}
	opts := chatimport.Options{Progress: progress.showStep, Caller: app.SystemAccount()}
	if dir := c.String("download"); dir != "" {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
		cache, err := os.OpenRoot(dir)
		if err != nil {
			return err
		}
		defer cache.Close()
		opts.Downloads = chatimport.NewDownloader(cache, nil)
		opts.Downloads.Access = asCaller(dir)
	}
	log, err := openImportTarget(c)
	if err != nil {
		return err
	}
	if log != nil {
		defer log.Close()
	}
	history, err := chatimport.Load(c.Context, c.String("from"), archive, opts)
	if err != nil {
		return fmt.Errorf("cannot read %s: %w", c.Args().First(), err)
	}
	defer history.Close()
	before := choices.Bytes()
	summary, err := history.Check(c.Context, log, choices)
	progress.Clear()
	if err != nil {
		return err
	}
	if path := c.String("plan"); path != "" && !bytes.Equal(before, choices.Bytes()) {
		if err := service.AsCaller(path, func() error { return savePlan(path, choices) }); err != nil {
			return fmt.Errorf("cannot save the plan: %w", err)
		}
	}
	if err := confirmHistory(c, summary, log == nil); err != nil {
		return err
	}
	if log == nil {
		if err := createPackageData(c.String("data")); err != nil {
			return err
		}
		if log, err = openStorageWith(c, allowUnfinishedImport(app.OpenLog)); err != nil {
			return err
		}
		defer log.Close()
	}
	if summary, err = history.Write(c.Context, log); err != nil {
		return fmt.Errorf("%w; to resume the import, run the same command again", err)
	}
	progress.Clear()
	fmt.Fprintf(os.Stderr, "imported %s; start px, and create links for the new accounts with px user invite --all, "+
		"or add --email to send them\n",
		count(summary.Imported, "message"))
	return nil
}

// asCaller returns a function that accesses path with the permissions of the user who ran sudo px.
func asCaller(path string) func(access func() error) error {
	return func(access func() error) error { return service.AsCaller(path, access) }
}

// savePlan replaces the plan. Under sudo, it gives the file to the calling user, who has to edit it.
func savePlan(path string, p *plan.Plan) error {
	if err := atomicfile.Replace(path, p.Bytes()); err != nil {
		return err
	}
	if uid, err := strconv.Atoi(os.Getenv("SUDO_UID")); err == nil && os.Getuid() == 0 {
		os.Lchown(path, uid, -1) //nolint:errcheck // the user can still edit the file with sudo
	}
	return nil
}

// readPlan reads the plan, which may not exist yet.
func readPlan(path string, isDryRun bool) (*plan.Plan, error) {
	file, err := os.ReadFile(path)
	if path == "" || errors.Is(err, fs.ErrNotExist) {
		return &plan.Plan{}, nil
	}
	if err != nil {
		return nil, err
	}
	p, err := plan.Parse(file)
	if err == nil && len(p.Lines) == 0 && !isDryRun { // The defaults would import the channels that it was to skip.
		err = errors.New("the file has no users or channels, so saving it may have failed; --dry-run fills it again")
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the plan %s: %w", path, err)
	}
	return p, nil
}

// openImportTarget opens the cluster's storage. It returns nil if there is none: only a confirmed import may create it.
func openImportTarget(c *cli.Context) (roomlog.Log, error) {
	log, err := openStorageWith(c, allowUnfinishedImport(openExistingLog))
	if _, isMissing := errors.AsType[roomlog.MissingError](err); isMissing {
		return nil, nil
	}
	if err != nil || c.Bool("dry-run") {
		return log, err
	}
	if err := transfer.CheckAppendable(c.Context, log, membership.Partitions); err != nil {
		return nil, errors.Join(err, log.Close())
	}
	return log, nil
}

// maxQuestions is how many of the plan's open questions are printed.
const maxQuestions = 20

// confirmHistory prints the summary, and returns nil if the import may be written.
func confirmHistory(c *cli.Context, s *chatimport.Summary, createsStorage bool) error {
	lines, path := s.Lines(), c.String("plan")
	if createsStorage {
		lines = append(lines, "there is no cluster in "+storeConfig(c).StoreLocation()+" yet, so the import creates one")
	}
	if path != "" && s.NewLines > 0 {
		lines = append(lines, fmt.Sprintf("added %s to %s", count(s.NewLines, "line"), path))
	}
	for _, question := range s.Questions[:min(len(s.Questions), maxQuestions)] {
		lines = append(lines, "? "+question)
	}
	open := fmt.Sprintf("%s has %s with the action \"?\": edit the file, and run the command again", path, count(len(s.Questions), "line"))
	if path == "" {
		open = "the import requires your decisions: add --plan plan.tsv, and edit that file"
	}
	if len(s.Questions) > 0 && c.Bool("dry-run") {
		lines = append(lines, open)
	}
	if c.Bool("json") {
		if err := printJSON(c, s); err != nil {
			return err
		}
	}
	for _, line := range lines {
		if !c.Bool("json") {
			fmt.Println(textio.OneLine(line))
		}
	}
	switch {
	case c.Bool("dry-run") && c.Bool("json"):
		return cmdline.ErrDryRun
	case len(s.Questions) > 0 && !c.Bool("dry-run"):
		return errors.New("nothing was imported: " + open)
	}
	return cmdline.Confirm(c, fmt.Sprintf("Import %s? This cannot be undone.", count(s.Imported, "message")))
}

// historyProgress shows the progress of each step of an import.
type historyProgress struct {
	transferProgress
	step string
}

func (p *historyProgress) showStep(step string, done, total uint64) {
	if !p.OnTerminal {
		return
	}
	now := time.Now()
	if step != p.step {
		p.step, p.start, p.first = step, now, done
	} else if now.Sub(p.last) < showEvery {
		return
	}
	p.last = now
	if total == 0 {
		p.Set(fmt.Sprintf("%s: %d messages", step, done))
	} else {
		p.Set(step + " " + transferLine(done, total, done-p.first, now.Sub(p.start)))
	}
}
