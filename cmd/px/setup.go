package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/resources/ctxtime"
)

// certificateTimeout is how long px setup waits for the gateway's first certificate.
const certificateTimeout = 90 * time.Second

func setupCommand() *cli.Command {
	return &cli.Command{
		Name: "setup", Usage: "set up a private server with the installed package",
		UsageText: "px setup [OPTIONS]\nexample: sudo px setup --url https://chat.example.org --acme",
		Description: "px setup creates a private server, adds the web settings to " + packageConfig + ", enables and starts the " +
			"systemd units, and prints a link. Whoever opens the link becomes the operator, and names the team. The link " +
			"works once, for a day.\n\nRepeat the command to finish an interrupted setup, or to replace an unused link. " +
			"Without the package, use px up --setup.\n\nSee px help setup.md.",
		Flags: slices.Concat([]cli.Flag{
			&cli.StringFlag{Name: "url", Usage: "public `URL` of the web client; required unless " + packageConfig + " has it"},
			&cli.StringFlag{Name: "listen", Usage: "listen for browsers on `ADDR` (default: the port of --url; for an https URL " +
				"without --acme, " + proxiedWebAddr + ", where your reverse proxy must forward to)"},
		}, acmeFlags("url"), cmdline.Hide(append(storageAccessFlags(), routerFlag())...)), // set by loadPackageConfig
		Action: withoutArgs(runSetup),
	}
}

// runSetup runs the steps of px setup. Each may be repeated, and no unit is enabled before the storage is private.
func runSetup(c *cli.Context) error {
	config, err := configForSetup(c)
	if err != nil {
		return err
	}
	settings, err := missingSettings(c, config)
	if err != nil {
		return err
	}
	units, err := nodeUnits(c, config)
	if err != nil {
		return err
	}
	isSetUp, err := preparePackageStorage(c)
	if err != nil {
		return err
	}
	if err := addSettings(packageConfig, config, settings); err != nil {
		return err
	}
	announceWebPush(c.App.ErrWriter, settings)
	units = append(units, "px-web", "px-backup.timer")
	if err := startUnits(c, units, !isSetUp || len(settings) > 0); err != nil {
		return err
	}
	web := config.flag(c.App, "web", "url")
	if err := awaitCertificate(c, config, web); err != nil {
		return err
	}
	if isSetUp {
		fmt.Fprintf(c.App.ErrWriter, "px: the server is already set up, and runs at %s; sudo px invite creates an invitation\n", web)
		return nil
	}
	return printSetupLink(c.Context, c, c.String("router"), "", strings.TrimRight(web, "/"))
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

// nodeUnits returns the units that run the shards and the router.
func nodeUnits(c *cli.Context, config unitConfig) ([]string, error) {
	state, err := machine.Load(c.String("data"))
	if err != nil {
		return nil, err
	}
	joins := config.flag(c.App, "up", "join-file") != "" || machine.IsToken(config.flag(c.App, "up", "join"))
	switch {
	case state == nil && joins:
		return nil, errors.New("this machine has not joined its cluster yet; run systemctl enable --now px-machine, and then repeat this command")
	case state != nil && state.Self().NoStore:
		return nil, errors.New("this machine has no router, because it joined with --no-store; run px setup on another machine")
	case state != nil || config.flag(c.App, "up", "machine") != "":
		return []string{"px-machine"}, nil
	}
	return []string{"px-shard@s1", "px-shard@s2", "px-router"}, nil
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
func startUnits(c *cli.Context, units []string, restart bool) error {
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

// awaitCertificate waits until a gateway with --acme has its certificate, without which no link would open.
func awaitCertificate(c *cli.Context, config unitConfig, web string) error {
	u, err := url.Parse(web)
	if err != nil || config.flag(c.App, "web", "acme") != "true" {
		return err
	}
	fmt.Fprintln(c.App.ErrWriter, "px: waiting for a TLS certificate for", u.Hostname())
	ctx, cancel := context.WithTimeout(c.Context, certificateTimeout)
	defer cancel()
	// Nothing is sent, so any certificate will do. This host need not trust the authority.
	dialer := tls.Dialer{Config: &tls.Config{ServerName: u.Hostname(), InsecureSkipVerify: true}}
	addr := cmp.Or(dialableAddr(config.flag(c.App, "web", "listen")), proxiedWebAddr)
	for ctxtime.Sleep(ctx, 250*time.Millisecond) == nil {
		if conn, err := dialer.DialContext(ctx, "tcp", addr); err == nil {
			conn.Close()
			return nil
		}
	}
	return cmp.Or(c.Context.Err(), fmt.Errorf("the server runs, but has no certificate for %s; journalctl -u px-web shows why. "+
		"Check that the name points to this server and that port 443 is open, and then repeat this command", u.Hostname()))
}
