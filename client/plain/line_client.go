package plain

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/follow"
	"positivity-exchange/client/people"
	"positivity-exchange/client/refusal"
	"positivity-exchange/client/state"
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
	for !p.ended || p.st.HasPending() {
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
	follower     follow.Follower
	problems     chat.ProblemChecks
	zoneKnown    bool // st has the account's time zone, even if the personal room is not joined

	question          state.Intent                // the line that waits for an answer, if it has options
	held              []string                    // the lines that wait behind it
	hasNoDestination  bool                        // the user has asked for a place that did not open, or has lost the active room
	printed           [pageSize]state.SentMessage // the last lines of output, as a ring; see sight
	linesPrinted      int
	lastTarget        uint64       // the message that the last line has named
	firstChange       uint64       // see noteChange
	unprintedProfiles people.Cache // the display names that commands accept if the output has none

	linesRead       int    // number of the last input line
	skippedLine     int    // number of the last discarded line, whose remaining parts are discarded too
	busy            bool   // a join or request is pending; no input is read until it completes
	requests        int    // pending requests; one command may start several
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

// join joins a room in a separate goroutine, because a join completes only while events are being read. The previous
// room stays active until then.
func (p *lineClient) join(room string) {
	p.busy, p.opening, p.st = true, room, p.st.Join(room)
	p.effects.Start(func(ctx context.Context) func() {
		err := p.Session.Join(ctx, room, p.backlogStart(ctx, room))
		return func() {
			if refusal.Code(err) == comms.CodeJoined {
				if r := p.st.Room(room); r != nil && (r.In() || r.Joining) { // joinListedRoom was first
					err = nil
				}
			}
			if p.opening == room {
				p.opening = ""
			}
			if err != nil {
				p.observeOutage(client.Left{Room: room}) // a room that was never joined produces no Left event
				p.st = p.st.Update(room, func(r *state.Room) { r.Joining = false })
			}
			switch {
			case room == p.lateInitialRoom:
				// This join was so slow that printOutage has already resumed reading input.
				if p.lateInitialRoom = ""; err != nil {
					p.Say("%s", chat.RoomErrorText(p.st.Label(room), err))
				}
			case errors.Is(err, client.ErrNoRoom) && !comms.IsPrivate(room) && !p.Script && p.Session.Own():
				p.openPrivateNamesake(room, err)
			case err != nil:
				p.busy = false
				p.joinFailed(room, err)
			default:
				p.st, p.hasNoDestination = p.st.Open(room), false
				if p.busy = !p.st.Current().In(); p.busy {
					p.entering = room // the room's Joined event has not arrived yet
				} else {
					p.postDeferred()
				}
			}
		}
	})
}

// backlogStart returns the position after which a room's records are printed, or nil for only new ones.
func (p *lineClient) backlogStart(ctx context.Context, room string) *comms.Position {
	if p.Backlog == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, chat.RequestTimeout)
	defer cancel()
	page, err := p.Session.History(ctx, comms.History{Room: room, From: 1, Limit: 1})
	if err != nil || len(page.Records) == 0 { // the join that follows reports any error
		return nil
	}
	return &comms.Position{Seq: max(page.Head-min(page.Head, p.Backlog), page.Records[0].Seq-1)}
}

// joinFailed handles a failed join. Input is rejected until the user chooses another room.
func (p *lineClient) joinFailed(room string, err error) {
	p.deferredPost = nil
	isFirst := p.st.Active == ""
	if p.Script && (p.RoomIsExplicit || !isFirst) {
		p.endScript(room, err)
		return
	}
	if isFirst && !p.st.Server.External {
		p.st = p.st.Open(room)
	}
	p.hasNoDestination = !p.Script
	p.Say("%s; %s", chat.RoomErrorText(p.st.Label(room), err), p.chooseRoomHint())
}

// endScript ends a script whose remaining lines were meant for an unavailable room.
func (p *lineClient) endScript(room string, err error) {
	p.ended, p.endErr = true, fmt.Errorf("#%s: %w: the remaining input was not sent", room, err)
}

// switchAwayFrom activates another joined room if the active room was left. A script never switches: its further
// messages fail, because they were meant only for the room that was left.
func (p *lineClient) switchAwayFrom(left string) {
	if left != p.st.Active || p.Script {
		return
	}
	for _, r := range append([]*state.Room{p.st.Room(p.st.Previous)}, p.st.Rooms...) {
		if r != nil && r.In() && r.Name != left {
			p.st = p.st.Open(r.Name)
			return
		}
	}
	if p.st.Server.External { // The next room that is joined opens.
		p.st.Active = ""
	}
}

