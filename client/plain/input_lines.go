package plain

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/command"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
)

// The controller accepts a line at any time, but the output must follow the order of the input. This file passes on one
// line at a time, and decides when that line has finished.

// maxTypedAhead is how many lines are read while the client is busy, which records when the user has entered them.
const maxTypedAhead = 64

// lineInput is the progress of the input.
type lineInput struct {
	number  int       // of the last line that was read
	arrived time.Time // when that line was entered
	skipped int       // number of the last discarded line, whose remaining parts are discarded too
	held    []string  // the lines that are entered before any more are read

	task      *chat.Task       // the requests of the last line, or of the start
	timeout   <-chan time.Time // ends an interactive user's wait for that task; nil in a script
	isOverdue bool             // the wait has ended without a result
	hasBegun  bool             // the start has finished

	firstChange uint64 // see noteChange
}

// start opens the initial room.
func (p *lineClient) start() {
	p.run(func() { p.chat.Adopt(p.Session) })
	if p.Script {
		p.startScript()
	}
	// The controller would replace a public room with any of an external user's rooms.
	if p.RoomIsExplicit && !p.st.MayOpen(p.Room) {
		p.input.held = append(p.input.held, "/join "+p.Room)
	}
	if p.Seq > 0 {
		p.input.held = append(p.input.held, "/goto "+linktext.Permalink("", p.Room, p.Seq))
	}
	p.effects.After(positionsDelay, func() { p.missed.hasPositions = true })
}

// run calls start, and makes the next line wait for the requests that it causes.
func (p *lineClient) run(start func()) {
	p.input.task, p.input.isOverdue = &chat.Task{}, false
	if !p.Script {
		p.input.timeout = time.After(p.requestTimeout())
	}
	p.effects.Track(p.input.task, start)
}

// isBusy reports whether the next line must wait. An interactive user waits only briefly, and not during an outage: the
// controller then keeps the lines until their room is open.
func (p *lineClient) isBusy() bool {
	if p.input.isOverdue || p.announced.isOutage {
		return false
	}
	r := p.st.Current()
	if !p.input.task.IsDone() || p.search.isDue || r.Joining {
		return true
	}
	if p.Script {
		return p.chat.HasChanges() || !p.followUps.IsDone()
	}
	isStarting := !p.input.hasBegun && p.chat.IsCatchingUp()
	lacksHistory := r.In() && !r.HasLoaded
	return isStarting || lacksHistory || p.st.Pending.Destination().IsOpening()
}

// hasWaitingLines reports whether the controller has lines that will run without the user's answer.
func (p *lineClient) hasWaitingLines() bool {
	return slices.ContainsFunc(p.st.Pending.Destinations(), func(d *pending.Destination) bool {
		_, isAsking := d.Question()
		return len(d.Lines) > 0 && !isAsking
	})
}

// handleLine prepares an input line, which may be a part of a long one, for enterHeld.
func (p *lineClient) handleLine(line textio.InputLine) {
	p.chat.RecordInput()
	p.input.number, p.input.arrived = line.Number, line.At
	isCommand := strings.HasPrefix(line.Text, "/") && !strings.HasPrefix(line.Text, "//")
	switch {
	case comms.IsBlank(line.Text):
	case line.Part == 0 && line.More && isCommand:
		// The rest of the command would be posted to the active room, for which it may not be meant.
		p.input.skipped, p.failed = line.Number, true
		p.say("line %d of the input was not sent: the command exceeds the message size limit", line.Number)
		p.script.running = line.Text
		p.chat.Input().Withhold("the command is too long")
	case line.Number == p.input.skipped:
	case line.Part > 0 && strings.HasPrefix(line.Text, "/"): // Doubling the slash keeps the part from being a command.
		p.input.held = []string{"/" + line.Text}
	default:
		p.input.held = []string{line.Text}
	}
}

// enterHeld enters the first held line unless it must wait, and reports whether it did.
func (p *lineClient) enterHeld() bool {
	if len(p.input.held) == 0 || p.ended || p.isBusy() {
		return false
	}
	line := p.input.held[0]
	if p.Script && !p.prepareScriptLine(line) {
		return false
	}
	p.input.held = p.input.held[1:]
	if p.Script {
		p.run(func() { p.enterScriptLine(line) })
	} else {
		p.run(func() { p.enter(line) })
	}
	return true
}

