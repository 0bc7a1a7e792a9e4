package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/gateway/webd"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/wsconn"
	"positivity-exchange/resources/ctxtime"
)

// certificateTimeout is how long px setup waits for the gateway's first certificate.
const certificateTimeout = 90 * time.Second

func setupCommand() *cli.Command {
	return &cli.Command{
		Name: "setup", Usage: "set up a private server with the installed package",
		UsageText: "px setup [OPTIONS]\nexample: sudo px setup --url https://chat.example.org --acme\n" +
			"example: sudo px setup --machine 10.0.0.1\nexample: sudo px setup --join TOKEN\nexample: sudo px setup --restore DIR",
		Description: "px setup creates a private server, adds the web settings to " + packageConfig + ", enables and starts the " +
			"systemd units, and prints a link. Whoever opens the link becomes the operator, and names the team. The link " +
			"works once, for a day.\n\nRepeat the command to finish an interrupted setup, or to replace an unused link. " +
			"With another --url, it changes the domain, and keeps serving the old one until --retire-url. " +
			"Without the package, use px up --setup.\n\nSee px help setup.md.",
		Flags: slices.Concat([]cli.Flag{
			&cli.StringFlag{Name: "url", Usage: "public `URL` of the web client; required unless " + packageConfig + " has it"},
			retireURLFlag(),
			&cli.StringFlag{Name: "listen", Usage: "listen for browsers on `ADDR` (default: the port of --url; for an https URL " +
				"without --acme, " + proxiedWebAddr + ", where your reverse proxy must forward to)"},
			&cli.StringFlag{Name: "machine", Usage: "print a join token for other machines, " +
				"which reach this one at `ADDR`; optional with --join"},
			&cli.StringFlag{Name: "join", Usage: "add this machine to the server that printed `TOKEN`"},
			&cli.StringFlag{Name: "restore", Usage: "restore the newest backup in `DIR`, a copy of /var/lib/px-backup, " +
				"with its configuration; or the export with that path"},
		}, acmeFlags("url"), cmdline.Hide(append(storageAccessFlags(), routerFlag())...)), // set by loadPackageConfig
		Action: withoutArgs(func(c *cli.Context) error {
			config, err := configForSetup(c)
			if err != nil {
				return err
			}
			if c.IsSet("restore") {
				return packageAttempt().run(c, config, runSetupRestore)
			}
			return packageAttempt().run(c, config, runSetup)
		}),
	}
}

// runSetup runs the steps of px setup. Each may be repeated, and no unit is enabled before the storage is private.
func runSetup(c *cli.Context, config unitConfig) error {
	state, err := machine.Load(c.String("data"))
	if err != nil {
		return err
	}
	if c.IsSet("join") {
		return runSetupJoin(c, config, state)
	}
	if err := checkHasRouter(c, config, state); err != nil {
		return err
	}
	if done, err := changeDomain(c, config, state); done || err != nil {
		return err
	}
	settings, err := missingSettings(c, config)
	if err != nil {
		return err
	}
	growth, err := machineSettings(c, config, state)
	if err != nil {
		return err
	}
	settings = append(settings, growth...)
	isSetUp, err := preparePackageStorage(c)
	if err != nil {
		return err
	}
	if !isSetUp && state == nil {
		settings = append(settings, newServerSettings(config)...)
	}
	if err := packageAttempt().add(c, config, settings); err != nil {
		return err
	}
	announceWebPush(c.App.ErrWriter, settings)
	// Joining machines copy the settings with which px-machine was started, so --machine always restarts it.
	grows := c.String("machine") != ""
	if err := startUnits(c, config, state, grows || !isSetUp || len(settings) > 0); err != nil {
		return err
	}
	if err := awaitCertificate(c, config); err != nil {
		return err
	}
	web := config.flag(c.App, "web", "url")
	if !isSetUp {
		err = printSetupLink(c.Context, c, c.String("router"), "", strings.TrimRight(web, "/"))
	} else if !grows {
		fmt.Fprintf(c.App.ErrWriter, "px: the server is already set up, and runs at %s; sudo px invite creates an invitation\n", web)
	}
	if err != nil || !grows {
		return err
	}
	return withMachines(printSetupToken)(c)
}

// configForSetup returns the package's configuration, if px setup can run on this host.
func configForSetup(c *cli.Context) (unitConfig, error) {
	if !exists(packageConfig) || !exists("/run/systemd/system") {
		return nil, fmt.Errorf("px setup requires the .deb or .rpm package, with its %s, and systemd; without them, run px up --setup", packageConfig)
	}
	config := unitConfigOf(c)
	if config == nil {
		return nil, errors.New("px setup requires root privileges; run it with sudo")
	}
	for _, flag := range []string{"data", "store"} {
		if c.String(flag) != config.nodeFlag(c.App, flag) {
			return nil, cmdline.Usagef("px setup uses the storage of the units: set %s in %s, and nowhere else", cmdline.EnvName(flag), packageConfig)
		}
	}
	return config, nil
}

