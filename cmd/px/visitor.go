package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/tui"
)

// visitor is somebody at another computer who runs px send, tail, search or rooms in this process, as in
// ssh chat.example.org send ci. The commands take nothing from the process: no files, variables or streams.
type visitor struct {
	user  string                                                         // name; empty: a guest's
	logIn func(context.Context, client.Options) (*client.Session, error) // as tui.Options has it

	in        io.Reader
	out, errs io.Writer
	zone      *time.Location // of the times that are printed; nil: the process's
}

// visitorKey is the context key of the visitor who runs a command.
type visitorKey struct{}

// visitorOf returns who runs a command; nil: the user of this computer.
func visitorOf(ctx context.Context) *visitor {
	v, _ := ctx.Value(visitorKey{}).(*visitor)
	return v
}

// run carries out a command, and returns its exit code. The word after send or tail is a room.
func (v *visitor) run(ctx context.Context, args []string) (exit int) {
	const commands = "send ROOM [TEXT], tail ROOM, search ROOM TEXT, search --all TEXT and rooms; --help after one of them says more"
	app := v.app()
	name := strings.Join(args[:min(1, len(args))], "")
	command := app.Command(name)
	switch {
	case strings.Trim(name, "-") == "help":
		fmt.Fprintln(v.out, "The commands are "+commands+".") //nolint:errcheck // nobody listens then
		return 0
	case command == nil:
		fmt.Fprintln(v.errs, "px: this is a chat, without a shell or files: its commands are "+commands) //nolint:errcheck // the same
		return exitFailed
	}
	args, err := flagsFirst(app, append([]string{app.Name, name}, withRoom(command, args[1:])...))
	switch {
	case err != nil:
	case slices.Equal(args[2:], []string{"--help"}):
		app.Setup()
		cli.HelpPrinter(withoutPx{v.out}, cli.CommandHelpTemplate, command)
	default:
		ctx = context.WithValue(ctx, visitorKey{}, v)
		err = app.RunContext(ctx, args)
	}
	return exitCode(ctx, err, app.ErrWriter)
}

// app returns the commands for a visitor. The flags are missing that name a server, a file or another user, and no flag
// has a value from the environment.
func (v *visitor) app() *cli.App {
	commands := []*cli.Command{sendCommand(), tailCommand(), searchCommand(), roomsCommand()}
	for _, command := range commands {
		command.Flags = slices.DeleteFunc(command.Flags, func(f cli.Flag) bool { return slices.Contains([]string{"router", "user", "key"}, f.Names()[0]) })
		for _, f := range command.Flags {
			reflect.ValueOf(f).Elem().FieldByName("EnvVars").SetZero() // all types of flags have it
		}
		command.HideHelp = true // the library has one flag --help for all, and writes into it
	}
	return &cli.App{
		Name: "px", Commands: withChecks(commands), Reader: v.in, Writer: v.out, ErrWriter: withoutPx{v.errs},
		HideHelp: true, ExitErrHandler: func(*cli.Context, error) {},
	}
}

// timeAtUser returns a time in the time zone of who runs a command.
func timeAtUser(c *cli.Context, unixMilli int64) time.Time {
	at := time.UnixMilli(unixMilli)
	if v := visitorOf(c.Context); v != nil && v.zone != nil {
		return at.In(v.zone)
	}
	return at
}

// withRoom puts --room in front of the first word after px send and px tail, unless a flag says where to.
func withRoom(command *cli.Command, args []string) []string {
	for i := 0; i < len(args) && (command.Name == "send" || command.Name == "tail"); i++ {
		known, takesValue := knownFlag(command, args[i])
		switch {
		case known && slices.Contains([]string{"room", "to", "direct"}, flagName(args[i])):
			return args
		case !strings.HasPrefix(args[i], "-"):
			return slices.Insert(slices.Clone(args), i, "--room")
		case takesValue:
			i++
		}
	}
	return args
}

// withoutPx writes the names of commands as visitors type them.
type withoutPx struct{ io.Writer }

var pxCommand = regexp.MustCompile(`\bpx (send|tail|search|rooms|COMMAND)\b`)

func (w withoutPx) Write(b []byte) (int, error) {
	_, err := w.Writer.Write(pxCommand.ReplaceAll(b, []byte("$1")))
	return len(b), err
}

// connect is dial for a visitor.
func (v *visitor) connect(ctx context.Context, c *cli.Context, opts client.Options) (*client.Session, error) {
	opts.User, opts.Claim = cmp.Or(v.user, opts.User), v.user != ""
	ctx, cancel := context.WithTimeout(ctx, patience())
	defer cancel()
	defer tellWait(c, "waiting for a router").Stop()
	s, err := v.logIn(ctx, opts)
	var login *client.LoginError
	if errors.As(err, &login) && opts.Claim { // the name may be kept for programs, so that nobody can claim it
		opts.Claim = false
		s, err = v.logIn(ctx, opts)
	}
	if errors.As(err, &login) {
		err = login.Refused
	}
	if err == nil && s.WhyGuest() != nil {
		fmt.Fprintf(v.errs, "px: %s is not your own name: %v\n", v.user, s.WhyGuest()) //nolint:errcheck // nobody listens then
	}
	if err == nil && c.Command.Name != "send" && c.Command.Name != "rooms" { // the others print times
		v.zone = cmp.Or(tui.AccountZone(ctx, s), v.zone)
	}
	return s, err
}

// errGuest is why a visitor without a name of their own is in no private room.
var errGuest = errors.New(tui.ForOwners("a login with a key"))
