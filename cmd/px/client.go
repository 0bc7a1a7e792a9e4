package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"strings"

	"github.com/urfave/cli/v2"
	xterm "golang.org/x/term"

	"positivity-exchange/client/access"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/tui"
	"positivity-exchange/client/tui/term"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms/wsconn"
	"positivity-exchange/resources/contain"
)

func clientCommand() *cli.Command {
	return &cli.Command{
		Name: "client", Usage: "open the chat client",
		UsageText: "px client [OPTIONS] [ROOM | LINK]\nexample: px client --user ada --room general\n" +
			"example: px client https://chat.example.org",
		Description: "LINK is the server's URL, an invitation or device link, or a link to a message. " +
			"Press ? in the client for keyboard shortcuts. See px help clients and px help slash-commands.",
		Flags: []cli.Flag{
			cmdline.Group(connectionHeading, cmdline.StringFlag("router", "", routerUsage+" (default: the router in the configuration file, else the user's last one unless input is piped, else localhost:8080)"))[0],
			cmdline.StringFlag("user", "", "log in as `NAME` for this run only. By default, px uses the username in the configuration file, or else the one that you chose when you first started the client. If the file has no username and standard input is not a terminal, px logs in as a guest"),
			cmdline.StringFlag("room", "", "open `ROOM` at startup (default: the room that you last had open, or else the room in the configuration file)"),
			cmdline.BoolFlag("connect", "prompt for the username and the server before connecting"),
			cmdline.BoolFlag("plain", "print plain lines of text instead of the full-screen interface; use this with screen readers and pipes"),
			cmdline.FileFlag("config", "configuration `FILE` (default: "+profile.ConfigPath()+")"),
			cmdline.StringFlag("profile", "", "use the settings in the section [profiles.`NAME`] of the configuration file"),
			cmdline.BoolFlag("check-config", "check the configuration file for errors and exit"),
			cmdline.BoolFlag("print-config", "print a sample configuration with all settings and their defaults, and exit"),
		},
		Action: runClient,
	}
}

func runClient(c *cli.Context) error {
	link, err := applyClientArg(c)
	if err != nil {
		return err
	}
	if c.Bool("print-config") {
		fmt.Print(tui.SampleConfig())
		return nil
	}
	room := "" // if it stays empty, the client opens the last open room or the configured one
	if c.String("room") != "" {
		if room, err = parseRoom(c, c.String("room"), need{}); err != nil {
			return err
		}
	}
	config, err := profile.LoadConfig(c.String("config"))
	configErr := err // The full-screen client prompts about this error; --plain exits with it.
	if err == nil {
		err = tui.CheckKeys(config)
	}
	if c.Bool("check-config") {
		_, noProfile := config.With(c.String("profile"))
		if err = cmp.Or(err, noProfile); err != nil {
			return err
		}
		if config.Where() == "" {
			fmt.Printf("no configuration file at %s; px client --print-config shows the defaults\n", profile.ConfigPath())
			return nil
		}
		fmt.Println("the configuration is fine")
		return nil
	}
	opts := tui.Options{ShowConnectPage: c.Bool("connect"), Command: service.SelfCommand(), MinTimeout: clientTimeout()}
	if link.Server != "" {
		opts.Link = c.Args().First()
	}
	warn := func(err error) { // A warning is displayed, but does not stop the client from starting.
		opts.Warning = strings.TrimPrefix(opts.Warning+"; "+err.Error(), "; ")
	}
	if err != nil {
		warn(err)
	}
	if config, err = config.With(c.String("profile")); err != nil {
		warn(err)
		configErr = errors.Join(configErr, err)
		opts.ShowConnectPage = true // Ask for the user and the router, which the missing profile would have supplied.
	}
	config.Room = strings.TrimPrefix(config.Room, "#")
	if c.IsSet("router") {
		config.Router = c.String("router")
	}
	if c.IsSet("user") {
		config.User = c.String("user")
	}
	if config.Log != "" {
		log, err := service.OpenLogFile(config.Log)
		if err != nil {
			warn(fmt.Errorf("cannot open the log file: %w", err))
		} else {
			defer log.Close()
			opts.Logger = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug}))
		}
	}
	if config.Router == "" {
		opts.RoutersAreDefault = true
		if config.Router, err = lastRouters(c, cmp.Or(config.User, profile.LastUser())); err != nil {
			return err
		}
		if !c.Bool("tls") && c.String("tls-ca") == "" {
			opts.FallbackRouter = defaultRouter
		}
	}
	plain := c.Bool("plain")
	if why := fullScreenUnavailableReason(); why != "" && !plain {
		plain = true
		warn(fmt.Errorf("%s: using line mode, as with --plain", why))
	}
	if plain {
		if configErr != nil {
			return configErr // With a broken configuration, messages could go to the wrong cluster or under the wrong name.
		}
		if opts.Warning != "" {
			fmt.Fprintln(os.Stderr, "px:", opts.Warning)
		}
		config.Room = cmp.Or(room, config.Room)
		return runPlain(c, config, link, opts.RoutersAreDefault && c.String("profile") == "")
	}
	if opts.TLS, err = clientTLS(c); err != nil {
		return err
	}
	if opts.Trust, err = caCertSource(c); err != nil {
		return err
	}
	if opts.Routers, err = parseRouters(config.Router); err != nil {
		return err
	}
	opts.Config, opts.User, opts.Room = config, config.User, room
	var panics bytes.Buffer // The screen would hide standard error.
	contain.SetLogger(cmp.Or(opts.Logger, slog.New(slog.NewTextHandler(&panics, nil))))
	defer func() { fmt.Fprint(os.Stderr, panics.String()) }()
	return ignoreCanceled(c.Context, tui.Run(c.Context, opts))
}

