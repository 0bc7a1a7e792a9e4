package plain

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/command"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
)

// pageSize is how many messages or rooms a command prints.
const pageSize = 20

// This file implements command.Program for lineClient: the commands of line mode.

// State returns the client's state.
func (p *lineClient) State() state.State {
	p.st.Now = time.Now()
	return p.st
}

// Has reports whether a command's requirement is met, which in line mode is true unless the command needs the
// full-screen client. Requests wait for a connection instead of failing, because a script's next line may depend on
// the result.
func (p *lineClient) Has(need syntax.Need, _ string) bool { return need != syntax.NeedsScreen }

// Directory implements command.Script. Interactive lines have only usernames, and so do not use it.
func (p *lineClient) Directory() people.Directory { return p.Session }

// Say prints a notice, which a leading star distinguishes from messages.
func (p *lineClient) Say(format string, args ...any) { p.print("* "+format, args...) }

// Tell prints a command's output.
func (p *lineClient) Tell(text string) { p.Say("%s", text) }

// Post posts a new record. The session keeps it until it is acknowledged.
func (p *lineClient) Post(record client.Pending) bool {
	var err error
	if !p.Script { // A shard may reject an @here or @channel, and a script must not lose the line.
		record = state.WithHere(record)
	}
	if err = p.submit(record); err == nil {
		p.written.Set(pending.Written{ID: p.st.LastQueued(record.Room)})
		if r := p.st.Room(record.Room); r != nil && r.Name != p.st.Active && p.st.ExternalNotice(r) != "" && !p.Script {
			p.Say("%s: %s", p.st.Label(r.Name), p.st.ExternalNotice(r))
		}
		return true
	}
	// No user is present to see the error and retry, so make Run return an error.
	if p.Script {
		p.failed = true
		p.Say("line %d of the input was not sent: %v", p.linesRead, err)
	} else {
		p.Say("not sent: %v", err)
	}
	return false
}

// Open makes a room the target of input, joining it first if necessary.
func (p *lineClient) Open(room string) bool {
	if room == "" && !p.Script {
		p.Say("usage: /join ROOM")
		return false
	}
	if !p.st.MayOpen(room) {
		p.openPrivateNamesake(room, errors.New(state.NoPublicRooms))
		return true
	}
	if r := p.st.Room(room); r != nil && r.In() || room == p.lateInitialRoom {
		needsBacklog := p.Backlog > 0 && p.unopened[room]
		p.switchTo(room)
		if needsBacklog && r != nil && r.Last > 0 {
			p.printPageAt(room, fmt.Sprint("#", r.Last-min(r.Last, pageSize)+1), time.UTC)
		}
	} else {
		p.join(room)
	}
	return true
}

// switchTo makes a joined room the target of input. It tells an interactive user, since nothing else on the terminal
// shows the target.
func (p *lineClient) switchTo(room string) {
	if (room != p.st.Active || p.hasNoDestination) && !p.Script {
		p.Say("what you write goes to %s", p.st.Label(room))
	}
	delete(p.unopened, room)
	p.hasNamesakes = false
	p.st, p.hasNoDestination = p.st.Open(room), false
}

// Leave leaves a room.
func (p *lineClient) Leave(room string) {
	if p.st.MayLeave(room) {
		p.leaveNow(room)
		return
	}
	if !p.Script && !p.st.IsReachable(room) {
		p.Say("you are still in %s, because a message waits for the connection; /delete takes it back", p.st.Label(room))
		return
	}
	p.leaving, p.busy = room, true
	p.effects.After(chat.FinishTimeout, func() {
		if p.leaving == room {
			p.leaveNow(room)
		}
	})
}

func (p *lineClient) leaveNow(room string) {
	if p.leaving != "" {
		p.leaving, p.busy = "", p.requests > 0
	}
	p.queue.HandOver(room)
	if r := p.st.Room(room); r != nil {
		for _, l := range r.Unposted() {
			p.apply(client.SendFailed{Room: room, ID: l.ID, Err: state.ErrLeftUnsent})
		}
	}
	var failure string
	if p.st, failure = chat.LeaveRoom(p.effects.Ctx, p.Session, p.st, room); failure != "" {
		p.Say("%s", failure)
		return
	}
	p.switchAwayFrom(room) // switch now, since the next line may arrive before the Left event
}

