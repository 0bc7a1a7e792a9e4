package plain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/command"
	"positivity-exchange/client/people"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/resources/contain"
)

const (
	// pageSize is how many messages or rooms a command prints.
	pageSize = 20

	// idleCheckInterval is how often the controller checks whether the user has become idle, and for reminders.
	idleCheckInterval = 15 * time.Second

	// progressInterval is the time between the lines about a file transfer. It is long, because a screen reader speaks
	// each of them.
	progressInterval = 3 * time.Second
)

// ErrNotSent is returned by Run if some of its input was not stored.
var ErrNotSent = errors.New("some of the input was not sent")

// Options configures Run.
type Options struct {
	Session        *client.Session // a logged-in session, which Run does not close
	Room           string          // the initial room
	RoomIsExplicit bool            // the user chose Room explicitly; otherwise it is the default room
	Seq            uint64          // a message of Room to print at the start; 0: none
	In             io.Reader       // lines to send, and commands
	Out            io.Writer       // receives messages and notices
	// Script means that In is not interactive. If a room cannot be joined or created, Run stops with an error,
	// because the following lines were meant only for that room. A failure to join the initial room is tolerated
	// unless RoomIsExplicit is set.
	Script bool
	// DisplayNames means that a user reads Out, so that display names can replace the usernames that programs expect.
	DisplayNames bool

	MinTimeout time.Duration // lower bound for request timeouts; 0: use the defaults
	Backlog    int           // how many earlier records are printed when a room is opened

	// LocalFiles means that the user is at this machine, whose files and time zone then apply. Never set it for a
	// remote user.
	LocalFiles              bool
	Routers, Trust, Command string // for the command lines that a local user is told to run; see chat.Options
	SSH, TZ                 string // a remote user's gateway and time zone; see chat.Options
}

// Run runs line mode. It prints messages as they arrive, and sends input lines to the most recently opened room. It
// returns when ctx ends, or after the end of input or /quit once every message is acknowledged.
func Run(ctx context.Context, opts Options) error {
	ctx, cancel := context.WithCancel(ctx)
	// A terminal read cannot be interrupted, so the reading goroutine may live until the process exits.
	defer cancel()
	lines := make(chan textio.InputLine, maxTypedAhead)
	var readErr error // set once lines is closed
	go func() {
		defer close(lines)
		defer contain.Guard(ctx)
		readErr = textio.ReadLines(ctx, opts.In, lines)
	}()
	p := newLineClient(ctx, opts)
	p.start()
	defer p.handOver()
	defer p.printEdits(func(client.Message) bool { return true })
	idleCheck := time.NewTicker(idleCheckInterval)
	defer idleCheck.Stop()
	for p.update(); !p.ended || p.hasWork(); p.update() {
		var input <-chan textio.InputLine // nil (never ready) while input must wait
		if !p.ended && !p.isBusy() && len(p.input.held) == 0 {
			input = lines
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case e, ok := <-opts.Session.Events():
			if !ok {
				return client.ErrClosed
			}
			p.st.Now = time.Now()
			p.apply(e)
		case <-idleCheck.C:
		case <-p.input.timeout:
			p.input.timeout, p.input.isOverdue = nil, true
		case <-p.outage.Due:
			p.printOutage()
		case result := <-p.effects.Results:
			result()
		case line, ok := <-input:
			if ok {
				p.handleLine(line)
			} else {
				p.endInput(readErr)
			}
		}
	}
	if p.failed && p.endErr == nil {
		return ErrNotSent
	}
	return p.endErr
}

// lineClient is the running line-mode client. Only the goroutine that called Run may access its fields.
type lineClient struct {
	Options
	chat      *chat.Controller
	st        state.State
	effects   chat.Effects
	followUps chat.Task // the requests that the user's stored messages have caused, such as invitations

	input        lineInput
	script       scriptState
	printed      printedLines
	announced    announcements
	rooms        map[string]*followedRoom
	roomsAtLogin map[string]bool // the rooms that the login has yet to join; nil until the account has loaded
	missed       missedMessages
	search       pagedSearch
	outage       textio.Outage
	heldEdits    []client.Message // see holdEdit

	namesFailedAt     time.Time    // see namesPause
	askedGroups       state.Names  // the groups whose members label has requested
	unprintedProfiles people.Cache // for announceExternals, if the output has no display names

	failed bool  // some input was not stored
	ended  bool  // no more input is read
	endErr error // why input ended early; nil if it did not
}

