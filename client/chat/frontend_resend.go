package chat

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
)

// A device cannot make its server hold more than maxWaitingBytes of unstored messages, each of whose records counts
// with waitingOverhead more bytes.
const (
	maxWaitingBytes = 2 << 20
	waitingOverhead = 1 << 10
)

const tooManyWaiting = "too many of your messages are waiting to be sent; try again later"

// TargetNotFound is the failure of a line that refers to a message which was not stored.
const TargetNotFound = "Not sent: the message that it refers to was not found."

// Outgoing is an input line that the user's device keeps, and repeats until its message is stored. A front end whose
// controller can be replaced in the meantime, as on a web server, sends every message this way.
type Outgoing struct {
	Room string // the room in which the input line was typed, which need not be active
	Line string
	ID   string // the message's ID, which the device has generated
	Seen uint64 // the room's newest sequence number on the device at the first attempt; 0 if unknown
	// IsNew means that this is the first attempt, so the room's current sequence number can replace an unknown Seen.
	IsNew bool
	Age   time.Duration // how long ago the user has entered the line

	ReplyTo    comms.Answer // the message that the line replies to, if any; it need not be loaded
	ReplyTime  int64        // that message's Time on the device, or 0
	InThread   bool         // ReplyTo is the root of the thread in which the line was typed, even if it is itself a reply
	AlsoInRoom bool         // with InThread, the room displays the reply too
	File       comms.File   // a file that was uploaded under ID; its message is posted instead of Line
	AfterFile  string       // see client.Pending

	Sight   pending.Sight // what the device displayed
	Linked  uint64        // the message of Room that the user had asked for, and that the device had not shown yet
	IsExact bool          // Line is from a button, a description or an answer, and is not resolved again

	// Target is the ID of the message that Line edits or deletes, if the device does not know its number. IsShared means
	// that another session may have that message, so that it cannot be taken back.
	Target   string
	IsShared bool

	// Replaces has the texts that Line may replace if it is an edit; see State.SeenTexts. With IsUnseen, the device has not
	// displayed the message, and this client's text applies.
	Replaces []string
	IsUnseen bool

	// Reaction is set or removed instead of running Line, unless its Seq is 0. Unlike /react, that is idempotent.
	Reaction comms.Reaction

	// AwaitsQuery delays the outcome until the command's request has ended, so that a form can show a rejection. A typed
	// command does not set it, because the device's later messages would have to wait as well.
	AwaitsQuery bool
}

// Send is like Run, but posts idempotently, in o.Room and with the message ID o.ID. Sending the same o again posts no
// duplicate, but does repeat any other effect of a slash command. TakeOutcomes reports the result.
func (c *Controller) Send(o Outgoing, views Views) bool {
	err := cmp.Or(comms.CheckID(o.ID), comms.CheckID(cmp.Or(o.AfterFile, o.ID)), comms.CheckRoomName(o.Room))
	if err == nil && o.File != (comms.File{}) {
		err = comms.CheckCommand(comms.SendMessage{Room: o.Room, Content: o.File.Content(), File: o.File})
	}
	if err == nil && o.ReplyTo.Seq != 0 {
		err = comms.CheckUserName(o.ReplyTo.User)
	}
	if err == nil && o.Reaction.Seq != 0 {
		err = comms.CheckFact(o.Reaction.Fact())
	}
	outbox := &c.deviceOutbox
	if err == nil && outbox.isLookingUp && len(outbox.behind) >= maxWaits {
		err = errors.New(tooManyWaiting)
	}
	if err != nil {
		outbox.outcomes = append(outbox.outcomes, Outcome{ID: o.ID, Failure: err.Error()})
		return false
	}
	if outbox.isLookingUp {
		outbox.behind = append(outbox.behind, c.sendLater(o, views))
		return true
	}
	runner := &outgoingRunner{commands: commands{Controller: c, Views: views}, line: o}
	runner.isEditKnown = !o.IsUnseen
	for _, text := range o.Replaces { // The device has its pending edits as they were typed.
		runner.editing.Seen = append(runner.editing.Seen, comms.HashText(text), comms.HashText(syntax.Content(text)))
	}
	outbox.running = o.ID
	ok := runner.run()
	postponed := outbox.running == ""
	outbox.running = ""
	switch {
	case !ok:
		failure := cmp.Or(c.st.Notice, "the command failed")
		outbox.outcomes = append(outbox.outcomes, Outcome{ID: o.ID, Failure: failure})
		c.st.Notice = ""
	case !postponed:
		outbox.opened = append(outbox.opened, Opened{ID: o.ID, Room: cmp.Or(runner.opened, o.Room)})
		if !outbox.has(o.ID) {
			outbox.outcomes = append(outbox.outcomes, Outcome{ID: o.ID})
		}
	}
	return ok
}

// sendLater returns a function that sends a line which has to wait, unless ResetDevice has dropped it by then.
func (c *Controller) sendLater(o Outgoing, views Views) func() {
	resets := c.deviceOutbox.resets
	return func() {
		if line, _ := syntax.Parse(o.Line); line.Command != "edit" || resets == c.deviceOutbox.resets {
			c.Send(o, views)
		}
	}
}