// Help prints the commands available in line mode, filtered by about unless that is empty.
func (p *lineClient) Help(about string) {
	found := 0
	for _, group := range syntax.CommandGroups() {
		for _, c := range group.Commands {
			isOffered := c.Needs != syntax.NeedsScreen && p.st.Offers(c)
			aliases := "/" + strings.Join(c.Also, " /")
			if isOffered && chat.HasWords(about, "/"+c.Name, aliases, c.Args, c.Does, c.Keywords, group.Purpose) {
				p.Say("/%s: %s", strings.TrimSpace(c.Name+" "+c.Args), c.Does)
				found++
			}
		}
	}
	switch {
	case about == "":
		p.Say("//text sends /text")
	case found == 0:
		p.Say("no command matches %q; /help lists all commands", about)
	}
}

// Quit stops reading input. Run returns once every message is acknowledged.
func (p *lineClient) Quit() {
	if !p.Script && p.hasWork() {
		p.Say("waiting until all your messages are stored; Ctrl-C quits immediately")
	}
	p.ended = true
}

// request runs fetch in a separate goroutine, so that events are still read, and then runs the function that fetch
// returns. Input is paused meanwhile. Scripts have no timeout, because their next line may depend on the result.
func (p *lineClient) request(fetch func(ctx context.Context) (then func())) {
	p.busy = true
	p.requests++
	start := p.effects.Request
	if p.Script {
		start = p.effects.Start
	}
	start(func(ctx context.Context) func() {
		then := fetch(ctx)
		return func() {
			p.requests--
			p.busy = p.requests > 0
			then()
		}
	})
}

// Query runs a request, and prints its lines.
func (p *lineClient) Query(opts command.QueryOptions, request command.Request) {
	var lines command.Lines
	run := func(ctx context.Context) (err error) {
		lines, err = request(ctx, p.Session)
		return err
	}
	show := func(err error) {
		if err == nil && lines != nil {
			for _, line := range lines(p.st) {
				p.Tell(line)
			}
		}
	}
	if opts.Follows != "" && !p.Script {
		action := p.State().NewAction(p.st.Active, comms.Fact{}, p.running)
		action.Key = opts.Follows
		p.addAction(action, chat.Job{Run: run, Then: show, Timeout: opts.Timeout})
		return
	}
	p.request(func(ctx context.Context) func() {
		if err := run(ctx); err != nil {
			return func() { p.Tell(chat.ErrorText(err)) }
		}
		return func() { show(nil) }
	})
}

// Admin runs /admin.
func (p *lineClient) Admin(args string) {
	p.withZone(func() { chat.RunAdmin(p, args, "", p.location()) })
}

// Create creates a room and opens it. A room that already exists is opened too.
func (p *lineClient) Create(entry comms.Room) bool {
	room := entry.Name
	p.request(func(ctx context.Context) func() {
		err := chat.CreateRoom(ctx, p.Session, entry)
		return func() {
			if err != nil {
				p.Say("%s", chat.ErrorText(err))
			}
			if err == nil || errors.Is(err, client.ErrRoomExists) {
				p.Open(room)
			} else if p.Script {
				p.endScript(room, err)
			} else {
				p.loseDestination()
			}
		}
	})
	return true
}

// List prints the rooms whose names begin with prefix, with their topics.
func (p *lineClient) List(prefix string) {
	p.request(func(ctx context.Context) func() {
		list, err := p.Session.Rooms(ctx, comms.ListRooms{Prefix: prefix, Limit: pageSize, Usage: !p.Script})
		return func() {
			if err != nil {
				p.Say("%s", chat.ErrorText(err))
			} else if len(list.Rooms) == 0 && !p.Script {
				p.Say("no public room was found; /create ROOM creates one")
			}
			for _, r := range list.Rooms {
				usage := command.DescribeUsage(state.Usage{Active: r.Active, Size: r.Size}, time.Now())
				p.Say("#%s: %s", r.Name, textio.JoinParts(command.DescribeRoom(r), usage))
			}
			if list.Next != "" {
				p.Say("there are more rooms: /rooms PREFIX lists those whose names start with PREFIX")
			}
		}
	})
}

