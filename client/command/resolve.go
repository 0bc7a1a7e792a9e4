package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// UnknownNumber stands in a command for the number of the selected message, which was not stored yet.
const UnknownNumber = "#?"

// Resolver decides what input lines do. Every interactive client describes that value, and passes its Line to Run.
// Scripts call Run directly, because nobody can answer their questions.
type Resolver struct {
	State     state.State
	Zone      *time.Location
	Clock     string // the layout of a time of day
	IsOffline bool   // nothing can be looked up, so only the users in State count

	IsLoadingRooms bool // State may lack some of the user's rooms, or their current titles, after a login or an outage
	LacksHistory   bool // the active room has yet to get its newest messages, or the lines that precede this one
	LacksThread    bool // the open thread has yet to get its first message, without which a reply is rejected
}

// Resolve returns what a line does. It has no effects.
func (r Resolver) Resolve(typed string, sight pending.Sight) (intent pending.Intent) {
	defer contain.Recover(func() {
		intent = pending.Intent{Typed: typed, Line: typed, IsRefused: true, Does: contain.ErrPanic.Error()}
		intent.Opens = Opens(typed)
	})
	contain.Inject("resolve", typed)
	if room := r.State.Current(); sight.Selected == pending.Unstored && !room.IsSending(sight.SelectedID) {
		sight.Selected = cmp.Or(room.NumberOf(sight.SelectedID), pending.Unstored)
		sight.OnScreen = append(slices.Clip(sight.OnScreen), sight.Selected)
	}
	r.State.Chosen, r.State.ChosenID = sight.Selected, sight.SelectedID
	r.State = r.State.Update(r.State.Active, func(room *state.Room) { room.CommandAt = sight.Newest })
	intent = r.resolve(typed, sight)
	switch { // Later messages must not change the target.
	case intent.Lookup.IsForMessage():
		sight.Selected, sight.SelectedID = pending.Unstored, intent.Lookup.Name
	case intent.Options != nil && intent.Message != "" && intent.Seq == 0:
		sight.Selected, sight.SelectedID = pending.Unstored, intent.Message
	}
	intent.Typed, intent.Sight, intent.Does = typed, sight, textio.OneLine(intent.Does)
	if intent.Line == "" {
		intent.Line = typed
	}
	if intent.Opens == "" {
		intent.Opens = Opens(typed)
	}
	if intent.Options != nil {
		intent.Options = append(intent.Options, pending.Option{Label: "Cancel"})
	}
	return intent
}

// Continue resolves a line again after its lookup, or with the option that the user has chosen.
func (r Resolver) Continue(intent pending.Intent, chosen pending.Option) pending.Intent {
	next := pending.Intent{Line: chosen.Line, Sight: pending.Sight{Selected: intent.Sight.Selected}, Opens: Opens(chosen.Line)}
	next.Message = intent.Message
	if !chosen.IsExact {
		intent.Sight.IsPasted = false
		next = r.Resolve(chosen.Line, intent.Sight)
	}
	next.Typed, next.Written = intent.Typed, intent.Written
	return next
}

func (r Resolver) resolve(typed string, sight pending.Sight) pending.Intent {
	switch trimmed := strings.TrimLeftFunc(typed, unicode.IsSpace); {
	case trimmed != typed && syntax.LooksLikeCommand(trimmed):
		return r.askIfCommand("The line starts with a space.", trimmed, typed)
	case sight.IsPasted && syntax.LooksLikeCommand(typed):
		return r.askIfCommand("The pasted text starts with a slash.", typed, "/"+typed)
	}
	line, err := syntax.Parse(typed)
	if err != nil {
		return pending.Intent{} // Run reports the error. A command is unknown until its last letter is typed.
	}
	if err := line.CheckFlags(); err != nil {
		return pending.Intent{Does: err.Error()} // Run rejects the line, which then stays in the input.
	}
	if rest, isForSelection := strings.CutPrefix(line.Args, UnknownNumber); isForSelection && line.TakesMessage() {
		if sight.Selected == 0 {
			return refusal("select the message again")
		}
		short := "/" + line.Command + rest
		intent := r.resolve(short, sight)
		intent.Line = cmp.Or(intent.Line, short)
		return intent
	}
	needsHistory := r.LacksHistory && line.UsesRoomContent() && sight.Selected == 0
	if needsHistory || (r.LacksThread && line.Row().Runs == syntax.InRoom) {
		return pending.Intent{Lookup: pending.AwaitHistory.Of("")}
	}
	return r.resolveText(line, typed, sight)
}

// resolveLine resolves a line whose mentions are usernames.
func (r Resolver) resolveLine(line syntax.Parsed, typed string, sight pending.Sight) pending.Intent {
	if line.Command == "" {
		return r.describeMentions(typed)
	}
	if !r.State.Offers(line.Row()) {
		return pending.Intent{} // Run refuses the line, which needs no lookup.
	}
	if usesForecast(line, sight) {
		return r.resolveInForecast(line, typed, sight)
	}
	return r.resolveCommand(line, typed, sight)
}

