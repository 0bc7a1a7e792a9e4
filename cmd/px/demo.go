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
	"positivity-exchange/cmd/internal/demo"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
)

// demoCommand returns px demo. Its flags ignore environment variables, which are meant for real clusters.
func demoCommand() *cli.Command {
	return &cli.Command{
		Name: "demo", Usage: "run a cluster in which anybody may kill a shard, and see what that does", UsageText: "px demo [OPTIONS]\nexample: px demo --user ada",
		Description: "Five shards run as processes of their own, simulated people talk, and the client opens in #demo. Say there:\n" +
			"kill s2, freeze s3, drain s1, add, status or help. The room answers how many rooms moved, for how long it paused,\n" +
			"and how many messages were lost. The demo has a temporary directory and free ports, ignores all PX_ variables,\n" +
			"and leaves nothing behind.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "user", Usage: "`NAME` to use in the client (default: yours in px client, else your login's)"},
			&cli.StringFlag{Name: "listen", Usage: "`ADDR` at which friends come in with px client; they need this one port (default: this machine alone)"},
			&cli.StringFlag{Name: "public", Usage: "`ADDR` at which they reach that, if it is another, as from outside a container"},
			&cli.StringFlag{Name: "ssh", Usage: "`ADDR` at which friends come in over ssh (default: nowhere)"},
			&cli.BoolFlag{Name: "no-client", Usage: "serve only, even on a terminal, and print the room's answers", DisableDefaultText: true},
		},
		Action: runDemo,
	}
}

// checkDemoAddrs returns a usage error if other users could not connect with these options.
func checkDemoAddrs(opts demo.Options) error {
	if why := valueProblem("listen", opts.SSH); why != "" {
		return cmdline.Usagef("--ssh %q: %s", opts.SSH, why)
	}
	host, _, _ := net.SplitHostPort(opts.Listen) // checkFlags has already rejected an invalid address
	switch {
	case opts.Public != "" && opts.Listen == "":
		return cmdline.Usagef("--public says where friends reach --listen: add that")
	case opts.Public != "":
		return checkPublicAddr(opts.Public)
	case opts.Listen != "" && (host == "" || net.ParseIP(host).IsUnspecified()):
		return cmdline.Usagef("--listen %s is no address that friends can reach: name one of this machine, or add --public HOST:PORT", opts.Listen)
	}
	return nil
}

func runDemo(c *cli.Context) (err error) {
	opts := demo.Options{Listen: c.String("listen"), Public: c.String("public"), SSH: c.String("ssh")}
	if err := cmp.Or(cmdline.NoArgs(c), checkDemoAddrs(opts)); err != nil {
		return err
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	withClient := !c.Bool("no-client") && fullScreenUnavailableReason() == ""
	if withClient {
		service.NeverSuspend() // Suspending would also stop the demo's host bot and the simulated users.
	} else {
		service.HandleReload(c.Context, func() {})
		opts.OnReport = func(text string) { fmt.Println(markup.Clean(text)) }
	}
	fmt.Fprintln(os.Stderr, "px: starting five shards, a router and simulated people")
	d, err := demo.Start(c.Context, program, opts)
	if err != nil {
		return ignoreCanceled(c.Context, err)
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	hints := demoHints(d, service.SelfCommand())
	if !withClient {
		fmt.Printf("ready demo client=%s data=%s\n%s\n%s\n", d.Router, d.Data, hints.AccessInstructions, hints.MonitorInstructions)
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
		AccessInstructions:  "Friends come in with " + strings.Join(ways, ", or with "),
		MonitorInstructions: fmt.Sprintf("Watch in a second terminal: %s top --router %s --data %s", px, d.Router, d.Data),
		IsOpen:              len(ways) > 0,
	}
	if !hints.IsOpen {
		hints.AccessInstructions = fmt.Sprintf("On this computer, people come in with %s client --router %s --room %s. For friends, start %[1]s demo with --listen or --ssh", px, d.Router, demo.Room)
	}
	return hints
}

// runDemoClient runs the client with the user's key bindings and colours. The client stores its state and cache in
// the demo's directory.
func runDemoClient(ctx context.Context, d *demo.Demo, user string, hints tui.Demo) error {
	config, err := profile.LoadConfig("")
	opts := tui.Options{
		Config: config, Routers: []string{d.Router}, Room: demo.Room, RunsCluster: true, Demo: &hints, Public: d.Public, SSH: publicSSHAddr(d.SSH, d.Public),
		Command: service.SelfCommand(), NoColor: os.Getenv("NO_COLOR"),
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
