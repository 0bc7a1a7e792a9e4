package command

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
)

// usesForecast reports whether the user's waiting messages and changes can decide which message a command means.
func usesForecast(line syntax.Parsed, sight pending.Sight) bool {
	if sight.Selected == 0 {
		return line.MayMeanLastMessage()
	}
	seq, _ := syntax.CutNumber(line.Args)
	return sight.Selected == pending.Unstored && seq == 0 && line.TakesMessage()
}

// resolveInForecast resolves a command in State.Forecast. If its message is not stored yet, it waits for that.
func (r Resolver) resolveInForecast(line syntax.Parsed, typed string, sight pending.Sight) pending.Intent {
	if intent, ok := r.resolveTakeBack(line, sight); ok {
		return intent
	}
	room := r.State.Current()
	stored := room.Last
	r.State = r.State.Forecast()
	if sight.Selected != 0 && r.State.Current().NumberOf(sight.SelectedID) == 0 {
		return refusal("the message that you meant was not sent")
	}
	sight.Selected = r.State.Chosen
	for seq := stored + 1; seq <= r.State.Current().Last; seq++ {
		sight.OnScreen = append(slices.Clip(sight.OnScreen), seq)
	}
	intent := r.resolveCommand(line, typed, sight)
	target := intent.Seq
	switch {
	case line.Row().Target == syntax.Selection && line.Args == "":
		target = cmp.Or(sight.Selected, r.State.NewestReply())
	case intent.Options != nil && target == 0: // The options have provisional numbers.
		newest, _ := r.State.PinTarget()
		target = newest.Seq
	}
	if target <= stored {
		return intent
	}
	l, _ := r.State.Current().MessageOf(target)
	switch {
	case line.Opens() == syntax.Thread && l.Root() != 0:
		return pending.Intent{Line: explicit(line.Command, l.Root(), "")}
	case line.Command == "edit" && line.Args == "":
		return pending.Intent{Does: intent.Does} // Run rejects the line.
	case !rewrites(line), intent.Seq == 0: // The question, if any, is about a number.
	case intent.Options != nil:
		confirm := pending.Option{Label: intent.Options[0].Label, Line: typed}
		return pending.Intent{Does: intent.Does, Message: intent.Message, Options: []pending.Option{confirm}}
	case room.CanTakeBack(l.ID):
		revision := pending.Revision{ID: l.ID, Text: syntax.Content(line.Args)}
		return pending.Intent{Does: intent.Does, Message: intent.Message, Revises: revision}
	default:
		return pending.Intent{Does: intent.Does, Message: intent.Message, Lookup: pending.AwaitChangeable.Of(l.ID), CanPark: true}
	}
	return pending.Intent{Lookup: pending.AwaitStored.Of(l.ID), Does: intent.Does, CanPark: line.ChangesMessage() && intent.Options == nil}
}

// rewrites reports whether a line without a message number is a complete /edit or /delete.
func rewrites(line syntax.Parsed) bool {
	return line.Row().Target == syntax.OwnMessage && line.HasText() != comms.IsBlank(line.Args)
}

// resolveTakeBack resolves an /edit or /delete whose target the forecast lacks: the previous line's upload, waiting
// /schedule or rejected message, or the message for which the line has been parked.
func (r Resolver) resolveTakeBack(line syntax.Parsed, sight pending.Sight) (_ pending.Intent, ok bool) {
	room, text := r.State.Current(), syntax.Content(line.Args)
	target := sight.Previous.Get()
	if sight.Selected != 0 {
		target = pending.Written{ID: sight.SelectedID}
	} else if room.IsSending(target.ID) { // The forecast has it.
		return pending.Intent{}, false
	}
	action := target.Action
	isPendingHere := slices.Contains(r.State.Pending.ActionsIn(room.Name), action) && action.Input.Thread == room.Thread.Root
	switch {
	case !rewrites(line):
	case room.CanTakeBack(target.ID):
		does := line.Row().Shows + " your unsent message"
		return pending.Intent{Does: does, Message: target.ID, Revises: pending.Revision{ID: target.ID, Text: text}}, true
	case !isPendingHere:
	case action.Kind == pending.ActionUpload && text != "":
		return refusal("your last message is still being uploaded; /delete cancels it"), true
	case action.Kind == pending.ActionUpload:
		return pending.Intent{Does: "Cancel the upload", Revises: pending.Revision{Action: action}}, true
	case text == "" && action.Stage == pending.Untransmitted && !action.Input.Unsure:
		return pending.Intent{Does: "Take back your waiting /schedule", Revises: pending.Revision{Action: action}}, true
	}
	return pending.Intent{}, false
}