// joinsCluster reports whether the configuration has a join token.
func joinsCluster(app *cli.App, config unitConfig) bool {
	return config.flag(app, "up", "join-file") != "" || machine.IsToken(config.flag(app, "up", "join"))
}

// checkHasRouter returns an error if the units would run no router with access to the rooms.
func checkHasRouter(c *cli.Context, config unitConfig, state *machine.State) error {
	switch {
	case state == nil && joinsCluster(c.App, config):
		return errors.New("this machine has not joined its cluster yet; run px setup --join TOKEN")
	case state != nil && state.Self().NoStore:
		return errors.New("this machine has no router, because it joined with --no-store; run px setup on another machine")
	}
	return nil
}

// preparePackageStorage creates the private storage as the package's user, and reports whether it has an operator.
func preparePackageStorage(c *cli.Context) (isSetUp bool, err error) {
	if err := createPackageData(c.String("data")); err != nil {
		return false, err
	}
	if err := switchToDataOwner(c.String("data")); err != nil {
		return false, err
	}
	cfg := storeConfig(c)
	if cfg.Logger, err = loggerTo(c, os.Stderr); err != nil {
		return false, err
	}
	defer startWaitNotice(c, "waiting for storage at "+cfg.StoreLocation()).Stop()
	err = prepareStorage(c.Context, cfg)
	if isSetUp = errors.Is(err, accounts.ErrSetUp); isSetUp {
		err = nil
	}
	return isSetUp, errors.Join(err, service.SwitchBack())
}

// prepareStorage opens the storage for app.PrepareSetup.
func prepareStorage(ctx context.Context, cfg app.Config) error {
	log, err := app.OpenLog(cfg)
	if err != nil {
		return err
	}
	return errors.Join(app.PrepareSetup(ctx, log), log.Close())
}

// startUnits enables the units and starts them one at a time. With restart, running units read their settings again.
// state is nil unless the data directory already belongs to a machine.
func startUnits(c *cli.Context, config unitConfig, state *machine.State, restart bool) error {
	units := []string{"px-shard@s1", "px-shard@s2", "px-router"}
	becomesMachine := state == nil && (joinsCluster(c.App, config) || config.flag(c.App, "up", "machine") != "")
	if becomesMachine {
		if err := retireNodeUnits(c.Context); err != nil {
			return err
		}
	}
	if becomesMachine || state != nil || config.usesMachineUnit() {
		units = []string{"px-machine"}
	}
	units = append(units, "px-web", "px-backup.timer")
	fmt.Fprintln(c.App.ErrWriter, "px: starting", strings.Join(units, ", "))
	if err := systemctl(c.Context, append([]string{"enable"}, units...)...); err != nil {
		return err
	}
	verb := "start"
	if restart {
		verb = "restart"
	}
	for _, unit := range units {
		if err := systemctl(c.Context, verb, unit); err != nil {
			return fmt.Errorf("%w; find the cause with journalctl -u %s, and then repeat this command", err, unit)
		}
	}
	return nil
}

func systemctl(ctx context.Context, args ...string) error {
	out, err := exec.CommandContext(ctx, "systemctl", args...).CombinedOutput()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		first, _, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
		return fmt.Errorf("systemctl %s failed (%w): %s", strings.Join(args, " "), err, strings.TrimSuffix(first, "."))
	}
	return nil
}

// awaitCertificate waits until a gateway with --acme has its certificate, without which no link would open. It looks
// for the file, because the port of a second machine is closed until the third has joined.
func awaitCertificate(c *cli.Context, config unitConfig) error {
	web := func(flag string) string { return config.flag(c.App, "web", flag) }
	if web("acme") != "true" {
		return nil
	}
	origin, err := wsconn.Origin(strings.ToLower(strings.TrimRight(web("url"), "/")))
	if err != nil {
		return err
	}
	host := strings.TrimSuffix(origin.Hostname(), ".")
	authority := hostOf(cmp.Or(web("acme-directory"), webd.DefaultACMEDirectory))
	file := filepath.Join(cmp.Or(web("data"), c.String("data")), machine.ACMEDir, authority, host)
	fmt.Fprintln(c.App.ErrWriter, "px: waiting for a TLS certificate for", host)
	ctx, cancel := context.WithTimeout(c.Context, certificateTimeout)
	defer cancel()
	for ctxtime.Sleep(ctx, 250*time.Millisecond) == nil {
		if exists(file) {
			return nil
		}
	}
	return cmp.Or(c.Context.Err(), fmt.Errorf("the server runs, but has no certificate for %s; journalctl -u px-web shows why. "+
		"Check that the name points to this server and that port 443 is open, and then repeat this command", host))
}

// hostOf returns the host name in a URL, or "" if the URL is invalid.
func hostOf(text string) string {
	u, err := url.Parse(text)
	if err != nil {
		return ""
	}
	return u.Hostname()
}