// SetFact changes a room setting (a fact).
func (p *lineClient) SetFact(room string, fact comms.Fact, requiredSanction string, then ...comms.Fact) {
	setFact := chat.ChangeFor(p.st, room, fact)
	notice := ""
	change := func(ctx context.Context) error {
		err := setFact(ctx, p.Session, room, requiredSanction, append([]comms.Fact{fact}, then...))
		if err == nil {
			notice = chat.ChangeNotice(ctx, p.Session, room, fact)
		}
		return err
	}
	action := p.State().NewAction(room, fact, p.running)
	show := func(err error) {
		if err != nil && p.Script {
			notice = chat.ErrorText(err)
		} else if err == nil && state.EndsMembership(p.st.User, room, fact) {
			notice = "you have left " + p.st.Label(room)
		}
		if notice != "" {
			p.Say("%s", notice)
		}
	}
	if p.Script {
		p.queueChange(room, change, show)
	} else {
		p.addAction(action, chat.Job{Run: change, Then: show})
	}
}

// queueChange is like request, for chat.Changes.Queue.
func (p *lineClient) queueChange(room string, change func(context.Context) error, then func(error)) {
	p.busy = true
	p.requests++
	timeout := chat.RequestTimeout
	if p.Script {
		timeout = math.MaxInt64
	}
	p.queue.Queue(&p.effects, p.Session, room, timeout, change, func(err error) {
		p.requests--
		p.busy = p.requests > 0
		then(err)
	})
}

// GoTo prints a page of messages, starting at a message number, a date or a permalink. It opens a permalink's room.
func (p *lineClient) GoTo(target string) bool {
	room, seq, isLink := linktext.ParsePermalink(target)
	if isLink && comms.CheckRoomName(room) == nil {
		target = strconv.FormatUint(seq, 10)
	} else {
		room = p.st.Active
	}
	if !p.st.MayOpen(room) {
		p.Say(state.NoPublicRooms)
		return false
	}
	p.withZone(func() { p.printPageAt(room, target, p.location()) })
	return true
}

func (p *lineClient) printPageAt(room, target string, zone *time.Location) {
	asked, last := p.st, p.st.Current().Last
	p.request(func(ctx context.Context) func() {
		history := func(q comms.History) (comms.HistoryPage, error) { return p.Session.History(ctx, q) }
		if !p.Script {
			history = chat.WithPageTimeout(p.effects.Ctx, p.Session.History)
		}
		seq, day, err := chat.ParseGoToTarget(target, time.Now().In(zone))
		isMalformed := err != nil
		if isMalformed {
			err = fmt.Errorf("%w; it prints %d messages, starting at that number or date", err, pageSize)
		} else if !day.IsZero() {
			seq, err = chat.FirstSince(history, room, day.UnixMilli(), last)
		}
		var page comms.HistoryPage
		if err == nil {
			page, err = history(comms.History{Room: room, From: seq, Limit: pageSize})
		}
		return func() {
			if err != nil {
				p.Say("%s", chat.ErrorText(err))
				if room != p.st.Active || (isMalformed && !p.Script) {
					p.loseDestination()
				}
				return
			}
			records := p.st.UpToDate(asked, room, page.Records)
			if room != p.st.Active {
				defer p.Open(room) // only now, because a join pauses the input until it has ended
			}
			if r := p.st.Room(room); r != nil {
				p.st = p.st.WithHistory(room, page) // so that /reply and /react accept the printed numbers
			}
			for _, rec := range records {
				if rec.Kind == comms.KindMessage && !p.st.Personal.Hides(state.Line{Record: rec}) {
					p.printNumbered("", room, rec)
				}
			}
		}
	})
}