// outgoingRunner executes one Outgoing input line. It posts in Outgoing.Room and under Outgoing.ID, instead of in the
// active room and under a new ID.
type outgoingRunner struct {
	commands
	line   Outgoing
	opened string // the room that the line has opened, if any
}

// Describe returns what Send would do with a line. Call it again while the result has a lookup.
func (c *Controller) Describe(o Outgoing) pending.Intent {
	intent := (&outgoingRunner{commands: commands{Controller: c}, line: o}).resolveLine()
	c.input.lookAhead(intent)
	c.findStatuses(intent.Named)
	return intent
}

func (s *outgoingRunner) resolveLine() pending.Intent {
	return s.input.resolver(s.State()).Resolve(s.line.Line, s.line.Sight)
}

// run resolves and runs the line. After a lookup it starts again, and a question goes back to the device.
func (s *outgoingRunner) run() bool {
	if s.line.Reaction.Seq != 0 {
		return s.react()
	}
	intent := s.followLinked()
	if !intent.Waits() && !intent.IsRefused {
		if o := s.line; o.File != (comms.File{}) {
			return s.Post(client.Pending{Room: o.Room, Kind: comms.KindMessage, Content: o.File.Content(), File: o.File})
		}
		if s.line.Target != "" {
			intent = s.resolveTarget()
		} else if !s.line.IsExact {
			intent = s.resolveLine()
		}
	}
	switch {
	case intent.IsRefused:
		return s.input.refuseIntent(intent)
	case intent.Lookup.IsNeeded():
		if intent.Lookup.Kind == pending.AwaitChangeable || (intent.Lookup.IsForMessage() && s.line.Target != "") {
			s.Say(state.IsOnItsWay)
		}
		s.lookUp(intent.Lookup)
	case intent.Options != nil:
		s.deviceOutbox.postpone()
		s.deviceOutbox.outcomes = append(s.deviceOutbox.outcomes, Outcome{ID: s.line.ID, Question: &intent})
	case intent.Revises != pending.Revision{}:
		return s.revise(s.line.Room, intent.Revises)
	case !command.Run(s, intent.Line):
		return false
	}
	return true
}

// lookUp sends the line again after a lookup. The device sends its messages without waiting for each other, so later
// lines wait behind a request. They pass a line that waits for a message or a room, which may take any time.
func (s *outgoingRunner) lookUp(lookup pending.Lookup) {
	outbox := &s.deviceOutbox
	report, send := outbox.postpone(), s.sendLater(s.line, s.Views)
	outbox.isLookingUp = !lookup.IsWait()
	s.input.lookUp(s.State(), lookup, func(err error) {
		if !lookup.IsWait() {
			outbox.isLookingUp = false
		}
		if err != nil {
			report("", 0, err)
		} else {
			send()
		}
		outbox.sendThoseBehind()
	})
}

// react runs a line with Outgoing.Reaction, whose message need not be loaded.
func (s *outgoingRunner) react() bool {
	if s.session == nil {
		return s.refuse("%v", client.ErrClosed)
	}
	s.SetFact(s.line.Room, s.line.Reaction.Fact(), "")
	return true
}

// resolveTarget resolves a line with Outgoing.Target.
func (s *outgoingRunner) resolveTarget() pending.Intent {
	r, id := s.State().Current(), s.line.Target
	name, text, _ := strings.Cut(s.line.Line, " ")
	switch {
	case r.CanTakeBack(id) && !s.line.IsShared:
		return pending.Intent{Revises: pending.Revision{ID: id, Text: syntax.Content(text)}}
	case r.IsSending(id) && s.line.IsShared:
		return pending.Intent{Lookup: pending.AwaitStored.Of(id)}
	case r.IsSending(id):
		return pending.Intent{Lookup: pending.AwaitChangeable.Of(id)}
	case r.NumberOf(id) != 0:
		return pending.Intent{Line: fmt.Sprintf("%s #%d %s", name, r.NumberOf(id), text)}
	case s.input.lacksHistory(r):
		return pending.Intent{Lookup: pending.AwaitHistory.Of("")}
	}
	return pending.Intent{IsRefused: true, Does: TargetNotFound}
}

// followLinked moves the line to the thread of Outgoing.Linked, if that message stays in one or the user has asked for
// its thread. It returns the line, a refusal, or the lookup that is required first.
func (s *outgoingRunner) followLinked() pending.Intent {
	o := &s.line
	if o.Linked == 0 || o.ReplyTo.Seq != 0 {
		return pending.Intent{Line: o.Line}
	}
	r := s.State().Current()
	l, isLoaded := r.MessageOf(o.Linked)
	link := pending.LookUpMessage.Of(linktext.Permalink("", o.Room, o.Linked))
	switch _, isLookedUp := s.st.Lookups[link]; {
	case !isLoaded && !isLookedUp:
		return pending.Intent{Lookup: link}
	case !isLoaded:
		return pending.Intent{IsRefused: true, Does: "the linked message was not found"}
	case l.Fields.InThread() || o.InThread:
		o.ReplyTo, o.InThread = r.RootOf(comms.Answer{User: l.User, Seq: l.Seq}), true
	}
	return pending.Intent{Line: o.Line}
}