// resolveMessage resolves a command that acts on one message.
func (r Resolver) resolveMessage(line syntax.Parsed, sight pending.Sight) pending.Intent {
	first, text, _ := strings.Cut(line.Args, " ")
	if seq, _ := syntax.CutNumber(first); seq != 0 {
		if line.Command == "edit" && comms.IsBlank(text) { // The user has emptied the message, and is asked about deleting it.
			return r.withMessage(syntax.Parsed{Command: "delete"}, seq, "", pending.Sight{})
		}
		return r.withMessage(line, seq, text, sight)
	}
	number, _ := syntax.CutNumber("#" + first)
	if sight.Selected != 0 && sight.SelectedID != "" { // See UnknownNumber.
		number = 0
	}
	isEmoji := line.Command == "react" && text == "" // A digit stands for one of state.QuickEmoji.
	if number != 0 && !line.HasText() && !isEmoji {
		return r.withMessage(line, number, text, sight)
	}
	implied := r.withImpliedMessage(line, sight)
	if number == 0 || number > r.State.Current().Last || isEmoji {
		return implied
	}

	// The number is either a message or the first word of the text.
	numbered := r.withMessage(line, number, text, sight)
	l, _ := r.State.Current().MessageOf(number)
	switch {
	case numbered.Lookup.IsNeeded():
		return pending.Intent{Lookup: numbered.Lookup}
	case line.Row().Target == syntax.OwnMessage && !l.Mine, implied.Does == state.TargetIsGone:
		return implied
	case numbered.IsRefused && numbered.Does != state.TargetIsGone:
		return implied
	case numbered.IsRefused, implied.IsRefused:
		return numbered
	}
	option := func(reading pending.Intent, text string) pending.Option {
		target, _ := r.State.Current().MessageOf(reading.Seq)
		label := r.describeAction(line, target) + ", with " + quote(text)
		return pending.Option{Label: label, Line: explicit(line.Command, reading.Seq, text), IsExact: true}
	}
	return pending.Intent{
		Does:    fmt.Sprintf("Is %d a message's number, or a part of your text?", number),
		Options: []pending.Option{option(numbered, text), option(implied, line.Args)},
	}
}

// withImpliedMessage resolves a command that has no message number.
func (r Resolver) withImpliedMessage(line syntax.Parsed, sight pending.Sight) pending.Intent {
	var l state.Line
	var refused string
	switch line.Row().Target {
	case syntax.OwnMessage:
		l, refused = r.State.EditTarget(line.Command)
	case syntax.MessageForUser:
		l, refused = r.State.ReplyTarget(0)
	case syntax.OthersMessage:
		l, refused = r.State.ReactTarget(0)
	default:
		l, refused = r.State.PinTarget()
	}
	if r.State.HasLostTarget(line.Row().Target, l.Seq, sight) {
		refused = state.TargetIsGone
	}
	if refused != "" {
		return refusal("%s", refused)
	}
	// withMessage asks about an edit or a deletion unless its message is on the screen.
	isFromPreviousLine := l.ID != "" && state.MessageID(l.ID) == sight.Previous.Get().ID
	wasUnnumbered := l.Seq == r.State.Current().LastPosted && l.Seq > sight.Newest && (sight.Newest > 0 || sight.IsSending)
	switch {
	case sight.Selected == 0 && !isFromPreviousLine: // See pending.Written.
		sight.OnScreen = nil
	case wasUnnumbered: // It was stored while the user typed, or while the line waited.
		sight.OnScreen = []uint64{l.Seq}
	}
	return r.withMessage(line, l.Seq, line.Args, sight)
}

// withMessage resolves a command for the message seq.
func (r Resolver) withMessage(line syntax.Parsed, seq uint64, text string, sight pending.Sight) pending.Intent {
	destroys := line.Row().Target == syntax.OwnMessage
	if !destroys {
		seq = r.State.Current().DisplayedAt(seq)
	}
	intent := pending.Intent{Line: explicit(line.Command, seq, text)}
	l, isLoaded := r.State.Current().MessageOf(seq)
	link := pending.LookUpMessage.Of(linktext.Permalink("", r.State.Active, seq))
	_, isLookedUp := r.State.Lookups[link]
	switch {
	case r.State.Active == "":
		return refusal("wait until the room is open")
	case !isLoaded && line.Row().Target == syntax.NewestMessage:
		return intent
	case !isLoaded && destroys && !isLookedUp && !r.IsOffline:
		return pending.Intent{Lookup: link}
	case !isLoaded && isLookedUp:
		return refusal("%s has no message %d", r.place(), seq)
	case !isLoaded:
		return refusal("%s", r.State.NotLoaded(seq))
	case r.State.Current().IsDeleted(seq) && line.HasText():
		return refusal(state.TargetIsGone)
	case !l.IsMessage() && !destroys:
		return intent // Run or the shard decides.
	}
	intent.Does, intent.Seq = r.describeAction(line, l), l.Seq
	if destroys {
		intent.Message = state.MessageID(l.ID)
	}
	isComplete := line.HasText() != comms.IsBlank(text) // Otherwise Run explains the usage.
	if destroys && isComplete && !slices.Contains(sight.OnScreen, l.Seq) {
		intent.Does += "?"
		intent.Options = []pending.Option{{Label: line.Row().Shows + " it", Line: intent.Line, IsExact: true}}
	}
	return intent
}

func explicit(command string, seq uint64, text string) string {
	return strings.TrimSpace("/" + command + " #" + strconv.FormatUint(seq, 10) + " " + text)
}

// describeAction returns a text such as: Replace your message of 12:40, “lunch at one?”
func (r Resolver) describeAction(line syntax.Parsed, l state.Line) string {
	whose := "your"
	if !l.Mine {
		whose = r.State.Author(l) + "'s"
	}
	at, layout := l.At().In(r.Zone), r.Clock
	if at.Format(time.DateOnly) != r.State.Now.In(r.Zone).Format(time.DateOnly) {
		layout = "2 Jan 2006"
	}
	what := quote(l.Text())
	if r.State.Current().Files(l) != nil {
		what += " with its files"
	}
	action := fmt.Sprintf("%s %s message of %s, %s", line.Row().Shows, whose, at.Format(layout), what)
	formatDue := func(due time.Time) string { return FormatDue(due, r.State.Now.In(r.Zone), r.Clock) }
	return textio.JoinParts(r.State.ScheduledMark(r.State.Active, l.Record, formatDue), action)
}
