package plain

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/command"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/query"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
	"positivity-exchange/comms/profiletext"
)

// Piped input has no user who answers a question or notices an error. This file runs its lines as they are written, and
// decides which failures change the exit status or stop the script.

// scriptState is the progress of piped input.
type scriptState struct {
	running     string // the line whose outcome checkScriptLine has yet to check
	hasSettings bool   // see loadSettings
	hasAsked    bool   // loadSettings has run for the next line
}

// startScript treats an explicit initial room like a /join. An external user's rooms are listed, because the script can
// name them only by their titles.
func (p *lineClient) startScript() {
	if p.RoomIsExplicit && p.st.MayOpen(p.Room) {
		p.script.running = "/join " + p.Room
	}
	if !p.st.Server.External {
		return
	}
	p.effects.Track(p.input.task, func() {
		p.effects.Request(func(ctx context.Context) func() {
			rooms, err := query.RoomsFor(ctx, p.Session, "")
			return func() {
				if err != nil {
					p.say("cannot list your rooms: %s", chat.ErrorText(err))
				}
				for _, r := range rooms {
					p.st = p.st.Take(r.Name)
				}
			}
		})
	})
}

// prepareScriptLine reports whether the state has what a line requires: the script's earlier messages, and the settings.
func (p *lineClient) prepareScriptLine(line string) (isReady bool) {
	parsed, _ := syntax.Parse(line)
	usesSettings := []string{
		"admin", "dnd", "files", "find", "goto", "mentions", "profile", "replies", "schedule", "search", "set", "status", "whois",
	}
	lacksSettings := p.Session.Own() && !p.script.hasSettings && !p.script.hasAsked
	if lacksSettings && slices.Contains(usesSettings, parsed.Command) {
		p.script.hasAsked = true
		p.run(p.loadSettings)
		return false
	}
	usesMessages := parsed.UsesRoomContent() || parsed.Command == "goto"
	return !usesMessages || !p.st.Current().HasPending()
}

// loadSettings requests the account settings that a script's commands use. A script does not join the personal room.
func (p *lineClient) loadSettings() {
	p.effects.Start(func(ctx context.Context) func() {
		ctx, cancel := context.WithTimeout(ctx, p.requestTimeout())
		defer cancel()
		facts, err := p.Session.Facts(ctx, comms.PersonalRoom(p.Session.User()))
		return func() {
			p.script.hasSettings = err == nil
			zone := comms.Fact{Key: comms.FactTimeZone}
			if err != nil { // The account may have another zone than the device, so commands must reject a time of day.
				zone.Value = "unknown"
			}
			p.st = p.st.WithFact(zone)
			keys := []string{comms.FactTimeZone, comms.FactPause, comms.FactQuiet, profiletext.StatusKey}
			for _, fact := range facts {
				if slices.Contains(keys, fact.Key) {
					p.st = p.st.WithFact(fact)
				}
			}
		}
	})
}

// enterScriptLine passes a line to the controller without resolving it, so that no question arises.
func (p *lineClient) enterScriptLine(line string) {
	p.script.running, p.script.hasAsked, p.st.Notice = line, false, ""
	intent := pending.Intent{Typed: line, Line: line, Opens: command.Opens(line)}
	parsed, err := syntax.Parse(line)
	switch {
	case parsed.Command == "vote" && strings.HasPrefix(parsed.Args, "#"): // The poll may not be loaded.
		intent = p.chat.Input().Resolve(line, pending.Sight{})
	case parsed.Command == "leave": // A script cannot confirm the loss of a membership.
		intent.Line = command.AsClose(parsed)
	}
	if p.chat.Input().Enter(intent, lineViews{p}) {
		return
	}
	if p.st.IsWithoutRoom() {
		p.stopScript(p.st.Notice)
	}
	if err == nil && parsed.HasText() {
		p.failed = true
		p.printNotices()
		p.say("line %d of the input was not sent", p.input.number)
	}
}

// checkScriptLine stops the script if the line that has just finished was to open a room, and has not. After any other
// failure the script continues, because it may post a line that starts with a slash by mistake.
func (p *lineClient) checkScriptLine() {
	if p.isBusy() {
		return
	}
	line := p.script.running
	p.script.running = ""
	hasFailed := p.st.Pending.Destination().Phase() == pending.PhaseFailed
	if leadsElsewhere(line) && (hasFailed || !p.st.Current().In()) {
		p.stopScript(cmp.Or(p.st.Notice, "the room did not open"))
	} else {
		p.chat.Input().Cancel()
	}
}

func (p *lineClient) stopScript(reason string) {
	p.ended = true
	p.endErr = fmt.Errorf("%s: the remaining input was not sent", reason)
}

// noteScriptError makes a script fail if an error notice is the result of /schedule.
func (p *lineClient) noteScriptError() {
	if parsed, _ := syntax.Parse(p.script.running); parsed.Command == "schedule" && p.Script {
		p.failed = true
	}
}
