package command

import (
	"context"
	"fmt"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/parts"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// runEdit implements /edit and /delete. They change the given message of the active room, or else State.EditTarget.
func runEdit(p Program, line syntax.Parsed) bool {
	seq, text := syntax.CutNumber(line.Args)
	isDefault, refused := seq == 0, ""
	if isDefault {
		var own state.Line
		own, refused = p.State().EditTarget(line.Command)
		seq = own.Seq
	}
	switch {
	case refused != "":
		p.Say("%s", refused)
		return false
	case line.Command == "edit" && text == "":
		p.Say("/edit requires the new text; to delete the message, %s",
			p.State().Advice("use /delete", "choose Delete in its menu"))
		return false
	case line.Command == "delete" && text != "":
		p.Say("usage: /delete or /delete #1234; to delete a user's recent messages, use /purge NAME")
		return false
	}
	if _, indented, _ := strings.Cut(line.Args, " "); !isDefault {
		text = indented // Only the first space separates the number from the text.
	}
	change := comms.ChangeOf(seq, syntax.Content(text))
	r := p.State().Current()
	if l, _ := r.MessageOf(seq); text == "" && l.HasFile() { // The shard adds only the files of a comment.
		change = comms.DeletionOf(append(r.FileNumbers(l), seq)...)
	}
	err := comms.CheckFact(change)
	// Text that exceeds one record is allowed if it replaces a multipart message.
	if len(change.Value) > comms.MaxContent {
		err = parts.Check(change.Value)
	}
	if err != nil {
		p.Say("%v", err)
		return false
	}
	p.SetFact(p.State().Active, change, "")
	return true
}

// runAnswer implements /reply. State.ReplyTarget chooses the message.
func runAnswer(p Program, line syntax.Parsed) bool {
	seq, text := syntax.CutNumber(line.Args)
	original, refused := p.State().ReplyTarget(seq)
	if comms.IsBlank(text) {
		refused = "usage: /reply [#NUMBER] TEXT"
	}
	if refused != "" {
		p.Say("%s", refused)
		return false
	}
	if inner, _ := syntax.Parse(text); inner.Command == "upload" {
		return Run(p, fmt.Sprintf("/upload #%d %s", original.Seq, inner.Args))
	}
	s := p.State()
	return p.Post(s.InReplyTo(newMessage(s.Active, text), comms.Answer{User: original.User, Seq: original.Seq}))
}

// runReact implements /react, which toggles the user's reaction to a message. Without an emoji, it lists the
// reactions.
func runReact(p Program, line syntax.Parsed) bool {
	s := p.State()
	seq, text := syntax.CutNumber(line.Args)
	l, refused := s.ReactTarget(seq)
	if refused != "" {
		p.Say("%s", refused)
		return false
	}
	if text == "" {
		return printReactions(p, l)
	}
	symbol, ok := state.EmojiOf(text)
	if quick, place := []rune(state.QuickEmoji), strings.IndexAny("123456789", text); len(text) == 1 && place >= 0 && place < len(quick) {
		symbol, ok = string(quick[place]), true
	}
	if !ok {
		p.Say("%q is not an emoji; type the start of an emoji name, such as :th, and press Tab, or use /reply to send text", text)
		return false
	}
	expected, _ := s.Forecast().ReactTarget(l.Seq)
	p.SetFact(s.Active, comms.Reaction{Seq: l.Seq, Emoji: symbol, Back: s.HasReacted(expected, symbol)}.Fact(), "")
	return true
}

// runReport implements /report, which reports a message to the room's owners. It selects the message as /react does.
func runReport(p Program, line syntax.Parsed) bool {
	seq, why := syntax.CutNumber(line.Args)
	l, refused := p.State().ReactTarget(seq)
	if refused != "" {
		p.Say("%s", refused)
		return false
	}
	room, opts := p.State().Active, QueryOptions{Timeout: RequestTimeout, Notice: true}
	p.Query(opts, func(ctx context.Context, s *client.Session) (Lines, error) {
		recipients, err := s.Report(ctx, room, l.Seq, why)
		return oneLine("reported privately to " + strings.Join(recipients, ", ")), err
	})
	return true
}

// printReactions shows who has reacted to a message.
func printReactions(p Program, l state.Line) bool {
	var said []string
	for _, one := range p.State().Reactions(l) {
		said = append(said, one.Emoji+" "+strings.Join(one.Users, ", "))
	}
	if said == nil {
		p.Say("that message has no reactions yet; to add one, give an emoji, as in /react :thumbsup:")
		return false
	}
	tellList(p, "", said, " · ")
	return true
}