// enter passes an interactive user's line or answer to the controller.
func (p *lineClient) enter(line string) {
	input, d := p.chat.Input(), p.st.Pending.Destination()
	question, isAsking := d.Question()
	digits, hasSlash := strings.CutPrefix(strings.TrimRight(line, " "), "/")
	if number, err := strconv.Atoi(digits); err == nil && hasSlash && isAsking {
		p.answer(number, len(question.Options))
		return
	}
	if input.AwaitsAnswer(line) && p.input.arrived.After(p.announced.askedAt) {
		p.say("not sent; answer the question first, with /1 to /%d", len(question.Options))
		return
	}
	if isAsking && command.NeedsDestination(line) {
		p.say("that line waits for your answer: /1 to /%d", len(question.Options))
	}
	if parsed, _ := syntax.Parse(line); parsed.UsesRoomContent() {
		p.loadAnnounced()
	}
	intent, earlier := input.Resolve(line, p.sight()), p.st.Pending.Actions()
	p.input.firstChange, p.st.Notice = 0, ""
	input.Enter(intent, lineViews{p})
	p.st.Lookups = nil // The next line must find new accounts.
	p.printWait(intent, earlier)
}

// answer chooses one of the options of the open question, counted from 1.
func (p *lineClient) answer(number, options int) {
	if number < 1 || number > options {
		p.say("answer with /1 to /%d", options)
		return
	}
	p.announced.question = ""
	p.chat.Input().Pick(number)
	p.chat.Input().Answer()
}

// printWait prints why a line has no visible result yet. earlier has the actions from before the line.
func (p *lineClient) printWait(intent pending.Intent, earlier []*pending.Action) {
	switch {
	case intent.Revises.Text != "" && p.st.Current().IsSending(intent.Revises.ID):
		p.say("the waiting message is changed")
	case intent.Lookup.Kind == pending.AwaitChangeable:
		p.say(state.IsOnItsWay)
	}
	for _, a := range p.st.Pending.Actions() {
		if !slices.Contains(earlier, a) && !p.st.IsReachable(a.Room) {
			p.say("%s waits for the connection", a.Input.Line)
		}
	}
}

// endInput handles the end of the input.
func (p *lineClient) endInput(err error) {
	p.ended, p.endErr = true, err
	if _, isAsking := p.st.Pending.Destination().Question(); isAsking {
		p.failed = true
	}
}

// leadsElsewhere reports whether the lines that follow a line are meant for another room.
func leadsElsewhere(line string) bool {
	parsed, _ := syntax.Parse(line)
	if parsed.Command == "goto" { // It only prints messages, unless it has a link.
		_, _, isLink := linktext.ParsePermalink(parsed.Args)
		return isLink
	}
	return parsed.Opens() == syntax.Room
}

// sight treats the messages among the last pageSize lines of output as being on the screen.
func (p *lineClient) sight() pending.Sight {
	sight := pending.Sight{Changed: p.input.firstChange}
	for _, m := range p.printed.messages {
		if m.Room == p.st.Active {
			sight.OnScreen = append(sight.OnScreen, m.Seq)
		}
	}
	return sight
}

// noteChange records the first edit or deletion in the active room since the last line, unless this client has requested
// it. A terminal passes on only complete lines, so the user may have been typing ever since.
func (p *lineClient) noteChange(m client.Message, before state.State) {
	fact, _ := m.Fields.Fact()
	seqs, _ := fact.Messages()
	isNew := m.Room == p.st.Active && m.Seq > before.Current().Last
	hasCaused := func(a *pending.Action) bool { return m.User == p.st.User && slices.Contains(seqs, a.Seq) }
	if len(seqs) > 0 && isNew && !slices.ContainsFunc(before.Pending.ActionsIn(m.Room), hasCaused) {
		p.input.firstChange = cmp.Or(p.input.firstChange, m.Seq)
	}
}
