package term

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/gdamore/tcell/v2"
	"github.com/gdamore/tcell/v2/terminfo"
)

// Terminals opens the terminals of the remote users who share this process.
type Terminals struct {
	known   map[string]terminfo.Terminfo // terminal capabilities by TERM value
	clients atomic.Int64                 // number of running clients
	turn    atomic.Int64                 // when the client that is now drawing began, in Unix nanoseconds; 0 if none is drawing
}

// ServeTerminals prepares the process for remote terminals. It changes the environment, from which tcell takes the
// character set and colours of every terminal, so call it once before starting any client. Because it unsets
// NO_COLOR, a client on the process's own terminal then needs tui.Options.NoColor.
func ServeTerminals() *Terminals {
	if !strings.Contains(strings.ToUpper(Locale()), "UTF") {
		os.Setenv("LC_ALL", "C.UTF-8")
	}
	for _, name := range []string{"NO_COLOR", "COLORTERM"} {
		os.Unsetenv(name)
	}
	ts := &Terminals{known: map[string]terminfo.Terminfo{}}
	for _, name := range terminfo.TerminfoNames() {
		if info, err := terminfo.LookupTerminfo(name); err == nil {
			ts.known[name] = *info
		}
	}
	return ts
}

// Terminal is a remote user's terminal. A client on it does not use the process's environment, signals, terminal or
// home directory, which belong to someone else.
type Terminal struct {
	// Ping returns nil once the other end has responded, and so has received everything written before the call. It
	// blocks until then, or until the connection ends. If Ping is nil, messages are read as soon as they are drawn.
	Ping func() error

	all  *Terminals
	conn *remoteTTY
	vars map[string]string
	info terminfo.Terminfo
	turn int64 // when this client's last turn to draw began, in Unix nanoseconds
}

// fallbackTerm is assumed for an unknown TERM, which tcell would otherwise look up by running a program.
const fallbackTerm = "xterm-256color"

// Open returns the terminal at the other end of a connection. The client uses TERM, COLORTERM, NO_COLOR, TMUX, STY
// and TZ from vars. Call Resize to set the window size.
//
// The client draws to conn and never closes it. It exits at the end of conn's input. A read of conn may stay blocked
// until then, even after the client has exited.
func (ts *Terminals) Open(conn io.ReadWriter, vars map[string]string) (*Terminal, error) {
	name := vars["TERM"]
	if IsLineTerminal(name) {
		return nil, fmt.Errorf("unsupported terminal (TERM=%q)", name)
	}
	info, ok := ts.known[name]
	if !ok {
		info = ts.known[fallbackTerm]
	}
	if hasAll := slices.Contains([]string{"truecolor", "24bit", "24-bit"}, vars["COLORTERM"]); hasAll && info.SetFgBgRGB+info.SetFgRGB == "" {
		info.SetFgRGB, info.SetBgRGB = "\x1b[38;2;%p1%d;%p2%d;%p3%dm", "\x1b[48;2;%p1%d;%p2%d;%p3%dm" // 24-bit colour sequences from ISO 8613-6
	}
	t := &Terminal{all: ts, conn: newRemoteTTY(conn), vars: vars, info: info}
	t.Resize(0, 0)
	return t, nil
}

// The window size is capped, because every cell takes memory.
const (
	maxColumns = 400
	maxRows    = 150
)

// Resize sets the window size. Pass 0 if it is unknown.
func (t *Terminal) Resize(columns, rows int) {
	if columns <= 0 || rows <= 0 {
		columns, rows = 80, 24
	}
	t.conn.resize(min(columns, maxColumns), min(rows, maxRows))
}

// All clients in a room receive its events at the same moment. They take turns drawing them, at a limited rate, so
// that a user who is typing does not wait for all of them.
const (
	turnTime = time.Millisecond       // drawing time allotted to each client; a frame takes less than half of this
	maxRound = 500 * time.Millisecond // upper limit for one round of all clients' turns
	maxTurn  = 10 * time.Millisecond  // a client's turn to draw expires after this, since its connection may block
)

// Attach counts a client as running on the terminal until detach is called.
func (t *Terminal) Attach() (detach func()) {
	t.all.clients.Add(1)
	return func() { t.all.clients.Add(-1) }
}

// Round returns the time needed for every client in the process to have one turn to draw, but no less than the given
// minimum.
func (t *Terminal) Round(least time.Duration) time.Duration {
	return min(max(time.Duration(t.all.clients.Load())*turnTime, least), maxRound)
}

// TakeTurn reports whether the client may draw other users' activity now. If so, the caller must call EndTurn
// afterwards.
func (t *Terminal) TakeTurn() bool {
	now, other := time.Now().UnixNano(), t.all.turn.Load()
	if other != 0 && now-other < int64(maxTurn) || !t.all.turn.CompareAndSwap(other, now) {
		return false
	}
	t.turn = now
	return true
}

// EndTurn ends the turn to draw that TakeTurn granted, so that the next client may draw.
func (t *Terminal) EndTurn() { t.all.turn.CompareAndSwap(t.turn, 0) }

// Env returns an environment variable of the terminal. A nil Terminal means the process's own terminal.
func (t *Terminal) Env(name string) string {
	if t == nil {
		return os.Getenv(name)
	}
	return t.vars[name]
}

// IsConsole reports whether this is the Linux console, which has few glyphs and prints some escape sequences
// literally.
func (t *Terminal) IsConsole() bool { return t.Env("TERM") == "linux" }

// ReportsFocus guesses whether the terminal reports when its window gains or loses keyboard focus. tmux and screen do
// so only if configured to, so they are assumed not to until their first report arrives.
func (t *Terminal) ReportsFocus() bool {
	term := t.Env("TERM")
	return t.Env("TMUX") == "" && t.Env("STY") == "" && !strings.HasPrefix(term, "tmux") && !strings.HasPrefix(term, "screen")
}

// Print writes text after the screen has been released.
func (t *Terminal) Print(text string) {
	if t == nil {
		fmt.Fprint(os.Stderr, text)
		return
	}
	io.WriteString(t.conn, strings.ReplaceAll(text, "\n", "\r\n")) //nolint:errcheck // the connection may have ended
}

// Keyboard returns the terminal's tcell.Tty and capabilities. If info is nil, tcell looks them up.
func (t *Terminal) Keyboard() (keys *Keyboard, info *terminfo.Terminfo, err error) {
	isInTmux := t.Env("TMUX") != "" || strings.HasPrefix(t.Env("TERM"), "tmux")
	if t != nil {
		return &Keyboard{Tty: t.conn, waitForInput: t.conn.waitForInput, isInTmux: isInTmux}, &t.info, nil
	}
	tty, err := tcell.NewDevTty()
	return &Keyboard{Tty: tty, waitForInput: newInputWaiter(), isInTmux: isInTmux}, nil, err
}
