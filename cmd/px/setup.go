package main

import (
	"errors"
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/ops/setup"
)

func setupCommand() *cli.Command {
	return &cli.Command{
		Name: "setup", Usage: "set up a private server with the installed package",
		UsageText: "px setup [OPTIONS]\nexample: sudo px setup --url https://chat.example.org --acme\n" +
			"example: sudo px setup --machine 10.0.0.1\nexample: sudo px setup --join TOKEN\n" +
			"example: sudo px setup --join TOKEN --replaces m3f9a01\nexample: sudo px setup --recover\nexample: sudo px setup --restore DIR",
		Description: "px setup creates a private server, adds the web settings to " + packageConfig + ", enables and starts the " +
			"systemd units, and prints a link. Whoever opens the link becomes the operator, and names the team. The link " +
			"works once, for a day.\n\nRepeat the command to finish an interrupted setup, or to replace an unused link. " +
			"With another --url, it changes the domain, and keeps serving the old one until --retire-url. " +
			"Without the package, use px up --setup.\n\nSee px help setup.md, and px help repair for lost machines.",
		Flags: slices.Concat([]cli.Flag{
			&cli.StringFlag{Name: "url", Usage: "public `URL` of the web client; required unless " + packageConfig + " has it"},
			&cli.StringFlag{Name: "retire-url", Usage: "stop serving `URL`, which the server had before a change of --url"},
			&cli.StringFlag{Name: "listen", Usage: "listen for browsers on `ADDR` (default: the port of --url; for an https URL " +
				"without --acme, " + setup.ProxiedWebAddr + ", where your reverse proxy must forward to)"},
			&cli.StringFlag{Name: "machine", Usage: "print a join token for other machines, " +
				"which reach this one at `ADDR`; optional with --join"},
			&cli.StringFlag{Name: "join", Usage: "add this machine to the server that printed `TOKEN`"},
		}, acmeFlags("url"), cmdline.Group("Repair", append([]cli.Flag{
			&cli.StringFlag{Name: "replaces", Usage: "with --join, replace the permanently lost machine `NAME`"},
			&cli.BoolFlag{Name: "recover", DisableDefaultText: true, Usage: "turn this machine, a survivor of its cluster, " +
				"into a single server. px asks first, and keeps the machine's data"},
			survivorFlag("with --recover, "),
			&cli.StringFlag{Name: "restore", Usage: "restore the newest backup in `DIR`, a copy of /var/lib/px-backup, " +
				"with its configuration; or the export with that path"},
		}, cmdline.ConfirmFlags()...)...), cmdline.Hide(append(storageAccessFlags(), routerFlag())...)), // set by loadPackageConfig
		Action: withoutArgs(runSetup),
	}
}

func runSetup(c *cli.Context) error {
	if err := checkPackage(c); err != nil {
		return err
	}
	req, err := setupRequest(c)
	if err != nil {
		return err
	}
	host := newSetupHost(c)
	facts, err := host.Inspect(req, c.App)
	if err != nil {
		return err
	}
	// An unfinished recovery has moved the machine's files to a subdirectory.
	if err := checkNotNested(facts.Data); err != nil && req.Kind != setup.Recover {
		return permanentError{err}
	}
	plan, err := setup.Plan(req, facts, host)
	if err != nil {
		return err
	}
	return setup.Run(c.Context, host, plan, c.App.Writer, c.App.ErrWriter)
}

// checkPackage returns an error unless px setup can run on this host.
func checkPackage(c *cli.Context) error {
	if !exists(packageConfig) || !exists("/run/systemd/system") {
		return fmt.Errorf("px setup requires the .deb or .rpm package, with its %s, and systemd; without them, run px up --setup", packageConfig)
	}
	config, ok := unitConfigOf(c)
	if !ok {
		return errors.New("px setup requires root privileges; run it with sudo")
	}
	for _, flag := range []string{"data", "store"} {
		if c.String(flag) != config.NodeFlag(flag) {
			return cmdline.Usagef("px setup uses the storage of the units: set %s in %s, and nowhere else", cmdline.EnvName(flag), packageConfig)
		}
	}
	return nil
}

func setupRequest(c *cli.Context) (req setup.Request, err error) {
	req = setup.Request{
		Kind: setup.Server, Web: map[string]string{},
		Machine: c.String("machine"), Replaces: c.String("replaces"), Backup: c.String("restore"),
	}
	switch {
	case c.Bool("recover"):
		req.Kind = setup.Recover
		err = rejectCombination(c, "recover", "restore", "join", "machine", "url", "retire-url", "listen", "acme")
	case c.IsSet("restore"):
		req.Kind = setup.Restore
		err = rejectCombination(c, "restore", "join", "machine")
	case c.IsSet("join"):
		req.Kind = setup.Join
		if err = rejectCombination(c, "join", "url"); err == nil {
			req.Token, err = machine.ParseToken(c.String("join"))
		}
	}
	if err == nil && req.Kind != setup.Recover {
		err = cmdline.RejectDryRun(c, "--recover")
	}
	if err != nil {
		return req, markIfPermanent(err)
	}
	if c.IsSet("survivor") && req.Kind != setup.Recover {
		return req, cmdline.Usagef("--survivor requires --recover")
	}
	if c.IsSet("replaces") && (req.Kind != setup.Join || req.Replaces == "") {
		return req, cmdline.Usagef("--replaces requires a name and --join TOKEN; on a running machine, " +
			"sudo px machine list prints the names, and sudo px machine token a token")
	}
	for _, flag := range []string{"listen", "acme", "acme-directory"} {
		if c.IsSet(flag) {
			req.Web[flag] = c.String(flag)
		}
	}
	if req.URL, err = parseWebURL(c, "url"); err == nil {
		req.RetireURL, err = parseWebURL(c, "retire-url")
	}
	return req, err
}
