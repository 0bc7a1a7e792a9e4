package plain

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/follow"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
	"positivity-exchange/resources/contain"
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

	Backlog            uint64         // how many earlier records are printed when a room is opened
	Zone               *time.Location // used unless the account has a time zone; nil: the system's zone
	AccessInstructions string         // the output of /invite in a public room; may be empty
	RegisterHint       string         // how to register the user's name; empty: px user register

	LocalFiles bool   // /upload and /save may access this machine's files; never set it for a remote user
	SSH        string // host, or host:port, of the gateway through which a remote user transfers files
}

// Run runs the line-mode client, for screen readers and pipes. It prints messages as they arrive, and sends input
// lines to the most recently opened room. It returns when ctx ends, or after the end of input or /quit once every
// message is acknowledged.
func Run(ctx context.Context, opts Options) error {
	ctx, cancel := context.WithCancel(ctx)
	// A terminal read cannot be interrupted, so the reading goroutine may live until the process exits.
	defer cancel()
	p := &lineClient{
		Options: opts, effects: chat.Effects{Ctx: ctx, Results: make(chan func()), MinTimeout: opts.MinTimeout},
		st:         state.State{User: opts.Session.User(), Login: state.Login{LoggedIn: true, Since: time.Now(), HowIn: opts.AccessInstructions}},
		systemZone: chat.NewSystemZone(),
		unopened:   map[string]bool{},
	}
	lines := make(chan textio.InputLine)
	var readErr error // set once lines is closed
	go func() {
		defer close(lines)
		defer contain.Guard(ctx)
		readErr = textio.ReadLines(ctx, opts.In, lines)
	}()
	p.initQueue()
	defer p.handOver()
	p.st.LineMode = true
	if opts.DisplayNames {
		p.st.Profiles = &people.Cache{}
	}
	p.st.Server = opts.Session.Server()
	p.remindOfSignOn("")
	switch {
	case p.st.MayOpen(opts.Room):
		p.join(opts.Room)
	case opts.RoomIsExplicit:
		p.openPrivateNamesake(opts.Room, errors.New(state.NoPublicRooms))
	}
	p.joinPersonalRoom()
	lastInputAt, idleCheck := time.Now(), time.NewTicker(idleCheckInterval)
	defer idleCheck.Stop()
	defer p.printEdits(func(client.Message) bool { return true })
	for ; !p.ended || p.hasWork(); p.step() {
		if p.st.Personal.Known {
			chat.ReportIdle(&p.follower, time.Since(lastInputAt), &p.effects, p.Session)
		}
		if !p.Script {
			p.problems.Update(time.Now(), &p.effects, p.Session, func(notice string) { p.Say("%s", notice) })
			chat.FindBots(&p.st, &p.effects, p.Session, func(room, notice string) { p.Say("%s: %s", p.st.Label(room), notice) })
			p.announceExternals()
		}
		if p.Seq > 0 && !p.busy {
			p.GoTo(linktext.Permalink("", p.Room, p.Seq))
			p.Seq = 0
		}
		p.enterHeld()
		var input <-chan textio.InputLine // nil (never ready) while input must wait for a response
		if !p.busy && !p.ended {
			input = lines
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case e, ok := <-opts.Session.Events():
			if !ok {
				return client.ErrClosed
			}
			p.apply(e)
		case <-idleCheck.C:
			p.checkMissed()
		case <-p.outage.Due:
			p.printOutage()
		case result := <-p.effects.Results:
			result()
		case line, ok := <-input:
			if ok {
				lastInputAt = time.Now()
				p.handleLine(line)
			} else {
				p.endInput(readErr)
			}
		}
	}
	if p.failed {
		return errors.Join(p.endErr, ErrNotSent)
	}
	return p.endErr
}

// idleCheckInterval is how often the client checks whether the user has become idle, and for missed messages.
const idleCheckInterval = 15 * time.Second

// lineClient is the running line-mode client. Only the goroutine that called Run may access its fields.
type lineClient struct {
	Options
	effects      chat.Effects // runs joins and requests
	st           state.State  // input goes to st.Active, which is empty until the first room is joined
	outage       textio.Outage
	deferredPost *client.Pending  // record to post once its room is joined; may be nil
	search       pagedSearch      // the search that /search without arguments continues
	unopened     map[string]bool  // the rooms that were joined at login without their backlog
	heldEdits    []client.Message // see holdEdit
	askedGroups  state.Names      // the groups whose members label has requested
	missed       missedMessages
	systemZone   chat.SystemZone
	queue        *chat.Queue
	ids          *comms.IDSource
	follower     follow.Follower
	problems     chat.ProblemChecks
	zoneKnown    bool // st has the account's time zone, even if the personal room is not joined
	zoneFailed   bool // the last request for that zone has failed

	question          pending.Intent              // the line that waits for an answer, if it has options
	held              []string                    // the lines that wait behind it
	hasNoDestination  bool                        // the user has asked for a place that did not open, or has lost the active room
	hasNamesakes      bool                        // the user has asked for a name that several rooms have, so no room opens by itself
	printed           [pageSize]state.SentMessage // the last lines of output, as a ring; see sight
	linesPrinted      int
	lastTarget        uint64           // the message that the last line has named
	written           *pending.Written // of the last line; nil in a script
	firstChange       uint64           // see noteChange
	unprintedProfiles people.Cache     // the display names that commands accept if the output has none

	linesRead       int    // number of the last input line
	skippedLine     int    // number of the last discarded line, whose remaining parts are discarded too
	busy            bool   // a join or request is pending; no input is read until it completes
	requests        int    // pending requests; one command may start several
	running         string // the last line that has begun to run
	leaving         string // the room that the user leaves once it is settled; busy stays set until then
	opening         string // the requested room whose join is pending
	entering        string // the joined room whose Joined event is pending; busy stays set until then
	lateInitialRoom string // the initial room, if its join is so slow that the client stopped waiting and accepts input
	failed          bool   // a message was not stored
	ended           bool   // no more input is read
	endErr          error  // why input ended early; nil if it did not

	externalNotice  string // the active room and its State.ExternalNotice, as last checked
	isOutagePrinted bool   // an interactive user was told of the current outage
	pushFailure     string // why push notifications fail, as last printed; "" if they do not
}

// print writes one line.
func (p *lineClient) print(format string, args ...any) {
	p.linesPrinted++
	p.notePrinted("", 0)
	fmt.Fprintln(p.Out, textio.OneLine(fmt.Sprintf(format, args...)))
}
