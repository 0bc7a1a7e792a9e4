package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/gateway/webd"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/agent"
	"positivity-exchange/cmd/internal/ops/admin"
	"positivity-exchange/cmd/internal/ops/setup"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/transfer"
)

// setupHost is the setup.Host and the setup.Probes of px setup. It reaches the storage and the cluster as the other
// administrative commands do.
type setupHost struct {
	setup.System
	c *cli.Context
}

func newSetupHost(c *cli.Context) setupHost {
	data := c.String("data")
	asOwner := func(f func() error) error {
		if err := createPackageData(data); err != nil {
			return err
		}
		if err := cmp.Or(switchToDataOwner(data), service.SwitchToOwner(data)); err != nil {
			return err
		}
		return errors.Join(f(), service.SwitchBack())
	}
	return setupHost{setup.System{Disk: setup.Disk{Data: data, AsOwner: asOwner, Stderr: c.App.ErrWriter}}, c}
}

func (h setupHost) Do(ctx context.Context, step setup.Step) error {
	switch args := step.Args; step.Op {
	case setup.Confirm:
		return h.confirm(args[0], args[1:])
	case setup.InstallSecret:
		dir, name := filepath.Split(args[0])
		return createForPackageUser(args[0], func() error { return machine.WriteFile(dir, name, args[1]) })
	case setup.PrepareStorage:
		create := func(cfg app.Config) (roomlog.Log, error) {
			cfg.AnyCluster = false // The storage must belong to the units' cluster.
			return app.OpenLog(cfg)
		}
		return h.withStorage(create, func(log roomlog.Log) error { return app.PrepareSetup(ctx, log) })
	case setup.PrintReplicas:
		return h.printReplicas()
	case setup.ExportReplicas:
		return h.AsOwner(func() error { return h.exportReplicas(args[0], args[1]) })
	case setup.Import:
		return h.importExport(args[0], args[1], args[2])
	case setup.PrintLink:
		return printSetupLink(ctx, h.c, h.c.String("router"), "", args[0])
	case setup.PrintOperators:
		return h.withStorage(openExistingLog, h.printOperators)
	case setup.PrintToken:
		return withMachines(printSetupToken)(h.c)
	}
	return h.System.Do(ctx, step)
}

func (h setupHost) CheckAddress(host string) error {
	listener, err := membership.Listen(net.JoinHostPort(host, "0"))
	if err != nil {
		return err
	}
	return listener.Close()
}

func (h setupHost) CheckACME(web *url.URL) (err error) {
	if h.c.Bool("acme") {
		_, err = acmeCertificate(h.c, "url", webd.Options{URL: web, Logger: slog.New(slog.DiscardHandler)})
	}
	return err
}

func (h setupHost) HasOperator() (bool, error) {
	if h.c.String("store") == "" && !exists(h.Data) { // withStorage would create the directory.
		return false, nil
	}
	err := h.withStorage(openExistingLog, func(log roomlog.Log) error { return app.CheckSetup(h.c.Context, log) })
	_, isMissing := errors.AsType[roomlog.MissingError](err)
	hasOperator := errors.Is(err, accounts.ErrSetUp)
	if hasOperator || isMissing || errors.Is(err, accounts.ErrNotSetUp) { // PrepareSetup rejects the last, unless it is unused.
		return hasOperator, nil
	}
	return false, err
}

func (h setupHost) RunningURL() string {
	if h.Do(h.c.Context, setup.Step{Op: setup.Systemctl, Args: []string{"is-active", "px-router", "px-machine"}}) != nil {
		return ""
	}
	return clusterWebURL(h.c)
}

func (h setupHost) Offer(token machine.Token, replaces string) (machine.Setup, error) {
	offer, err := agent.FetchSetup(h.c.Context, token, replaces)
	return offer, markIfPermanent(err)
}

func (h setupHost) OwnOffer() (offer machine.Setup, err error) {
	err = withMachines(func(_ *cli.Context, machines *admin.Machines) error {
		offer, err = h.Offer(machines.NewToken(time.Now().Add(time.Minute)), "")
		return err
	})(h.c)
	return offer, err
}

func (h setupHost) RunningStores(state machine.State) (running []string, err error) {
	down, err := agent.DownStores(h.c.Context, storeConfig(h.c), state)
	for _, m := range state.Roster.Stores() {
		if err == nil && m.Name != state.Name && !slices.Contains(down, m.Name) {
			running = append(running, m.Name)
		}
	}
	return running, err
}

// confirm does not take a missing terminal, as with ssh HOST COMMAND, for consent.
func (h setupHost) confirm(question string, effects []string) error {
	if err := cmdline.LogAndConfirm(h.c, question, effects...); err != nil {
		return err
	}
	if !cmdline.Prompts(h.c) && !h.c.Bool("yes") {
		return errors.New("nothing was done; run this command in a terminal, or add --yes")
	}
	return nil
}

