package tui

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// ErrNotSent ends Plain when its input has ended and not all of it was stored.
var ErrNotSent = errors.New("not everything was sent")

// PlainOptions configures Plain.
type PlainOptions struct {
	Session *client.Session // logged in; Plain does not close it
	Room    string          // to be opened first
	Named   bool            // the user has named Room; else it is where everybody begins
	In      io.Reader       // lines to send, and commands
	Out     io.Writer       // gets what is said
	// Script means that In was written before anybody saw an answer. If a room cannot be
	// joined or made, the script ends with an error: the lines that follow were meant
	// for that room and for no other. It goes on without a first room that nobody has named.
	Script bool

	Patience time.Duration // as in Options

	Backlog    uint64         // how many earlier records are printed when a room is opened
	Zone       *time.Location // applies unless the account has a time zone; nil: the system's
	HowIn      string         // the answer to /invite in a public room; empty: there is none
	HowToClaim string         // what registers the user's name; empty: px people claim
}

// Plain is the client as lines alone, for screen readers and pipes. It writes what is
// said as it comes, and sends what it reads to the room that was opened last. It ends
// with its input or /quit, once everything is acknowledged, or with ctx.
func Plain(ctx context.Context, opts PlainOptions) error {
	ctx, cancel := context.WithCancel(ctx)
	// A read of a terminal cannot be ended: the reading goroutine ends with the process.
	defer cancel()
	p := &plainClient{
		PlainOptions: opts, invitations: invitations{}, effects: effects{ctx: ctx, results: make(chan func()), patience: opts.Patience},
		st:         state.State{User: opts.Session.User(), Login: state.Login{LoggedIn: true, Since: time.Now(), HowIn: opts.HowIn}},
		systemZone: newSystemZone(),
	}
	lines := make(chan InputLine)
	var readErr error // set once lines is closed
	go func() {
		defer close(lines)
		readErr = ReadLines(ctx, opts.In, lines)
	}()
	p.join(opts.Room)
	p.enterPersonal()
	for !p.ended || p.st.Waits() {
		var input <-chan InputLine // nil, which is never ready, while a line has to wait for an answer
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
		case <-p.outage.Due:
			p.tellOutage()
		case result := <-p.effects.results:
			result()
		case line, ok := <-input:
			if ok {
				p.carryOut(line)
			} else {
				p.ended, p.endErr = true, readErr
			}
		}
	}
	if p.failed {
		return errors.Join(p.endErr, ErrNotSent)
	}
	return p.endErr
}

// goesOnAfter is how long a person waits for a room before writing what is meant for it.
const goesOnAfter = time.Second

// plainClient is Plain at work. Its fields belong to the goroutine that called Plain.
type plainClient struct {
	PlainOptions
	effects     effects         // joins and questions to the cluster
	st          state.State     // its Active room is the one that is spoken in: joined last; empty until the first is joined
	outage      Outage          // finds out that the session waits for a server
	first       *client.Pending // record to be posted once its room is joined; nil: there is none
	invitations invitations     // to conversations
	search      plainSearch     // with which /search without a text goes on
	systemZone  systemZone
	zoneKnown   bool // st has the account's time zone, even if the personal room is not joined

	linesRead int    // lines of the input that were read
	dropsLine bool   // the next line may be meant for a room that has closed since it was begun
	skipped   int    // number of the last line that is not sent, though parts of it are read
	busy      bool   // a join or a question is under way: no line is read before its result
	opening   string // room that the user has asked for, until its join has ended
	entering  string // room that was joined, until its event Joined has come: then it is busy, too
	late      string // first room, if it is joined later than a person has waited for it; empty: it is not
	failed    bool   // a message was not stored
	ended     bool   // no more input is read
	endErr    error  // why the input was not read to its end; nil: it was

	pushFailure string // why push notifications fail, as last printed; "" if they do not
}

// print writes one line.
func (p *plainClient) print(format string, args ...any) {
	fmt.Fprintln(p.Out, oneLine(fmt.Sprintf(format, args...))) //nolint:errcheck // nobody reads any more
}