func (r Resolver) resolveCommand(line syntax.Parsed, typed string, sight pending.Sight) pending.Intent {
	switch line.Command {
	case "join":
		return r.resolveJoin(line.Room)
	case "leave":
		return r.resolveLeave(line)
	case "poll":
		return describePoll(line.Args)
	case "vote":
		return r.resolveVote(line, sight)
	case "schedule":
		return r.resolveSchedule(line.Args)
	case "status":
		return r.resolveStatus(line.Args)
	}
	switch line.Row().Target {
	case syntax.OwnMessage, syntax.MessageForUser, syntax.OthersMessage, syntax.NewestMessage:
		return r.resolveMessage(line, sight)
	case syntax.MessageAndPlace:
		return r.resolveShare(line, sight)
	case syntax.MessageAndTime:
		return r.resolveLater(line, sight)
	case syntax.NoteAndTime:
		return r.resolveRemind(line, sight)
	case syntax.OptionalMessage:
		if seq, text := syntax.CutNumber(line.Args); cmp.Or(seq, sight.Selected) != 0 {
			return r.withMessage(line, cmp.Or(seq, sight.Selected), text, sight)
		}
	case syntax.Topic:
		return r.resolveTopic(line, typed)
	case syntax.NewRoom:
		if name := firstName(line.Args); name != "" {
			return pending.Intent{Does: line.Row().Shows + " " + quote(name)}
		}
	case syntax.User, syntax.UserAndTime, syntax.Users, syntax.Recipients:
		return r.resolveUsers(line)
	}
	return pending.Intent{}
}

// askIfCommand asks which of two readings of a line the user means.
func (r Resolver) askIfCommand(doubt, asCommand, asText string) pending.Intent {
	intent := pending.Intent{Does: doubt + " Is it a command?", Opens: Opens(asCommand)}
	if _, err := syntax.Parse(asCommand); err != nil { // An unknown command may be meant to open a room.
		intent.Opens = excerpt(firstName(asCommand))
	}
	intent.Options = []pending.Option{{Label: "Run " + quote(asCommand), Line: asCommand}}
	if r.State.Active != "" {
		post := pending.Option{Label: "Post it as text in " + r.place(), Line: asText, IsExact: true}
		intent.Options = append(intent.Options, post)
	}
	return intent
}

func (r Resolver) resolveTopic(line syntax.Parsed, typed string) pending.Intent {
	if line.Args == "" {
		return pending.Intent{}
	}
	if line.Args == "off" {
		return pending.Intent{Does: "Remove the topic of " + r.place()}
	}
	does := "Set the topic of " + r.place()
	first, _, _ := strings.Cut(line.Args, " ")
	room, hasSign := strings.CutPrefix(strings.ToLower(first), "#")
	if !hasSign || comms.CheckRoomName(room) != nil || !strings.ContainsFunc(room, unicode.IsLetter) {
		return pending.Intent{Does: does}
	}
	return pending.Intent{Does: "/topic applies to the open room. What do you mean by " + first + "?", Options: []pending.Option{
		{Label: "Open " + first + ", and change no topic", Line: "/join " + room},
		{Label: does + " to " + quote(line.Args), Line: typed, IsExact: true},
	}}
}

// place names the room in which the line was typed. The state has no active room while another is opening.
func (r Resolver) place() string {
	if r.State.Active == "" {
		return "the room that is opening"
	}
	return r.State.MarkedLabel(r.State.Active)
}

// Opens returns the place to which a line leads, as the user wrote it, or "" if the line leads nowhere.
func Opens(typed string) string {
	line, _ := syntax.Parse(typed)
	if line.Opens() != syntax.Room || line.Args == "" {
		return ""
	}
	if name := firstName(line.Args); name != "" {
		return excerpt(name)
	}
	return excerpt(line.Args)
}

// NeedsDestination reports whether a line belongs to the place in which it was typed, and must wait until that is open.
func NeedsDestination(typed string) bool {
	line, err := syntax.Parse(typed)
	return err == nil && line.Row().Runs != syntax.Anywhere
}

// firstName returns the first word of args, or its text in quotation marks.
func firstName(args string) string {
	end := " "
	if strings.HasPrefix(args, `"`) {
		args, end = args[1:], `"`
	}
	name, _, _ := strings.Cut(args, end)
	return name
}

func refusal(format string, args ...any) pending.Intent {
	return pending.Intent{IsRefused: true, Does: fmt.Sprintf(format, args...)}
}

// maxQuoted is how many characters of a text a description repeats.
const maxQuoted = 32

func quote(text string) string { return "“" + excerpt(text) + "”" }

func excerpt(text string) string {
	start := strings.ToValidUTF8(text[:min(len(text), 16*maxQuoted)], "")
	letters := []rune(strings.Join(strings.Fields(textio.OneLine(start)), " "))
	if len(letters) > maxQuoted {
		letters = append(letters[:maxQuoted-1], '…')
	}
	return string(letters)
}