// withStorage uses the storage as the package's user.
func (h setupHost) withStorage(open func(app.Config) (roomlog.Log, error), use func(roomlog.Log) error) error {
	defer startWaitNotice(h.c, "waiting for storage at "+storeConfig(h.c).StoreLocation()).Stop()
	return h.AsOwner(func() error {
		log, err := openStorageWith(h.c, open)
		if err != nil {
			return err
		}
		return errors.Join(use(log), log.Close())
	})
}

// printReplicas prints what exportReplicas would use. px may still run here, but stores nothing without the others.
func (h setupHost) printReplicas() error {
	var replicas *agent.StoppedReplicas
	open := func(cfg app.Config) (_ roomlog.Log, err error) {
		replicas, err = agent.OpenSurvivors(h.c.Context, cfg, h.c.StringSlice("survivor"), h.Data)
		return replicas, err
	}
	return h.withStorage(open, func(roomlog.Log) error {
		losses, err := replicas.Losses(h.c.Context)
		for _, source := range replicas.Sources() {
			printNote("%s", source)
		}
		for _, loss := range losses {
			printNote("warning: %s", loss)
		}
		return err
	})
}

// exportReplicas exports the replicas of the stopped machines. If they are damaged, the operator must accept the loss.
func (h setupHost) exportReplicas(export, files string) error {
	if err := os.MkdirAll(files, 0o700); err != nil {
		return err
	}
	var stopped *agent.StoppedReplicas
	open := func(cfg app.Config) (log roomlog.Log, err error) {
		if stopped, err = agent.OpenIfStopped(h.c.Context, cfg, h.c.StringSlice("survivor"), filepath.Dir(export)); stopped == nil {
			return nil, cmp.Or(err, errors.New("the cluster has a majority again"))
		}
		return stopped, nil
	}
	var losses []string
	write := func(ctx context.Context, log roomlog.Log, _ string, opts transfer.Options) (transfer.Summary, error) {
		if err := requireRooms(ctx, log); err != nil {
			return transfer.Summary{}, err
		}
		opts.Losses = stopped.Losses
		sum, err := transfer.ExportFile(ctx, log, export, opts)
		if incomplete, ok := errors.AsType[*transfer.IncompleteError](err); ok {
			losses, err = incomplete.Losses, nil
		}
		if err == nil { // The import lists the files that are missing.
			_, err = transfer.ExportFiles(ctx, log, filestore.Dir{Path: files}, transfer.Options{Partitions: opts.Partitions})
		}
		return sum, err
	}
	if err := runTransfer(h.c, "exported", open, write); err != nil || len(losses) == 0 {
		return err
	}
	return h.confirm("Continue with these losses? A backup may have more.", losses)
}

// importExport resumes an interrupted import, and rejects storage that a node has used. Missing files are only reported.
func (h setupHost) importExport(export, files, secretFile string) error {
	return importBackup(h.c, export, files, secretFile, h.AsOwner)
}

// importBackup restores an export, and only warns of missing uploads. asOwner runs the part that writes.
func importBackup(c *cli.Context, export, files, secretFile string, asOwner func(func() error) error) error {
	in, err := os.Open(export) // The data's owner may have no access to the backup.
	if err != nil {
		return err
	}
	defer in.Close()
	from := importSource{files: files}
	if secretFile != "" {
		if from.secret, err = membership.ReadSecret("", secretFile, ""); err != nil {
			return err
		}
	}
	load := func(ctx context.Context, log roomlog.Log, _ string, opts transfer.Options) (transfer.Summary, error) {
		sum, err := transfer.Import(ctx, log, in, opts)
		if err != nil {
			return sum, err
		}
		return sum, app.ResumeSettings(ctx, log) // The backup may be from a cluster that px import has restored.
	}
	return asOwner(func() error {
		err := importFrom(c, from, "imported", app.OpenLog, load)
		if errors.Is(err, errLostFiles) {
			printNote("warning: %v", err)
			return nil
		}
		return err
	})
}

func (h setupHost) printOperators(log roomlog.Log) error {
	operators, err := app.Operators(h.c.Context, log)
	switch {
	case err != nil:
	case len(operators) == 0:
		fmt.Fprintln(h.Stderr, "px: the server has no operator; to grant the role, run sudo px operator add NAME")
	default:
		fmt.Fprintf(h.Stderr, "px: the operators are: %s. If you have lost your devices, "+
			"run sudo px user recover NAME, sign in, and run sudo px operator add NAME\n", strings.Join(operators, ", "))
	}
	return err
}

func printSetupToken(c *cli.Context, machines *admin.Machines) error {
	fmt.Fprintf(c.App.ErrWriter, "px: within %s, run sudo px setup --join TOKEN on each new machine; replication requires three. "+
		"Keep this token private:\n", cmdline.ShortDuration(defaultTokenLifetime))
	_, err := fmt.Fprintln(c.App.Writer, machines.NewToken(time.Now().Add(defaultTokenLifetime)).Encode())
	return err
}
