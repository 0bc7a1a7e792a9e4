package plain

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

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

// Line mode reads no input while a place is opening or a lookup is in progress, so its destination is the active room,
// or else has failed.

const stillSending = "not run, because your last message is still being sent: "

// handleLine posts an input line or runs its command.
func (p *lineClient) handleLine(line textio.InputLine) {
	p.linesRead = line.Number
	isCommand := strings.HasPrefix(line.Text, "/") && !strings.HasPrefix(line.Text, "//")
	switch {
	case comms.IsBlank(line.Text):
	case line.Part == 0 && line.More && isCommand:
		// The rest of the command would be posted to the active room, for which it may not be meant.
		p.skippedLine, p.failed = line.Number, true
		p.Say("line %d of the input was not sent: the command exceeds the message size limit", line.Number)
		p.reject(line.Text)
	case line.Number == p.skippedLine:
	case line.Part > 0 && strings.HasPrefix(line.Text, "/"):
		p.enter("/" + line.Text) // this part continues a long message; doubling its leading slash keeps it from being a command
	default:
		p.enter(line.Text)
	}
}

// enter runs a line, unless it must wait behind a question or has no destination.
func (p *lineClient) enter(line string) {
	number, err := strconv.Atoi(strings.TrimPrefix(strings.TrimSpace(line), "/"))
	isAnswer := err == nil && strings.HasPrefix(line, "/") && p.question.Options != nil
	parsed, _ := syntax.Parse(line)
	mayWait := p.Script || (!parsed.ChangesMessage() && !p.st.MustQueue(p.st.Active)) // No key is echoed meanwhile.
	p.running = line
	switch {
	case parsed.MayMeanLastMessage() && p.st.Current().HasPending() && mayWait:
		p.queueChange(p.st.Active, nil, func(err error) {
			if err != nil {
				p.Say("%s", stillSending+line)
			} else {
				p.enter(line)
			}
		})
	case p.Script && parsed.Command == "vote" && strings.HasPrefix(parsed.Args, "#"): // The poll may not be loaded.
		p.pursue(p.resolver().Resolve(line, pending.Sight{}))
	case p.Script && parsed.Command == "leave": // A script cannot confirm the loss of a membership.
		p.run(command.AsClose(parsed))
	case p.Script:
		p.run(line)
	case isAnswer && (number < 1 || number > len(p.question.Options)):
		p.Say("answer with /1 to /%d", len(p.question.Options))
	case isAnswer:
		p.answer(p.question.Options[number-1])
	case p.question.Options != nil && (leadsElsewhere(line) || line == "/quit"):
		p.held = append(p.held, line)
		p.answer(pending.Option{})
	case p.question.Options != nil && command.NeedsDestination(line):
		p.held = append(p.held, line)
		p.Say("that line waits for your answer: /1 to /%d", len(p.question.Options))
	case p.hasNoDestination && command.NeedsDestination(line) && !leadsElsewhere(line):
		p.Say("not sent: %s; %s", line, p.chooseRoomHint())
	default:
		p.lastTarget = 0
		intent := p.resolver().Resolve(line, p.sight())
		p.written = &pending.Written{}
		intent.Written = p.written
		p.pursue(intent)
		p.firstChange = 0
	}
}

// pursue runs a resolved line, after its lookup or its question.
func (p *lineClient) pursue(intent pending.Intent) {
	p.lastTarget = cmp.Or(intent.Seq, p.lastTarget)
	if intent.CanPark || !intent.Waits() {
		intent.NoteEdit()
	}
	giveUp := func(reason string) {
		p.Say("%s", reason)
		if intent.Opens != "" {
			p.loseDestination()
		}
	}
	switch {
	case intent.IsRefused:
		giveUp(intent.Does)
	case intent.Revises != pending.Revision{}:
		p.revise(intent.Revises)
	case intent.CanPark:
		p.park(intent)
	case intent.Lookup.IsWait():
		giveUp(stillSending + intent.Typed)
	case intent.Lookup.IsNeeded():
		st := p.resolver().State
		p.running = intent.Typed
		p.request(func(ctx context.Context) func() {
			apply, err := command.LookUp(ctx, p.Session, st, intent.Lookup)
			return func() {
				if err != nil {
					giveUp(chat.ErrorText(err))
					return
				}
				p.st = apply(p.st)
				p.pursue(p.resolver().Continue(intent, pending.Option{Line: intent.Line}))
			}
		})
		return
	case intent.Options != nil:
		p.question = intent
		p.Say("%s", intent.Does)
		for i, option := range intent.Options {
			p.Say("/%d %s", i+1, option.Label)
		}
	default:
		p.run(intent.Line)
	}
	p.st.Lookups = nil // The next line must find new accounts.
}