// apply applies a session event to the state and prints it.
func (p *lineClient) apply(e client.Event) {
	if p.applyPersonalRoomEvent(e) {
		return
	}
	if room := state.RoomOf(e); room != "" && !p.st.MayOpen(room) { // The event was queued before a demotion.
		p.observeOutage(client.Left{Room: room})
		return
	}
	before := p.st
	p.st = p.st.Apply(e)
	p.loadNamesIn(e)
	chat.InviteIfAbsent(&p.follower, p.st, e, &p.effects, p.Session)
	chat.FollowMembers(&p.st, e, &p.effects, p.Session)
	if !p.Script {
		chat.ReportUnreached(&p.st, e, &p.effects, p.Session, p.Say)
		chat.ReportBlocked(&p.st, e, &p.effects, p.Session, p.Say)
	}
	p.observeOutage(e)
	p.remindOfSignOn(before.SignOnReminder())
	switch e := e.(type) {
	case client.Joined:
		chat.ShareJoined(p.st.Personal, e.Room, &p.effects, p.Session)
		if e.Room == p.entering {
			p.entering, p.busy = "", false
			p.postDeferred()
		}
		p.printJoined(e)
		if e.Keeps > 0 {
			p.Say("%s: retention is %s", p.st.Label(e.Room), comms.InWords(e.Keeps))
		}
		if p.st.IsWithoutRoom() && !p.busy && !p.Script {
			p.Open(e.Room)
		}
	case client.ServerChanged:
		if e.Server.External != before.Server.External {
			p.changeAccountKind()
		}
	case client.Left:
		if _, isRejoining := p.st.Membership(e.Room); !isRejoining {
			chat.ShareLeft(p.st.Personal, e.Room, &p.effects, p.Session)
		}
		p.handleLeft(e)
	case client.Held:
		if e.Err != nil {
			p.Say("%s: your messages are waiting to be stored: %v", p.st.Label(e.Room), e.Err)
		} else {
			p.Say("%s: your messages are accepted again", p.st.Label(e.Room))
		}
	case client.Message:
		p.noteChange(e, before)
		p.printRecord(e)
	case client.Presence:
		others := func(names []string) []string {
			return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == p.st.User })
		}
		if text := p.st.PresenceText(others(e.Joined), others(e.Left)); text != "" {
			p.Say("%s: %s, %d here", p.st.Label(e.Room), text, e.Count)
		}
	case client.Cut:
		if e.Removed {
			p.Say("%s: the messages up to #%d are removed", p.st.Label(e.Room), e.At)
		} else {
			p.Say("%s: the server's storage has lost the messages after #%d", p.st.Label(e.Room), e.At)
		}
	case client.SendFailed:
		p.failed = true
		p.Say("not sent to %s: %v", p.st.Label(e.Room), e.Err)
	case client.RouterLink:
		var refused *client.RefusedError
		if errors.As(e.Err, &refused) { // the routers now reject the user
			p.ended, p.endErr = true, refused
		}
		// A different cluster now responds at the router's address. Report that only once, although the routers are
		// polled every few seconds.
		if p.st.Foreign != "" && before.Foreign == "" {
			p.Say("a different cluster is now at %s, so your messages are not sent", e.Addr)
		}
	}
}

// remindOfSignOn prints a new request to renew a sign-in. Its expiry is printed as an outage.
func (p *lineClient) remindOfSignOn(previous string) {
	if text := p.st.SignOnReminder(); text != "" && text != previous && !p.st.SignOnExpired() {
		p.Say("%s", text)
	}
}

// handleLeft reports that a room was left, and where input goes now. If the active room changes, the user must choose
// one, because the next line may be meant for the old room.
func (p *lineClient) handleLeft(e client.Left) {
	if r := p.st.Room(e.Room); r != nil && p.missed.covered != nil {
		p.missed.covered[e.Room] = p.missed.covered[e.Room].Within(comms.Span{1, r.Last})
	}
	text := p.st.LeftNotice(e.Room)
	switch {
	case comms.IsPrivate(e.Room) && errors.Is(e.Err, client.ErrNoRoom):
		// Do not print the error, which says that the room does not exist. A user who was removed gets the same error.
		text = p.st.NotIn(e.Room) + " any more"
	case e.Err != nil:
		text = fmt.Sprintf("%s any more: %v", p.st.NotIn(e.Room), e.Err)
	}
	active := p.st.Active
	// Switch to another room, unless the room that was left is already being joined again.
	if r := p.st.Room(e.Room); !r.Joining {
		p.switchAwayFrom(e.Room)
	}
	if p.st.Active != active {
		p.hasNoDestination = true
		text += "; " + p.chooseRoomHint()
	} else if p.st.Active != e.Room && p.st.Current().In() && !p.Script && !p.hasNoDestination {
		text += "; what you write goes to " + p.st.Label(p.st.Active)
	}
	p.Say("%s", text)
}

// printOutage prints what the session is waiting for. If that is the initial room, it resumes interactive input:
// other rooms may be available, and messages for this one are sent later.
func (p *lineClient) printOutage() {
	if p.busy && p.st.Active == "" && !p.Script {
		p.busy, p.lateInitialRoom, p.st = false, p.Room, p.st.Open(p.Room)
	}
	p.isOutagePrinted = !p.Script
	if p.st.Foreign != "" {
		return // the cause is a different cluster at the address, which was already reported
	}
	lines := p.outage.LabeledLines(p.st.Label)
	if p.Script { // Scripts may match the full room names.
		lines = p.outage.Lines()
	}
	for _, line := range lines {
		p.Say("%s, trying again", line)
	}
}

// observeOutage updates the outage from a session event, and announces the end of an outage that was printed.
func (p *lineClient) observeOutage(e client.Event) {
	p.outage.Observe(e)
	if !p.isOutagePrinted || !p.outage.IsOver() {
		return
	}
	p.isOutagePrinted = false
	if _, hasLeft := e.(client.Left); !hasLeft { // Leaving the last unavailable room restores nothing.
		p.Say("connected again")
	}
}
