package tui

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os/signal"
	"strings"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// Options configures Run.
type Options struct {
	Routers []string    // addresses
	TLS     *tls.Config // nil: plain
	Trust   string      // what TLS checks certificates against, as profile.KeepRouters takes it
	User    string      // empty: the last one, else the connect page asks
	Room    string      // to be opened; empty: the one of the last visit, else Config's
	Ask     bool        // show the connect page first
	Serves  bool        // the process serves others too, until it ends: quitting asks for confirmation
	Public  string      // address at which people on other computers reach it; empty: that of Routers
	Beside  string      // address of a server to name if none answers at Routers; empty: none
	Command string      // how px is started here, such as ./px; empty: px
	SSH     string      // host, or host:port, of the cluster's SSH gateway; empty: none is known

	Demo *Demo // the cluster is that of px demo; nil: it is not

	Patience time.Duration // how long at least a server may take to let the user in, and to answer; 0: some seconds

	// BecomeOperator makes the session's user an operator. nil: the user does not run the cluster, and cannot do that.
	BecomeOperator func(ctx context.Context, s *client.Session) error

	// Terminal is where somebody at another computer sees the client; nil: the terminal that the process was started in.
	// The client goes to no other server for them, and has no editor.
	Terminal *Terminal
	// LogIn is client.Connect with what shows who is at Terminal. It may be called for another name than User, with a
	// device code, and with Claim if a name is free. Its error then says why that cannot become the user's.
	LogIn func(ctx context.Context, opts client.Options) (*client.Session, error)
	// Later has work done that may outlast the client: to store what somebody at Terminal leaves behind while the cluster
	// does not answer. It returns at once; the end of ctx ends the work. nil: there is a second for that.
	Later func(work func(ctx context.Context))

	Config  profile.Config   // keys, theme, notifications. At Terminal, that of the last visit counts
	NoColor string           // the variable NO_COLOR, where ServeTerminals has removed it
	Warning string           // shown first: what is wrong with the configuration
	Screen  tcell.Screen     // nil: that of Terminal
	Now     func() time.Time // nil: time.Now
	Logger  *slog.Logger     // nil: none

	// Dial is client.Options.Dial.
	Dial func(ctx context.Context, addr string) (net.Conn, error)
}

// Demo is what the user of px demo is told in the place of the usual welcome: name and rooms do not outlast the client.
type Demo struct {
	HowIn      string // how others come in
	HowToWatch string // how to see the cluster from outside
	IsOpen     bool   // people on other computers can come in
}

// welcome is what the user reads first.
func (d *Demo) welcome() []string {
	if d.IsOpen {
		return []string{d.HowIn, d.HowToWatch}
	}
	return []string{d.HowToWatch}
}

// Run shows the client until its user quits or ctx ends.
func Run(ctx context.Context, opts Options) (err error) {
	if opts.Now == nil {
		opts.Now = time.Now
	}
	if opts.Logger == nil {
		opts.Logger = slog.New(slog.DiscardHandler)
	}
	keys, wrong := bind(opts.Config)
	if wrong != nil && opts.Warning == "" {
		opts.Warning = wrong.Error()
	}
	opts.NoColor = cmp.Or(opts.NoColor, opts.Terminal.env("NO_COLOR"))
	if opts.Terminal == nil {
		prepareEnvironment(opts.Config.Theme)
	} else {
		keys.remove("suspend", "editor")
		opts.Config = profile.Defaults()
		opts.Terminal.all.clients.Add(1)
		defer opts.Terminal.all.clients.Add(-1)
		if opts.LogIn == nil {
			opts.LogIn = client.Connect
		}
	}
	if opts.Screen == nil {
		opts.Screen, err = newScreen(opts.Terminal)
	}
	if err == nil {
		err = initScreen(opts.Screen)
	}
	if err != nil {
		return fmt.Errorf("terminal: %w (px client --plain needs none)", err)
	}
	lastLine := ""
	defer func() { opts.Terminal.print(lastLine) }() // once the screen is the shell's again
	defer opts.Screen.Fini()
	opts.Screen.EnablePaste()
	opts.Screen.EnableFocus()
	ctx, cancel := context.WithCancel(ctx)
	a := newApp(ctx, opts, keys)
	a.askForBackground()
	if opts.Terminal == nil {
		a.continued = continued()
		defer signal.Stop(a.continued)
	}
	defer a.awaitBackground()
	defer func() {
		waiting := a.unsentText()
		unsaved := a.close(cancel)
		if unsaved == nil {
			lastLine = waiting
		}
		if unsaved != nil && errors.Is(err, context.Canceled) {
			err = nil // to be stopped is no error; what could not be saved is
		}
		err = errors.Join(err, unsaved)
	}()
	router, name := strings.Join(opts.Routers, ","), opts.User
	if opts.Terminal == nil && name == "" {
		name = profile.LastUser()
	}
	a.st.Connect = state.Connect{Router: state.NewInput(router), Name: state.NewInput(name)}
	a.st.Connect.GoTo(state.FieldName)
	switch {
	case opts.Ask:
	case opts.Terminal != nil:
		a.connect()
	case name != "":
		a.start(router, name)
	}
	return a.run(ctx)
}

// newApp makes the program, on its connect page.
func newApp(ctx context.Context, opts Options, keys bindings) *app {
	now := opts.Now()
	a := &app{
		opts: opts, screen: opts.Screen, keys: keys,
		st: state.State{
			Page: state.PageConnect, Now: now, Login: state.Login{Since: now},
			Notice: oneLine(opts.Warning), Shares: opts.Terminal != nil,
		},
		ids: comms.NewIDSource(), fillingHole: map[string]bool{}, invitations: invitations{},
		disk:      disk{cached: map[string]cachedRoom{}},
		attention: attention{keyAt: now, reportsFocus: opts.Terminal.reportsFocus()},
		effects:   effects{ctx: ctx, results: make(chan func()), patience: opts.Patience},
	}
	if a.opts.Later == nil {
		a.opts.Later = func(work func(ctx context.Context)) {
			a.effects.Go(func() {
				ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), visitAtEnd)
				defer cancel()
				work(ctx)
			})
		}
	}
	if opts.Terminal == nil {
		a.zones.system = newSystemZone()
	}
	a.follow(opts.Config)
	if opts.Terminal.isConsole() {
		a.canvas.instead = consoleLacks()
	}
	return a
}
