package plain

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/command"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
)

// The controller runs every command. This file replaces the effects that would open something on a screen.

// lineViews implements chat.Views.
type lineViews struct{ *lineClient }

// Help prints the commands available in line mode, filtered by about unless that is empty.
func (p lineViews) Help(about string) {
	found := 0
	for _, group := range syntax.CommandGroups() {
		for _, c := range group.Commands {
			isOffered := p.meets(c.Needs) && p.st.Lists(c)
			aliases := "/" + strings.Join(c.Also, " /")
			if isOffered && chat.HasWords(about, "/"+c.Name, aliases, c.Args, c.Does, c.Keywords, group.Purpose) {
				p.say("/%s: %s", strings.TrimSpace(c.Name+" "+c.Args), c.Does)
				found++
			}
		}
	}
	switch {
	case about == "":
		p.say("//text sends /text")
	case found == 0:
		p.say("no command matches %q; /help lists all commands", about)
	}
}

// meets reports whether line mode can ever meet a command's precondition.
func (p *lineClient) meets(need syntax.Need) bool {
	return need != syntax.NeedsScreen && (need != syntax.NeedsUser || !p.Script)
}

// List prints the rooms whose names begin with prefix, with their topics.
func (p lineViews) List(prefix string) {
	p.effects.Request(func(ctx context.Context) func() {
		list, err := p.Session.Rooms(ctx, comms.ListRooms{Prefix: prefix, Limit: pageSize, Usage: !p.Script})
		return func() {
			if err != nil {
				p.say("%s", chat.ErrorText(err))
			} else if len(list.Rooms) == 0 && !p.Script {
				p.say("no public room was found; /create ROOM creates one")
			}
			for _, r := range list.Rooms {
				usage := command.DescribeUsage(state.Usage{Active: r.Active, Size: r.Size}, time.Now())
				p.say("#%s: %s", r.Name, textio.JoinParts(command.DescribeRoom(r), usage))
			}
			if list.Next != "" {
				p.say("there are more rooms: /rooms PREFIX lists those whose names start with PREFIX")
			}
		}
	})
}

// Copy rejects /copy, because line mode has no clipboard.
func (p lineViews) Copy(string) bool { return false }

// Show prints a page of a room's messages, starting at seq.
func (p lineViews) Show(room string, seq uint64) { p.printPage(room, seq, time.Time{}) }

// ShowMatch prints a page of messages, starting at a search result.
func (p lineViews) ShowMatch(match state.Match) { p.Show(match.Room, match.Seq) }

// Quit stops reading input. Run returns once every message is acknowledged.
func (p lineViews) Quit() {
	if !p.Script && (p.st.HasPending() || p.chat.HasChanges()) {
		p.say("waiting until all your messages are stored; Ctrl-C quits immediately")
	}
	p.ended = true
}

// lineCommands is the controller's command.Program, with the operations that differ in line mode. search.go has more.
type lineCommands struct {
	command.Program
	p *lineClient
}

// Has rejects the commands that line mode lacks.
func (c lineCommands) Has(need syntax.Need, room string) bool {
	return c.p.meets(need) && c.Program.Has(need, room)
}

// Directory implements command.Script. Interactive lines have only usernames, and so do not use it.
func (c lineCommands) Directory() people.Directory { return c.p.Session }

// Post also names the external readers of a room that is not open, because no screen has shown them.
func (c lineCommands) Post(record client.Pending) bool {
	isAccepted, st := c.Program.Post(record), c.p.st
	if r := st.Room(record.Room); isAccepted && !c.p.Script && r.Name != st.Active && st.ExternalNotice(r) != "" {
		c.Say("%s: %s", st.Label(r.Name), st.ExternalNotice(r))
	}
	return isAccepted
}

// Schedule also stops a script after a time without a text. The next line may be that text, which must not be posted now.
func (c lineCommands) Schedule(args string) bool {
	if _, err := command.ParseSchedule(args, c.Now()); errors.Is(err, command.ErrScheduleUsage) && c.p.Script {
		c.p.stopScript("/schedule has no text")
	}
	return c.Program.Schedule(args)
}

// Set shows or changes the time zone or the keywords. They belong to the account, and line mode has no other settings.
func (c lineCommands) Set(args string) bool {
	name, _, _ := strings.Cut(args, " ")
	isKeywords := name == "highlight" && c.p.Session.Own()
	if name != "" && name != comms.FactTimeZone && !isKeywords {
		c.Say("/set %s requires the full-screen client; line mode has only /set timezone and, for accounts, /set highlight", name)
		return false
	}
	return c.Program.Set(cmp.Or(args, comms.FactTimeZone))
}

// GoTo prints a page of messages, starting at a message number, a date or a permalink. It opens a permalink's room.
func (c lineCommands) GoTo(target string) bool {
	room, seq, isLink := linktext.ParsePermalink(target)
	if isLink {
		target = strconv.FormatUint(seq, 10)
	} else {
		room = c.State().Active
	}
	seq, day, err := chat.ParseGoToTarget(target, c.Now())
	if err != nil {
		c.Say("%v; it prints %d messages, starting at that number or date", err, pageSize)
		return false
	}
	if isLink && !c.Open(room) {
		return false
	}
	c.p.printPage(room, seq, day)
	return true
}

// printPage prints a page of a room's messages. It starts at seq, or at day unless that is zero.
func (p *lineClient) printPage(room string, seq uint64, day time.Time) {
	asked, last := p.st, p.st.Current().Last
	p.effects.RequestWithTimeout(chat.PageTimeout, func(ctx context.Context) func() {
		history := func(q comms.History) (comms.HistoryPage, error) { return p.Session.History(ctx, q) }
		var page comms.HistoryPage
		var err error
		if !day.IsZero() {
			seq, err = chat.FirstSince(history, room, day.UnixMilli(), last)
		}
		if err == nil {
			page, err = history(comms.History{Room: room, From: seq, Limit: pageSize})
		}
		return func() {
			if err != nil {
				p.say("%s", chat.ErrorText(err))
				return
			}
			records := p.st.UpToDate(asked, room, page.Records)
			if p.st.Room(room) != nil {
				p.st = p.st.WithHistory(room, page) // so that /reply and /react accept the printed numbers
			}
			p.printFetched(room, records)
		}
	})
}

// EnterThread prints the thread that contains a message. Input stays with the room.
func (c lineCommands) EnterThread(seq uint64) {
	p, asked, room := c.p, c.p.st, c.State().Active
	p.effects.RequestWithTimeout(chat.PageTimeout, func(ctx context.Context) func() {
		messages, err := chat.FetchThread(ctx, p.Session, room, seq)
		return func() {
			messages = p.st.UpToDate(asked, room, messages)
			p.printFetched(room, messages)
			for _, rec := range messages {
				if p.st.Room(room) != nil {
					p.st = p.st.WithOriginal(room, rec) // so that commands accept the printed numbers
				}
			}
			switch {
			case err != nil:
				p.say("some messages of the thread are missing: %s", chat.ErrorText(err))
			case len(messages) == 0:
				p.say("there is no message #%d", seq)
				p.chat.Input().Withhold("the thread did not open")
			default:
				p.say("end of the thread; /thread #%d TEXT replies in it", messages[len(messages)-1].Seq)
			}
		}
	})
}