// newLineClient returns a client whose controller has no session yet.
func newLineClient(ctx context.Context, opts Options) *lineClient {
	p := &lineClient{Options: opts, rooms: map[string]*followedRoom{}}
	p.announced.rejected, p.missed.reported = map[string]bool{}, map[missedID]bool{}
	p.effects = chat.Effects{Ctx: ctx, Results: make(chan func()), MinTimeout: opts.MinTimeout}
	if opts.Script { // Its next line may depend on the result.
		p.effects.MinTimeout = math.MaxInt64
	}
	options := &chat.Options{
		Room: opts.Room, RoomIsResumed: !opts.RoomIsExplicit && opts.Seq == 0, Config: profile.Defaults(),
		Routers: []string{opts.Routers}, Trust: opts.Trust, Command: opts.Command,
		Remote: !opts.LocalFiles, TZ: opts.TZ, Now: time.Now, Logger: slog.New(slog.DiscardHandler),

		ProgressInterval: progressInterval,
		RegisterWith:     "px user register " + opts.Session.User(),
		ShowReminder:     p.printReminder,
		WrapCommands:     func(base command.Program) command.Program { return lineCommands{base, p} },
		Limits: chat.Limits{
			KeepsUnread:    true,
			NoDraft:        true,
			UsernamesOnly:  !opts.DisplayNames,
			NamedRoomsOnly: opts.Script,
			NoHistory:      opts.Script,
			Unattended:     opts.Script,
		},
	}
	if options.Remote {
		options.SSH, options.RegisterWith = cmp.Or(opts.SSH, "HOST"), "an SSH key"
	}
	p.chat = chat.New(&p.st, &p.effects, options)
	p.st.LineMode = true
	p.chat.SetFocus(false)
	p.chat.SetView(chat.View{Height: pageSize / 2}) // A search fetches two screens.
	return p
}

// update lets the controller continue, prints what has changed, and enters the lines that have waited.
func (p *lineClient) update() {
	for {
		p.st.Now = time.Now()
		if !p.Script { // A script needs none of the work for a screen or an account.
			p.chat.Maintain()
		}
		p.input.hasBegun = p.input.hasBegun || !p.isBusy()
		p.printChanges()
		if !p.enterHeld() {
			return
		}
	}
}

func (p *lineClient) printChanges() {
	p.printNotices()
	p.printUnsent()
	p.printMatches()
	if p.Script {
		p.checkScriptLine()
	}
	p.printDestination()
	if !p.Script {
		p.announceExternals()
		p.printMissed()
	}
}

// requestTimeout is how long line mode itself waits for a response.
func (p *lineClient) requestTimeout() time.Duration { return max(chat.RequestTimeout, p.MinTimeout) }

// hasWork reports whether exiting would lose something that the user has entered.
func (p *lineClient) hasWork() bool {
	return p.st.HasPending() || p.chat.HasChanges() || !p.followUps.IsDone() || p.isBusy() || p.hasWaitingLines()
}

// printedLines has the messages of the last lines of output, as a ring.
type printedLines struct {
	messages [pageSize]state.SentMessage
	count    int
}

// print writes one line.
func (p *lineClient) print(format string, args ...any) {
	p.printed.count++
	p.notePrinted("", 0)
	fmt.Fprintln(p.Out, textio.OneLine(fmt.Sprintf(format, args...)))
}

// notePrinted records the message that the last line of output has shown.
func (p *lineClient) notePrinted(room string, seq uint64) {
	p.printed.messages[p.printed.count%pageSize] = state.SentMessage{Room: room, Seq: seq}
}

// say prints a notice, which a leading star distinguishes from messages.
func (p *lineClient) say(format string, args ...any) { p.print("* "+format, args...) }