// join joins a room in a goroutine of its own: a join ends only while events are read.
// Until then, the room before is the one that is spoken in.
func (p *plainClient) join(room string) {
	p.busy, p.opening, p.st = true, room, p.st.Join(room)
	asked := time.Now()
	p.effects.start(func(ctx context.Context) func() {
		err := p.Session.Join(ctx, room, p.backlogStart(ctx, room))
		return func() {
			if p.opening == room {
				p.opening = ""
			}
			if err != nil {
				p.outage.Note(client.Left{Room: room}) // no event tells of a room that was never joined
				p.st = p.st.Update(room, func(r *state.Room) { r.Joining = false })
			}
			switch {
			case room == p.late: // a person has gone on meanwhile
				if p.late = ""; err != nil {
					p.Say("%s", aboutRoom(p.st.Label(room), err))
				}
			case err != nil:
				p.busy = false
				p.joinFailed(room, err)
				p.dropsLine = !p.Script && p.st.Current().In() && time.Since(asked) > goesOnAfter // it was begun for the other room
			default:
				p.st = p.st.Open(room)
				if p.busy = !p.st.Current().In(); p.busy {
					p.entering = room // its event is on the way
				} else {
					p.postFirst()
				}
			}
		}
	})
}

// backlogStart returns the position after which a room's records are printed, or nil for only new ones.
func (p *plainClient) backlogStart(ctx context.Context, room string) *comms.Position {
	if p.Backlog == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()
	page, err := p.Session.History(ctx, comms.History{Room: room, From: 1, Limit: 1})
	if err != nil || len(page.Records) == 0 { // the join reports what is wrong
		return nil
	}
	return &comms.Position{Seq: max(page.Head-min(page.Head, p.Backlog), page.Records[0].Seq-1)}
}

// joinFailed goes on in the room before. If the first room cannot be joined, it opens all the same: what
// is written is refused there, until another one is joined.
func (p *plainClient) joinFailed(room string, err error) {
	p.first = nil
	isFirst := p.st.Active == ""
	if p.Script && (p.Named || !isFirst) {
		p.endScript(room, err)
		return
	}
	if isFirst {
		p.st = p.st.Open(room)
	}
	next := "you are still in " + p.st.Label(p.st.Active)
	if !p.st.Current().In() {
		next = "/list finds other rooms, /join ROOM opens one"
	}
	p.Say("%s; %s", aboutRoom(p.st.Label(room), err), next)
}

// endScript ends a script whose next lines were meant for a room that is not there.
func (p *plainClient) endScript(room string, err error) {
	p.ended, p.endErr = true, fmt.Errorf("#%s: %w: nothing from there on was sent", room, err)
}

// leaveFor goes on in another room if the one that is spoken in was left. A script
// stays, and ends with an error if it says more, which was meant for no other room.
func (p *plainClient) leaveFor(left string) {
	if left != p.st.Active || p.Script {
		return
	}
	for _, r := range append([]*state.Room{p.st.Room(p.st.Previous)}, p.st.Rooms...) {
		if r != nil && r.In() && r.Name != left {
			p.st = p.st.Open(r.Name)
			return
		}
	}
}

// apply takes an event of the session into the picture, and prints what it tells.
func (p *plainClient) apply(e client.Event) {
	if p.applyPersonal(e) {
		return
	}
	before := p.st
	p.st = p.st.Apply(e)
	p.invitations.follow(p.st, e, &p.effects, p.Session.Invite)
	p.outage.Note(e)
	switch e := e.(type) {
	case client.Joined:
		shareJoined(p.st.Personal, e.Room, &p.effects, p.Session)
		if e.Room == p.entering {
			p.entering, p.busy = "", false
			p.postFirst()
		}
		p.printJoined(e)
		if e.Keeps > 0 {
			p.Say("%s keeps what is said for %s", p.st.Label(e.Room), comms.InWords(e.Keeps))
		}
	case client.Left:
		shareLeft(p.st.Personal, e.Room, &p.effects, p.Session)
		p.left(e)
	case client.Held:
		if e.Err != nil {
			p.Say("%s: your messages are waiting: %v", p.st.Label(e.Room), e.Err)
		} else {
			p.Say("%s: your messages are accepted again", p.st.Label(e.Room))
		}
	case client.Message:
		p.printRecord(e)
	case client.Presence:
		others := func(names []string) []string {
			return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == p.st.User })
		}
		if text := state.PresenceText(others(e.Joined), others(e.Left)); text != "" {
			p.Say("%s: %s, %d here", p.st.Label(e.Room), text, e.Count)
		}
	case client.Cut:
		if e.Removed {
			p.Say("%s: the messages up to #%d are removed", p.st.Label(e.Room), e.At)
		} else {
			p.Say("%s: the store has lost the messages after #%d", p.st.Label(e.Room), e.At)
		}
	case client.SendFailed:
		p.failed = true
		p.Say("not sent to %s: %v", p.st.Label(e.Room), e.Err)
	case client.RouterLink:
		var refused *client.RefusedError
		if errors.As(e.Err, &refused) { // no router lets the user in any more
			p.ended, p.endErr = true, refused
		}
		if p.st.Foreign != "" && before.Foreign == "" { // once: each router is asked every few seconds
			p.Say("another cluster answers at %s: nothing is sent there", e.Addr)
		}
	}
}