// applyClientArg sets the flags for which the argument of px client stands. It returns the zero Link unless the argument
// is a link.
func applyClientArg(c *cli.Context) (access.Link, error) {
	if c.NArg() != 1 || !wsconn.IsURL(c.Args().First()) {
		if url := access.GuessURL(c.Args().First()); url != "" {
			return access.Link{}, cmdline.Usagef("%q is not a valid room name; to connect to that server, run px client %s",
				c.Args().First(), url)
		}
		room, err := optionalRoomArg(c)
		if err == nil && c.NArg() == 1 {
			err = c.Set("room", room)
		}
		return access.Link{}, err
	}
	link, err := access.ParseLink(c.Args().First())
	switch {
	case err != nil:
		return link, cmdline.Usagef("%s", err)
	case isOnCommandLine(c, cmdline.FindFlag(c.Command, "router")):
		return link, cmdline.Usagef("px client accepts either a link or --router")
	case link.Room != "":
		err = c.Set("room", link.Room)
	}
	return link, errors.Join(err, c.Set("router", link.Server))
}

// lastRouters returns the routers that a user last used, and restores that connection's TLS flags unless one is
// set now. It returns defaultRouter on the first run, for scripts and with --profile: their behaviour must not depend
// on where a user last chatted.
func lastRouters(c *cli.Context, user string) (string, error) {
	routers, trust := profile.LastRouters(user)
	if routers == "" || c.String("profile") != "" || !xterm.IsTerminal(int(os.Stdin.Fd())) {
		return defaultRouter, nil
	}
	switch {
	case trust == "" || c.IsSet("tls") || c.IsSet("tls-ca"):
		return routers, nil
	case trust == profile.TrustSystem:
		return routers, c.Set("tls", "true")
	}
	if _, err := os.Stat(trust); err != nil {
		return "", fmt.Errorf("the CA file for the last used router, %s, is missing; set --tls-ca, or select another router with --router (%w)", routers, err)
	}
	return routers, c.Set("tls-ca", trust)
}

// fullScreenUnavailableReason returns the reason why the full-screen client cannot run, or "" if it can.
func fullScreenUnavailableReason() string {
	switch name := os.Getenv("TERM"); {
	case !xterm.IsTerminal(int(os.Stdin.Fd())) || !xterm.IsTerminal(int(os.Stdout.Fd())):
		return "input or output is not a terminal"
	case runtime.GOOS != "windows" && !service.HasTerminal(): // as under setsid or su -c
		return "px has no controlling terminal"
	case runtime.GOOS != "windows" && term.IsLineTerminal(name):
		return fmt.Sprintf("the terminal does not support full-screen programs (TERM=%q)", name)
	case runtime.GOOS != "windows" && !term.SupportsTerminal(name):
		return fmt.Sprintf("the terminal type is unknown (TERM=%q; try xterm-256color)", name)
	}
	return ""
}

// upClientOptions returns the options for the client that px up opens.
func upClientOptions(c *cli.Context, router string) tui.Options {
	trust, _ := caCertSource(c) // the nodes have already read the CA file, so its path is valid
	config, err := profile.LoadConfig("")
	opts := tui.Options{Config: config, Routers: []string{router}, Trust: trust, User: c.String("user"), Public: c.String("public"), Command: service.SelfCommand(), MinTimeout: clientTimeout(), NoColor: os.Getenv("NO_COLOR")}
	if opts.User == "" {
		opts.User = config.User
	}
	if err != nil {
		opts.Warning = err.Error()
	}
	return opts
}
