package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/urfave/cli/v2"
	"golang.org/x/term"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/plain"
	"positivity-exchange/client/profile"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/lineterm"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
)

// runPlain runs line mode. usesLastServer means that config.Router is the result of lastRouters.
func runPlain(c *cli.Context, config profile.Config, link access.Link, usesLastServer bool) (err error) {
	in, user, interactive := io.Reader(os.Stdin), cmp.Or(link.User, config.User), term.IsTerminal(int(os.Stdin.Fd()))
	if interactive && user == "" && link.Code == "" {
		user = profile.LastUser()
	}
	trust, _ := caCertSource(c)        // The login reports an unusable CA file.
	if interactive && usesLastServer { // Nothing else in line mode names the server.
		fmt.Fprintln(os.Stderr, "px: using", formatRouterFlags(config.Router, trust))
	}
	connect := client.Connect
	if interactive && user == "" {
		lines := bufio.NewReader(os.Stdin)
		in = lines // Keep using the buffered reader, which may hold input typed after the user name.
		if user, err = askName(c.Context, lines, link.Code == ""); err != nil {
			return err
		}
		if user != "" {
			connect = func(ctx context.Context, opts client.Options) (*client.Session, error) {
				return registerOrConnectAsGuest(ctx, opts, registerCommandLine(c, config.Router, user))
			}
		}
	}
	if link.Code != "" {
		if user == "" {
			return cmdline.Usagef("an invitation requires a username; pass --user NAME")
		}
		connect = profile.Claim
	}
	s, err := dialWith(c.Context, c, config.Router, client.Options{User: user, Code: link.Code}, connect)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if interactive && user != "" {
		if err := profile.SaveUser(user, user == config.User); err != nil {
			fmt.Fprintln(os.Stderr, "px: cannot save the username:", err)
		}
	}
	// A server that --router has selected is not remembered, so a short visit does not redirect the next start.
	var saveErr error
	switch {
	case interactive && link.Server != "":
		saveErr = profile.SaveRouters(user, []string{link.Server}, trust)
		if s.Own() {
			fmt.Fprintln(os.Stderr, "px:", access.CommandVariables(link.Server, trust, s.User()))
		}
	case interactive && usesLastServer && user != "":
		saveErr = profile.KeepRouters(user, config.Router, trust)
	}
	if saveErr != nil {
		fmt.Fprintln(os.Stderr, "px: cannot save the server's address:", saveErr)
	}
	out, isOnScreen := io.Writer(os.Stdout), term.IsTerminal(int(os.Stdout.Fd()))
	if editor, restore, err := lineterm.OpenLocal(in); err == nil { // Otherwise the input is read as it comes.
		defer restore()
		in = editor
		if isOnScreen {
			out = editor
		}
	}
	err = plain.Run(c.Context, plain.Options{
		Session: s, Room: config.Room, Seq: link.Seq, RoomIsExplicit: c.String("room") != "",
		In: in, Out: out, Script: !interactive, LocalFiles: true, MinTimeout: clientTimeout(),
		DisplayNames: interactive && isOnScreen,
		Routers:      config.Router, Trust: trust, Command: service.SelfCommand(),
	})
	if errors.Is(err, context.Canceled) && c.Context.Err() != nil {
		return service.ErrInterrupted
	}
	return err
}

// registerCommandLine returns the command that registers user in the cluster at routers.
func registerCommandLine(c *cli.Context, routers, user string) string {
	trust, err := caCertSource(c)
	if err != nil {
		trust = c.String("tls-ca")
	}
	return access.RewriteCommands(service.SelfCommand(), routers, trust, "px user register "+user)
}

// registerOrConnectAsGuest registers the name that the user typed on the first run, and logs in. If the key cannot be saved
// or the name cannot be registered, it logs in as a guest. retryCommand is the command for trying again later.
func registerOrConnectAsGuest(ctx context.Context, opts client.Options, retryCommand string) (*client.Session, error) {
	s, why := profile.Claim(ctx, opts)
	var unreachable *client.UnreachableError
	switch {
	case why == nil && s.Own():
		fmt.Fprintf(os.Stderr, "px: registered %s; only you can use this name\n", opts.User)
		return s, nil
	case why == nil:
		fmt.Fprintf(os.Stderr, "px: %s is not registered yet; to register it, run %s\n", opts.User, retryCommand)
		return s, nil
	case errors.As(why, &unreachable):
		return nil, why
	}
	var err error
	if opts.Key, err = profile.Key(opts.User, opts.Routers); err != nil {
		// Load the saved key, because the registration may have succeeded although it returned an error.
		return nil, err
	}
	if s, err = client.Connect(ctx, opts); err == nil {
		fmt.Fprintln(os.Stderr, "px: cannot register the name:", markup.Clean(why.Error()))
	}
	return s, err
}

// askName prompts for a username; "" means a guest. The prompt goes to standard error, because standard output may be
// redirected to a file.
func askName(ctx context.Context, in *bufio.Reader, offerGuest bool) (string, error) {
	prompt := "Username: "
	if offerGuest {
		prompt = "Username (leave empty to join a public server as a guest): "
	}
	for {
		fmt.Fprint(os.Stderr, prompt)
		line, err := cmdline.ReadAnswer(ctx, in)
		if err != nil && !errors.Is(err, service.ErrInterrupted) {
			err = fmt.Errorf("cannot read the username: %w", err)
		}
		if err != nil {
			return "", err
		}
		name := strings.ToLower(strings.TrimSpace(line)) // Usernames are lower case.
		err = comms.CheckUserName(name)
		if (name == "" && offerGuest) || err == nil {
			return name, nil
		}
		fmt.Fprintln(os.Stderr, "px:", err)
	}
}