// printJoined announces a joined room. "you are in" is reserved for the room that the next line goes to; private rooms
// are also joined in the background.
func (p *plainClient) printJoined(e client.Joined) {
	target := cmp.Or(p.opening, p.st.Active)
	if e.Room == target || target == "" {
		p.Say("you are in %s, %d here: %s", p.st.Label(e.Room), e.Count, e.Description)
		return
	}
	p.Say("also following %s (%s switches to it); what you write goes to %s", p.st.Label(e.Room), p.st.OpenedBy(e.Room), p.st.Label(target))
}

// printRecord prints a record of a room: what a person has said, or in words what else has
// happened.
func (p *plainClient) printRecord(m client.Message) {
	line := state.Line{Record: m.Record}
	switch {
	case p.st.Personal.Silences(m.Record), p.isOld(m):
		return
	case m.Kind != comms.KindMessage:
		p.Say("%s: %s", p.st.Label(m.Room), line.Words())
		return
	}
	text := m.Content
	if fact, _ := m.Fields.Fact(); m.Fields.ChangesMessages() && fact.Value != "" {
		text += ": " + fact.Value
	}
	for _, row := range strings.Split(signedAfter(p.st.Label(m.Room)+" ", p.st.Author(line), text), "\n") {
		p.print("%s", row)
	}
}

// isOld reports whether a record was there before the client. A conversation that is taken up again
// begins with such records.
func (p *plainClient) isOld(m client.Message) bool {
	return comms.IsPrivate(m.Room) && m.Time < p.st.Since.Add(-comms.ClockSkew).UnixMilli()
}

// left tells that a room was left, and where the next lines go. If another room opens now, the user may
// be writing a line, which is not meant for that one.
func (p *plainClient) left(e client.Left) {
	text := p.st.HasLeft(e.Room)
	switch {
	case comms.IsPrivate(e.Room) && errors.Is(e.Err, client.ErrNoRoom): // for this user; others may be there
		text = p.st.NotIn(e.Room) + " any more"
	case e.Err != nil:
		text = fmt.Sprintf("%s any more: %v", p.st.NotIn(e.Room), e.Err)
	}
	active := p.st.Active
	if r := p.st.Room(e.Room); !r.Joining { // else it was left to be joined again
		p.leaveFor(e.Room)
	}
	if p.st.Active != active {
		p.dropsLine = true
		text += "; press Enter, and what you write after that goes to " + p.st.Label(p.st.Active)
	} else if p.st.Active != e.Room && p.st.Current().In() && !p.Script {
		text += "; what you write goes to " + p.st.Label(p.st.Active)
	}
	p.Say("%s", text)
}

// tellOutage tells what the session has been waiting for. If that is the first room, a person can go on:
// other rooms may be served, and what is written for this one is sent later.
func (p *plainClient) tellOutage() {
	if p.busy && p.st.Active == "" && !p.Script {
		p.busy, p.late, p.st = false, p.Room, p.st.Open(p.Room)
	}
	if p.st.Foreign != "" {
		return // another cluster answers: that is the reason, and was told
	}
	for _, line := range p.outage.Lines() {
		p.Say("%s, trying again", line)
	}
}
