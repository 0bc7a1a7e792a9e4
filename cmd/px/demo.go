package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/access"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/tui"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/load/demo"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
)

// demoCommand returns px demo. Its flags ignore environment variables, which are meant for real clusters.
func demoCommand() *cli.Command {
	return &cli.Command{
		Name: "demo", Usage: "run a temporary cluster that demonstrates failover", UsageText: "px demo [OPTIONS]\nexample: px demo --user ada",
		Description: "The demo starts five shard processes and some simulated users, and opens the client in the room #demo. To control the cluster, send one of these " +
			"messages in #demo: \"kill s2\", \"freeze s3\", \"drain s1\", \"add\", \"heat\", \"status\" or \"help\". Names such as s2 identify the shards. A bot then reports how many rooms moved, how long #demo " +
			"was unavailable and how many messages were lost. The demo uses a temporary directory and free ports, ignores all PX_ " +
			"variables, and removes its files when it exits.\n\n" +
			"To let other users join, pass --web, --listen or --ssh. Each run has a new SSH host key, so ssh may warn about it. " +
			"Commands run one at a time, and never stop the last shard. Messages expire after an hour, so the demo can run for days.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "user", Usage: "log in to the client as `NAME` (default: the username last used in px client, else your OS login name)"},
			&cli.StringFlag{Name: "listen", Usage: "listen for clients on `ADDR`, so that other users can join the demo. Their clients need to reach only this port (default: localhost only)"},
			&cli.StringFlag{Name: "public", Usage: "`ADDR` at which other users reach the demo. Set this flag if that address differs from --listen, for example when the demo runs in a container"},
			&cli.StringFlag{Name: "ssh", Usage: "run the SSH gateway on `ADDR` (default: off)"},
			&cli.StringFlag{Name: "web", Usage: "run the web gateway on `ADDR`, with plain HTTP (default: a free port on localhost)"},
			&cli.BoolFlag{Name: "no-client", Usage: "print the demo bot's reports instead of opening the client; the default without a terminal", DisableDefaultText: true},
		},
		Action: runDemo,
	}
}

// checkDemoReachable returns a usage error if other users could not connect with these options.
func checkDemoReachable(opts demo.Options) error {
	if why := valueProblem("listen", opts.SSH); why != "" {
		return cmdline.Usagef("--ssh %q: %s", opts.SSH, why)
	}
	host, _, _ := net.SplitHostPort(opts.Listen) // checkFlags has already rejected an invalid address
	switch {
	case opts.Public != "" && opts.Listen == "":
		return cmdline.Usagef("--public requires --listen")
	case opts.Public != "":
		return checkPublicAddr(opts.Public)
	case opts.Listen != "" && (host == "" || net.ParseIP(host).IsUnspecified()):
		return cmdline.Usagef("--listen %s is not an address that other users can connect to; use an address of this machine, or add --public HOST:PORT", opts.Listen)
	}
	return nil
}

func runDemo(c *cli.Context) (err error) {
	opts := demo.Options{Listen: c.String("listen"), Public: c.String("public"), SSH: c.String("ssh"), Web: c.String("web")}
	if err := cmp.Or(cmdline.NoArgs(c), checkDemoReachable(opts)); err != nil {
		return err
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	withClient := opensClient(c)
	if withClient {
		service.NeverSuspend() // Suspending would also stop the demo's host bot and the simulated users.
	} else {
		service.HandleReload(c.Context, func() {})
		opts.OnReport = func(text string) { fmt.Println(markup.Clean(text)) }
	}
	fmt.Fprintln(os.Stderr, "px: starting five shards, a router and simulated users")
	d, err := demo.Start(c.Context, program, opts)
	if err != nil {
		return ignoreCanceled(c.Context, err)
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	hints := demoHints(d, service.SelfCommand())
	if !withClient {
		fmt.Printf("ready demo client=%s data=%s\n%s\n%s\n%s\n", d.Router, d.Data, hints.AccessInstructions, hints.MonitorInstructions, hints.WebInstructions)
		return d.Run(c.Context)
	}
	ctx, cancel := context.WithCancel(c.Context)
	done := make(chan error, 1)
	go func() {
		done <- d.Run(ctx)
		cancel()
	}()
	err = ignoreCanceled(ctx, runDemoClient(ctx, d, c.String("user"), hints))
	cancel()
	return errors.Join(err, <-done)
}

// demoHints returns the instructions for joining and watching a demo. px is the command that starts this program.
func demoHints(d *demo.Demo, px string) tui.Demo {
	var ways []string
	if d.Public != "" {
		ways = append(ways, fmt.Sprintf("px client --router %s --room %s", d.Public, demo.Room))
	}
	if d.SSH != "" {
		ways = append(ways, access.SSHCommand(publicSSHAddr(d.SSH, d.Public), "NAME")+" and /join "+demo.Room)
	}
	hints := tui.Demo{
		AccessInstructions:  "Other users can join with " + strings.Join(ways, ", or with "),
		MonitorInstructions: fmt.Sprintf("Watch in a second terminal: %s top --router %s --data %s", px, d.Router, d.Data),
		WebInstructions:     "Open in a browser: " + d.Web + "/#" + demo.Room,
		IsOpen:              len(ways) > 0,
	}
	if !hints.IsOpen {
		hints.AccessInstructions = fmt.Sprintf("On this machine, join with %s client --router %s --room %s. To let users join from other machines, start %[1]s demo with --listen, --ssh or --web", px, d.Router, demo.Room)
	}
	return hints
}

// runDemoClient runs the client with the user's key bindings and colours. The client stores its state and cache in
// the demo's directory.
func runDemoClient(ctx context.Context, d *demo.Demo, user string, hints tui.Demo) error {
	config, err := profile.LoadConfig("")
	opts := tui.Options{
		Config: config, Routers: []string{d.Router}, Room: demo.Room, RunsCluster: true, Demo: &hints, Public: d.Public, SSH: publicSSHAddr(d.SSH, d.Public),
		Web: d.Web, Command: service.SelfCommand(), NoColor: os.Getenv("NO_COLOR"),
		User: cmp.Or(user, config.User, profile.LastUser(), loginName()),
	}
	if err != nil {
		opts.Warning = err.Error()
	}
	for _, variable := range []string{"XDG_STATE_HOME", "XDG_CACHE_HOME"} {
		if err := os.Setenv(variable, filepath.Join(d.Dir, strings.ToLower(variable))); err != nil {
			return err
		}
	}
	return tui.Run(ctx, opts)
}

// loginName returns the user's system login name. It returns "" if that is not a valid px username, so that the
// client prompts for one.
func loginName() string {
	name := strings.ToLower(os.Getenv("USER"))
	if comms.CheckUserName(name) != nil {
		return ""
	}
	return name
}
