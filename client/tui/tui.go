package tui

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/tui/term"
	"positivity-exchange/resources/contain"
)

// Options configures Run.
type Options struct {
	Routers         []string    // router addresses
	TLS             *tls.Config // TLS configuration for connections to servers; nil disables TLS
	Trust           string      // the trust root for TLS, in the form that profile.SaveRouters accepts
	User            string      // the username; if empty, the last one is used, or else the connect page prompts for one
	Room            string      // the initial room; if empty, the last active room, or else the room set in Config
	ShowConnectPage bool        // show the connect page first
	RunsCluster     bool        // the process also runs the cluster, so quitting needs confirmation
	Public          string      // router address to advertise to users on other machines; defaults to the address in Routers
	FallbackRouter  string      // fallback server to suggest if Routers do not respond; may be empty
	Command         string      // the command that starts px, such as ./px; empty: px
	SSH             string      // host, or host:port, of the cluster's SSH gateway; empty: none is known
	Web             string      // URL of the web client; empty: the routers are asked when a link is needed

	Link              string // a link to the server in Routers, whose code or message is used; may be empty
	RoutersAreDefault bool   // the user did not choose Routers, so a link on the connect page selects its own server

	Demo *Demo // replaces the welcome text in the px demo command; otherwise nil

	MinTimeout time.Duration // minimum timeout for logins and requests; 0: the defaults of a few seconds

	// BecomeOperator grants the operator role to the session's user. It is nil unless the user runs the cluster.
	BecomeOperator func(ctx context.Context, s *client.Session) error

	// Terminal is a remote user's terminal; nil means the process's own. A remote user cannot connect to other
	// servers, use an editor or suspend the client.
	Terminal *term.Terminal
	// LogIn is like client.Connect, but adds the credentials of the user at Terminal. It may be called with a name
	// other than User, with a device code, or with Claim set for an unregistered name, in which case its error
	// explains why registration failed.
	LogIn func(ctx context.Context, opts client.Options) (*client.Session, error)
	// RunDetached runs work that may outlive the client: saving a remote user's state while the cluster is unavailable. It
	// must return immediately; the work ends when its ctx does. If RunDetached is nil, the work gets one second.
	RunDetached func(work func(ctx context.Context))

	Config  profile.Config   // keys, theme and notifications; a remote user's saved settings replace it
	NoColor string           // the value of NO_COLOR, if ServeTerminals has unset it
	Warning string           // the initial notice, such as a configuration error
	Screen  tcell.Screen     // the screen to draw on; if nil, Run opens one on Terminal
	Now     func() time.Time // the clock; defaults to time.Now
	Logger  *slog.Logger     // if nil, logs are discarded

	// Dial, if not nil, opens the network connections to servers. It is passed on as client.Options.Dial.
	Dial func(ctx context.Context, addr string) (net.Conn, error)
}

// Demo replaces the welcome text under px demo.
type Demo = chat.Demo

// Run runs the full-screen client until the user quits or ctx ends. After a panic, it saves the state, releases
// the terminal and returns contain.ErrPanic.
func Run(ctx context.Context, opts Options) error {
	return contain.Run(ctx, func(ctx context.Context) error { return runClient(ctx, opts) })
}

func runClient(ctx context.Context, opts Options) (err error) {
	if opts.Now == nil {
		opts.Now = time.Now
	}
	if opts.Logger == nil {
		opts.Logger = slog.New(slog.DiscardHandler)
	}
	keys, wrong := newBindings(opts.Config)
	if wrong != nil && opts.Warning == "" {
		opts.Warning = wrong.Error()
	}
	opts.NoColor = cmp.Or(opts.NoColor, opts.Terminal.Env("NO_COLOR"))
	if opts.Terminal == nil {
		prepareEnvironment(opts.Config.Theme)
	} else {
		keys.remove("suspend", "editor")
		opts.Config = profile.Defaults()
		detach := opts.Terminal.Attach()
		defer detach()
		if opts.LogIn == nil {
			opts.LogIn = client.Connect
		}
	}
	if opts.Screen == nil {
		opts.Screen, err = term.OpenScreen(opts.Terminal)
	}
	if err == nil {
		err = term.InitScreen(opts.Screen)
	}
	if err != nil {
		return fmt.Errorf("cannot open the terminal: %w (px client --plain works without a terminal)", err)
	}
	lastLine := ""
	defer func() { opts.Terminal.Print(lastLine) }() // runs after the screen is released
	defer term.CloseScreen(opts.Screen)
	opts.Screen.EnablePaste()
	opts.Screen.EnableFocus()
	ctx, cancel := context.WithCancel(ctx)
	a := newApp(ctx, opts, keys)
	a.queryBackgroundColour()
	if opts.Terminal == nil {
		a.resumeSignals = notifyOnResume()
		defer signal.Stop(a.resumeSignals)
	}
	defer a.awaitBackgroundColourReply()
	defer func() {
		hasPanicked := errors.Is(err, contain.ErrPanic) || errors.Is(context.Cause(ctx), contain.ErrPanic)
		if hasPanicked {
			lastLine = a.prepareExitAfterPanic()
		}
		a.keepInputAtExit()
		waiting := a.chat.UnsentText()
		unsaved := a.saveAndStop(cancel)
		if unsaved == nil {
			lastLine = waiting
		}
		if unsaved != nil && errors.Is(err, context.Canceled) {
			err = nil // report the failed save, not the cancellation
		}
		err = errors.Join(err, unsaved)
	}()
	a.chat.Start()
	return a.run(ctx)
}

// prepareEnvironment adjusts the environment variables that tcell reads. The C locale, common in containers, names no
// character set and would turn typed letters into question marks, so it is replaced with UTF-8, for the editor too.
// An explicit colour theme overrides NO_COLOR.
func prepareEnvironment(theme string) {
	if l := term.Locale(); l == "C" || l == "POSIX" {
		os.Setenv("LC_ALL", "C.UTF-8")
	}
	if isExplicitColourTheme(theme) {
		os.Unsetenv("NO_COLOR")
	}
}