// answer ends the open question. The lines that have waited behind it run next.
func (p *lineClient) answer(chosen pending.Option) {
	question := p.question
	p.question = pending.Intent{}
	switch {
	case chosen.Line == "" && question.Opens != "":
		p.Say("cancelled; not sent: %s", question.Typed)
		p.loseDestination()
	case chosen.Line == "":
		p.Say("cancelled; not sent: %s", question.Typed)
	case question.Opens == "" && leadsElsewhere(chosen.Line): // The waiting lines were written for this room.
		p.held = append(p.held, chosen.Line)
	default:
		p.pursue(p.resolver().Continue(question, chosen))
	}
}

// endInput handles the end of the input.
func (p *lineClient) endInput(err error) {
	p.ended, p.endErr = true, err
	if p.question.Options != nil {
		p.failed = true
		p.Say("not sent, because the question has no answer: %s", strings.Join(append([]string{p.question.Typed}, p.held...), " / "))
		p.question, p.held = pending.Intent{}, nil
	}
}

// enterHeld runs the lines that have waited behind a question, until one has to wait again.
func (p *lineClient) enterHeld() {
	for len(p.held) > 0 && !p.busy && p.question.Options == nil {
		line := p.held[0]
		p.held = p.held[1:]
		p.enter(line)
	}
}

func (p *lineClient) run(line string) {
	p.running = line
	if !command.Run(p, line) {
		p.reject(line)
	}
}

// reject follows a line that has not run. Whatever its spelling, a command may have been meant to open another room. A
// script may post a line that starts with a slash by mistake, and has always continued after that.
func (p *lineClient) reject(line string) {
	parsed, err := syntax.Parse(line)
	isCommand := err != nil || parsed.Command != ""
	switch {
	case isCommand && !p.Script, leadsElsewhere(line), p.Script && p.st.IsWithoutRoom():
		p.loseDestination()
	case p.Script && err == nil && isCommand && parsed.HasText():
		p.failed = true // No user is present to see that the text was dropped.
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

// loseDestination keeps further lines from the active room, because they are meant for a place that did not open.
func (p *lineClient) loseDestination() {
	if p.Script {
		p.ended, p.failed = true, true
		p.Say("the remaining input was not sent")
		return
	}
	if p.question.Options != nil { // Its answer could open a room, which would then get the lines that follow.
		p.Say("not sent: %s", p.question.Typed)
		p.question = pending.Intent{}
	}
	p.hasNoDestination = true
	p.Say("%s", p.chooseRoomHint())
}

func (p *lineClient) chooseRoomHint() string {
	if !p.st.Current().In() && p.st.Server.External {
		return "a room opens when a member of the team adds you; /join ROOM opens one of yours"
	}
	if !p.st.Current().In() {
		return "/rooms finds other rooms, /join ROOM opens one"
	}
	return "nothing is sent until you choose a room; " + p.st.ReopenCommand(p.st.Active) + " opens " + p.st.Label(p.st.Active)
}

func (p *lineClient) resolver() command.Resolver {
	st := p.State()
	st.Profiles = cmp.Or(st.Profiles, &p.unprintedProfiles)
	return command.Resolver{State: st, Zone: p.location(), Clock: "15:04"}
}

// sight treats the messages among the last pageSize lines of output as being on the screen.
func (p *lineClient) sight() (sight pending.Sight) {
	sight.Changed, sight.Previous = p.firstChange, p.written
	for _, m := range p.printed {
		if m.Room == p.st.Active {
			sight.OnScreen = append(sight.OnScreen, m.Seq)
		}
	}
	return sight
}

// noteChange records the first edit or deletion in the active room since the last line, unless that line has caused it.
// A terminal passes on only complete lines, so the user may have been typing ever since.
func (p *lineClient) noteChange(m client.Message, before state.State) {
	fact, _ := m.Fields.Fact()
	seqs, _ := fact.Messages()
	isNew := m.Room == p.st.Active && m.Seq > before.Current().Last
	isRequested := m.User == p.st.User && slices.Contains(seqs, p.lastTarget)
	if len(seqs) > 0 && isNew && !isRequested {
		p.firstChange = cmp.Or(p.firstChange, m.Seq)
	}
}

// notePrinted records the message that the last line of output has shown.
func (p *lineClient) notePrinted(room string, seq uint64) {
	p.printed[p.linesPrinted%len(p.printed)] = state.SentMessage{Room: room, Seq: seq}
}
