package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/resources/zones"
)

// remoteUser is an SSH user who runs px send, get, tail, search or rooms inside the gateway process, as in "ssh
// chat.example.org send ci". These commands must not use the process's files, environment variables or standard
// streams.
type remoteUser struct {
	user  string                                                         // empty for a guest
	logIn func(context.Context, client.Options) (*client.Session, error) // opens a session that the gateway authenticates for the SSH user

	in        io.Reader
	out, errs io.Writer
	zone      *time.Location // time zone for output; nil: that of the process
}

// remoteUserKey is the context key of the remoteUser who runs a command.
type remoteUserKey struct{}

// remoteUserFrom returns the SSH user who runs a command, or nil if the command runs locally.
func remoteUserFrom(ctx context.Context) *remoteUser {
	v, _ := ctx.Value(remoteUserKey{}).(*remoteUser)
	return v
}

// run runs a command and returns its exit code. The first argument of send and tail is the room.
func (v *remoteUser) run(ctx context.Context, args []string) (exit int) {
	const commands = "send ROOM [TEXT], send ROOM --file NAME < FILE, get ROOM NUMBER > FILE, tail ROOM, search ROOM TEXT, search --all TEXT and rooms; add --help to a command for details"
	app := v.app()
	name := strings.Join(args[:min(1, len(args))], "")
	command := app.Command(name)
	switch {
	case strings.Trim(name, "-") == "help":
		fmt.Fprintln(v.out, "The commands are "+commands+".")
		return 0
	case command == nil:
		if near := cmdline.Nearest(name, commandNames(app)); near != "" {
			fmt.Fprintf(v.errs, "px: unknown command %q; did you mean %s?\n", name, near)
		}
		fmt.Fprintln(v.errs, "px: this chat server has no shell; its commands are "+commands)
		return exitFailed
	}
	args, err := cmdline.FlagsFirst(app, append([]string{app.Name, name}, insertRoomFlag(command, args[1:])...))
	switch {
	case err != nil:
	case args[1] == "help":
		_, err = io.WriteString(commandPrefixStripper{v.out}, cmdline.CommandHelp(app, command).Text())
	default:
		ctx = context.WithValue(ctx, remoteUserKey{}, v)
		err = app.RunContext(ctx, args)
	}
	return exitCode(ctx, err, app.ErrWriter)
}

// remoteFlags lists the flags that SSH users may use. A flag that names a server, another user or a path on the gateway
// must never be added. For SSH users, --file is only a name; see fileToSend.
func remoteFlags() []string {
	return []string{
		"room", "to", "direct", "all", "id", "reply-to", "in-thread", "here", "everyone", "whole", "markdown",
		"file", "file-name", "timeout", "json", "reply-time", "skip-rejected",
		"since", "count", "no-follow", "limit", "prefix", "mine",
	}
}

// app returns the commands available over SSH. They have only the remoteFlags, and no flag reads the environment.
func (v *remoteUser) app() *cli.App {
	commands := []*cli.Command{sendCommand(), getCommand(), tailCommand(), searchCommand(), roomsCommand()}
	addFullNameHints(commands)
	for _, command := range commands {
		command.Flags = slices.DeleteFunc(command.Flags, func(f cli.Flag) bool { return !slices.Contains(remoteFlags(), f.Names()[0]) })
		for _, f := range command.Flags {
			cmdline.IgnoreEnvironment(f)
			if file, ok := f.(*cli.StringFlag); ok && file.Name == "file" {
				file.Usage = "share standard input as a file called `NAME`"
			}
		}
	}
	return &cli.App{
		Name: "px", Commands: withFlagValidation(cmdline.Flatten(commands)), Reader: v.in, Writer: v.out, ErrWriter: commandPrefixStripper{v.errs},
		HideHelp: true, ExitErrHandler: func(*cli.Context, error) {},
	}
}

// timeInUserZone converts a timestamp to the time zone of the user who runs the command.
func timeInUserZone(c *cli.Context, unixMilli int64) time.Time {
	at := time.UnixMilli(unixMilli)
	if v := remoteUserFrom(c.Context); v != nil && v.zone != nil {
		return at.In(v.zone)
	}
	return at
}

// insertRoomFlag inserts --room before the first argument of send and tail, unless a flag has already named the target.
func insertRoomFlag(command *cli.Command, args []string) []string {
	for i := 0; i < len(args) && (command.Name == "send" || command.Name == "tail"); i++ {
		known, takesValue := cmdline.KnownFlag(command, args[i])
		switch {
		case known && slices.Contains([]string{"room", "to", "direct", "inbox"}, cmdline.FlagName(args[i])):
			return args
		case !strings.HasPrefix(args[i], "-"):
			return slices.Insert(slices.Clone(args), i, "--room")
		case takesValue:
			i++
		}
	}
	return args
}

// commandPrefixStripper strips "px " from command names in its output, because SSH users type them without it.
type commandPrefixStripper struct{ io.Writer }

var pxCommand = regexp.MustCompile(`\bpx (send|get|tail|search|rooms|COMMAND)\b`)

func (w commandPrefixStripper) Write(b []byte) (int, error) {
	_, err := w.Writer.Write(pxCommand.ReplaceAll(b, []byte("$1")))
	return len(b), err
}

// connect replaces dial for an SSH user.
func (v *remoteUser) connect(ctx context.Context, c *cli.Context, opts client.Options) (*client.Session, error) {
	opts.User, opts.Claim = cmp.Or(v.user, opts.User), v.user != ""
	ctx, cancel := context.WithTimeout(ctx, requestTimeout())
	defer cancel()
	defer startWaitNotice(c, "waiting for a router").Stop()
	s, err := v.logIn(ctx, opts)
	var login *client.LoginError
	if errors.As(err, &login) && opts.Claim { // A name reserved for keyless bots cannot be registered.
		opts.Claim = false
		s, err = v.logIn(ctx, opts)
	}
	if errors.As(err, &login) {
		err = login.Refused
	}
	if err == nil && s.WhyGuest() != nil {
		fmt.Fprintf(v.errs, "px: %s is logged in as a guest: %v\n", v.user, s.WhyGuest())
	}
	if err == nil && (c.Command.Name == "tail" || c.Command.Name == "search") { // Only tail and search print times, so only they need the user's time zone.
		name, _ := chat.AccountZone(ctx, s) // After an error, times are printed in the zone of TZ.
		v.zone = cmp.Or(zones.Load(name), v.zone)
	}
	return s, err
}

// errGuest is returned when an SSH user without an account tries to use a private room.
var errGuest = errors.New(chat.AccountRequiredText("an SSH key"))
