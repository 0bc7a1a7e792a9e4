package tui

import (
	"cmp"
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

// Terminals opens the terminals of people who come over a connection, and share a process.
type Terminals struct {
	known   map[string]terminfo.Terminfo // how to draw on them, by the value of TERM
	clients atomic.Int64                 // that are shown just now
	turn    atomic.Int64                 // when the one began that has its turn, in Unix nanoseconds; 0: none has
}

// ServeTerminals prepares the process for them: the screen's library looks into the process's environment for the
// characters and colours that any terminal has. So it is called once, before a client is shown. One in the process's own
// terminal needs Options.NoColor then.
func ServeTerminals() *Terminals {
	if !strings.Contains(strings.ToUpper(locale()), "UTF") {
		os.Setenv("LC_ALL", "C.UTF-8") //nolint:errcheck // fails only for an invalid name
	}
	for _, name := range []string{"NO_COLOR", "COLORTERM"} {
		os.Unsetenv(name) //nolint:errcheck // the same
	}
	ts := &Terminals{known: map[string]terminfo.Terminfo{}}
	for _, name := range terminfo.TerminfoNames() {
		if info, err := terminfo.LookupTerminfo(name); err == nil {
			ts.known[name] = *info
		}
	}
	return ts
}

// Terminal is the terminal of somebody at another computer. A client that is shown there leaves the process alone: its
// environment, signals, terminal and home are somebody else's.
type Terminal struct {
	// Ping returns nil once the other end has responded, and so has received everything written before the call. It
	// blocks until then, or until the connection ends. If Ping is nil, messages are read as soon as they are drawn.
	Ping func() error

	all  *Terminals
	conn *connection
	vars map[string]string
	info terminfo.Terminfo
	zone *time.Location
	turn int64 // value of all.turn for the client's last one
}

// otherTerminal is what a terminal is taken for whose TERM is not known. To look it up, the library would start a program.
const otherTerminal = "xterm-256color"

// Open returns the terminal at the other end of a connection. Of its environment variables the client uses TERM,
// COLORTERM, NO_COLOR, TMUX, STY and TZ. Resize tells how large its window is.
//
// What the client draws goes to conn, which it never closes. The end of conn's input ends the client. A read of conn may
// last until then, also after the client has ended.
func (ts *Terminals) Open(conn io.ReadWriter, vars map[string]string) (*Terminal, error) {
	name := vars["TERM"]
	if IsLineTerminal(name) {
		return nil, fmt.Errorf("the terminal cannot be drawn on (TERM=%q)", name)
	}
	info, ok := ts.known[name]
	if !ok {
		info = ts.known[otherTerminal]
	}
	if hasAll := slices.Contains([]string{"truecolor", "24bit", "24-bit"}, vars["COLORTERM"]); hasAll && info.SetFgBgRGB+info.SetFgRGB == "" {
		info.SetFgRGB, info.SetBgRGB = "\x1b[38;2;%p1%d;%p2%d;%p3%dm", "\x1b[48;2;%p1%d;%p2%d;%p3%dm" // ISO 8613-6
	}
	t := &Terminal{all: ts, conn: newConnection(conn), vars: vars, info: info, zone: cmp.Or(loadZone(strings.TrimPrefix(vars["TZ"], ":")), time.Local)}
	t.Resize(0, 0)
	return t, nil
}

// The client uses so much of a window at most: each cell takes memory.
const (
	maxColumns = 400
	maxRows    = 150
)

// Resize tells the client how large the terminal's window is; 0 stands for what is not known.
func (t *Terminal) Resize(columns, rows int) {
	if columns <= 0 || rows <= 0 {
		columns, rows = 80, 24
	}
	t.conn.resize(min(columns, maxColumns), min(rows, maxRows))
}

// The clients of a room hear at the same moment what somebody does there. They draw it one after another, and each only
// once in a while, so that nobody who types waits for all of them.
const (
	turnTime = time.Millisecond       // of each client. A drawing takes less than half of it
	maxRound = 500 * time.Millisecond // of all clients' turns
	maxTurn  = 10 * time.Millisecond  // after which the next one begins: a connection may take nothing
)

// round is how long all clients in the process have their turns.
func (t *Terminal) round() time.Duration {
	return min(max(time.Duration(t.all.clients.Load())*turnTime, frameTime), maxRound)
}

// takeTurn reports whether the client may draw now what others have done. Then endTurn follows.
func (t *Terminal) takeTurn() bool {
	now, other := time.Now().UnixNano(), t.all.turn.Load()
	if other != 0 && now-other < int64(maxTurn) || !t.all.turn.CompareAndSwap(other, now) {
		return false
	}
	t.turn = now
	return true
}

func (t *Terminal) endTurn() { t.all.turn.CompareAndSwap(t.turn, 0) }

// env returns the value of an environment variable. A nil Terminal is the one that the process was started in.
func (t *Terminal) env(name string) string {
	if t == nil {
		return os.Getenv(name)
	}
	return t.vars[name]
}

// isConsole reports whether it is the console of Linux, which has few characters and prints some sequences.
func (t *Terminal) isConsole() bool { return t.env("TERM") == "linux" }

// reportsFocus guesses whether the terminal reports its focus. tmux and screen do so only
// if their configuration asks for it; the first report shows that it does.
func (t *Terminal) reportsFocus() bool {
	term := t.env("TERM")
	return t.env("TMUX") == "" && t.env("STY") == "" && !strings.HasPrefix(term, "tmux") && !strings.HasPrefix(term, "screen")
}

// print writes a text after the screen, once the terminal has been given back.
func (t *Terminal) print(text string) {
	if t == nil {
		fmt.Fprint(os.Stderr, text)
		return
	}
	io.WriteString(t.conn, strings.ReplaceAll(text, "\n", "\r\n")) //nolint:errcheck // the connection may be over
}

// tty returns the terminal as the screen's library takes it, and how to draw on it; nil: the library looks that up.
func (t *Terminal) tty() (keys *keyboard, info *terminfo.Terminfo, err error) {
	if t != nil {
		return &keyboard{Tty: t.conn, more: t.conn.more}, &t.info, nil
	}
	tty, err := tcell.NewDevTty()
	return &keyboard{Tty: tty, more: inputComes()}, nil, err
}