// Query runs a command's request; see Outgoing.AwaitsQuery.
func (s *outgoingRunner) Query(opts command.QueryOptions, request command.Request) {
	if !s.line.AwaitsQuery {
		s.commands.Query(opts, request)
		return
	}
	report := s.deviceOutbox.postpone()
	s.queryThen(opts, request, func(err error) { report(s.line.Room, 0, err) })
}

// GoTo runs /goto in Outgoing.Room.
func (s *outgoingRunner) GoTo(target string) bool { return s.goTo(s.State().Current(), target) }

// Open opens a room, and records that the line has done so.
func (s *outgoingRunner) Open(room string) bool {
	ok := s.commands.Open(room)
	s.opened = s.st.Active
	return ok
}

// State returns the state as if Outgoing.Room were the active room. A command sees the thread in which it was typed. A
// message sees none, because only ReplyTo makes it a reply.
func (s *outgoingRunner) State() state.State {
	var thread uint64
	if line, _ := syntax.Parse(s.line.Line); s.line.InThread && line.Command != "" {
		thread = s.line.ReplyTo.Seq
	}
	return stateAt(*s.st, s.line.Room, thread)
}

// Write opens a direct conversation and posts a record there.
func (s *outgoingRunner) Write(p client.Pending) bool {
	return s.maySendDirectMessage() && s.Open(p.Room) && s.Post(p)
}

// Post queues a record with Outgoing.ID as its message ID. Queued records are always sent as retries, so the shard
// checks for a duplicate ID among the records after sequence number Outgoing.Seen. Post skips a record that the state
// already has, whether waiting, failed or stored.
func (s *outgoingRunner) Post(p client.Pending) bool {
	if to := s.line.ReplyTo; to.Seq != 0 && p.Kind == comms.KindMessage && p.Room == s.line.Room && p.Answers == 0 {
		// If another message has taken the number, its thread is irrelevant, and the shard will reject the reply.
		loadedTime := s.st.TimeOf(p.Room, to.Seq)
		isSameMessage := s.line.ReplyTime == 0 || loadedTime == 0 || loadedTime == s.line.ReplyTime
		switch {
		case !s.line.InThread && s.line.IsNew && s.State().Current().IsDeleted(to.Seq): // A resent reply may be stored already.
			return s.refuse(state.TargetIsGone)
		case !s.line.InThread && isSameMessage:
			p = s.State().InReplyTo(p, to)
		case s.line.AlsoInRoom:
			p = state.AsReply(p, to)
		default:
			p = s.st.AsThreadReply(p, to)
		}
		if p.Answers == to.Seq {
			p.AnswersTime = s.line.ReplyTime
		}
	}
	if err := state.CheckText(p.Kind, p.Content); err != nil {
		return s.refuse("%v", err)
	}
	p.ID, p.AfterFile = s.line.ID, s.line.AfterFile
	if !s.deviceOutbox.has(p.ID) && waitingBytes(s.st) > maxWaitingBytes {
		return s.refuse(tooManyWaiting)
	}
	parts, err := p.Parts()
	if err != nil {
		return s.refuse("%v", err)
	}
	if *s.st = s.st.Update(p.Room, func(*state.Room) {}); s.rejectIfLeft(p.Room) {
		return false
	}
	seen := s.line.Seen
	if p.Room != s.line.Room {
		seen = 0 // line.Seen is a sequence number of a different room, so it does not apply
	}
	for _, part := range parts {
		isPart := func(l *state.Line) bool { return l.ID == part.ID && l.User == s.st.User }
		if r := s.st.Room(p.Room); !slices.ContainsFunc(slices.Concat(r.Lines, state.Pointers(r.Waiting)), isPart) {
			*s.st = s.st.Queue(part).Update(p.Room, func(r *state.Room) {
				queued := &r.Waiting[len(r.Waiting)-1]
				queued.Seen, queued.IsNew, queued.IsLocal = seen, s.line.IsNew && seen == 0, s.line.IsNew
			})
		}
	}
	if s.line.IsNew && p.Room == s.st.Active {
		s.endUnreadMark(p.Room)
		// The device scrolls to its other posts itself, but cannot tell whether a name means the active room.
		if line, _ := syntax.Parse(s.line.Line); line.Command == "dm" || line.Command == "share" {
			s.ShowNewest()
		}
	}
	s.deviceOutbox.track(p.ID, s.st.Room(p.Room))
	s.postQueued(p.Room)
	return true
}

func waitingBytes(st *state.State) (total int) {
	for _, r := range st.Rooms {
		for _, l := range r.Waiting {
			total += len(l.Content) + waitingOverhead
		}
	}
	return total
}
