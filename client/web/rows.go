package web

import (
	"fmt"
	"strings"
	"time"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/command"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/textformat"
)

const (
	// groupWindow is how long after a message the same author's next one is shown without name and avatar.
	groupWindow = 10 * time.Minute
	// A message of more than foldLines lines or foldBytes bytes is folded to half of that.
	foldLines = 20
	foldBytes = 3000
	// deletedText replaces comms.DeletedWords, which beside a name reads as a deleted user.
	deletedText = "This message was deleted."
)

// row is the data of the template "row".
type row struct {
	plainRow
	File      *attachment   // shown instead of Text
	Files     []*attachment // of a message with a comment or several files, including File
	Tiled     bool          // its picture continues a grid that begins in a row above
	Reactions []reaction
	Answers   []pollAnswer // of a poll, whose first line is Text
	Linked    []linkPreview
	Sites     []siteCard
	Report    *chat.Report // the message that this one reports, if any
}

// plainRow is the part of a row that can be compared by value.
type plainRow struct {
	ID        string
	Seq       uint64
	StoredAt  int64  // Unix milliseconds; it tells a message from one that had its number before a restore
	Kind      string // "message", "welcome", "event" for a change to the room, or "output" for a command's output
	User      string
	Author    string // User, marked if a guest wrote under a name that is now registered
	Face      face   // has no name or picture unless the author was logged in to the account
	Text      string
	Mentioned mentionList
	Call      string // the link of a call, whose card is shown instead of Text
	Day, Time string // Day is set for the first row of a day
	Date      string // Day as YYYY-MM-DD
	SentAs    string // ID of the user's own message, which the page may still have in its outbox
	Source    string // the text as it was typed, if the user can edit it
	Summary   state.ThreadSummary
	Thread    threadLink // the thread that opens for the row, unless the row is its root
	Quote     quote      // zero if the row is no reply, or shares the quote of the row above
	Folded    string     // size of the complete message, if Text is only its start

	FoldedMention string // the words that mention the user, if they are not in Text

	New, Continued, Reply, Literal, Action, Mention, Guest, Edited, Editable, Stored, Pinned, Kept bool

	Scheduled string // see scheduledMark

	LargeEmoji bool
	Output     bool // see markup.IsOutput
}

// quote is the message that a row replies to.
type quote struct {
	Seq                uint64
	User, Author, Text string
	Name               string // see face.Name
	Bot, External      bool
}

type reaction struct {
	comms.Reactions
	Mine  bool
	Names string // of the users
}

func (s *session) reactions(l state.Line) (all []reaction) {
	for _, one := range s.st.ReactionsExceptVotes(l) {
		names := oneLine(s.st.Reactors(one, s.st.Profiles.Name))
		all = append(all, reaction{one, s.st.HasReacted(l, one.Emoji), names})
	}
	return all
}

// newRow describes how a line is shown. above is the displayed line above it, if any.
func (s *session) newRow(id string, l, above state.Line, in *rowInputs) row {
	st := &s.st
	out := row{plainRow: plainRow{
		ID: id, Seq: l.Seq, Kind: "message", User: oneLine(l.User), Author: oneLine(st.Author(l)), Text: l.Text(),
		StoredAt: l.Time, Time: s.clock(l.At()), New: in.isNew,
	}}
	out.Face = s.authorFace(l)
	out.Literal, out.Summary = markup.IsLiteral(l.Record), in.thread
	out.Summary.Participants = oneLine(in.thread.Participants)
	if day := s.date(l.At(), "Monday, 2 January"); above.Time == 0 || day != s.date(above.At(), "Monday, 2 January") {
		out.Day, out.Date = day, l.At().In(s.chat.Location()).Format(time.DateOnly)
	}
	switch {
	case l.Seq == 0 && l.Text() == welcome:
		out.Kind, out.Face, out.Text = "welcome", s.face(st.User), unregisterQuestion(st.Server)
		return out
	case l.Seq == 0:
		out.Kind, out.Text = "output", st.Describe(l)
		return out
	case l.Kind != comms.KindMessage:
		out.Kind, out.Text = "event", oneLine(st.Describe(l))
		return out
	case l.Fields.Change() == comms.ChangeDeleted:
		out.Kind, out.Text = "event", "A message from "+oneLine(st.AuthorName(l))+" was deleted."
		return out
	case !l.IsMessage() && len(st.Current().Parts(l)) == 0: // such as a ban, which a message must not be able to imitate
		out.Kind, out.Text = "event", oneLine(st.AuthorName(l))+" "+describeEvent(st, l)
		return out
	}
	out.Output = markup.IsOutput(l.Record)
	out.Text = textformat.NormalizeBreaks(out.Text)
	if !out.Output {
		out.Text = st.WithoutSharedLink(l, out.Text)
		out.Call, out.LargeEmoji = command.CallLink(st.Server.CallURL, out.Text), markup.IsLargeEmoji(out.Text)
	}
	if what, isAction := markup.ActionOf(l.Record, out.Text); isAction {
		out.Action, out.Text = true, oneLine(st.AuthorName(l))+" "+what
	}
	if start := fold(l.Record, out.Text); !in.expanded && start != out.Text && !l.StaysUnfolded() {
		out.Text, out.Folded = start, describeSize(out.Text)
	}
	out.Mentioned = s.mentionsIn(l, out.Text)
	if heading, answers := st.PollResult(l); answers != nil {
		out.Mentioned = s.mentionsIn(l, l.Text())
		out.Text, out.Folded, out.Answers = heading, "", s.pollAnswers(answers, out.Mentioned)
	}
	original, loaded, isReply := st.Current().RepliedTo(l)
	continuesThread := above.Root() == original.Seq && out.Day == "" && !out.New
	out.Reply = isReply
	if isReply && !continuesThread {
		out.Quote = quote{Seq: original.Seq, User: original.User, Author: oneLine(original.User)}
		if loaded && !st.Personal.Ignores(original.User) {
			out.Quote.Author, out.Quote.Text = oneLine(st.Author(original)), markup.Excerpt(original.Record, excerptBytes)
			author := s.authorFace(original)
			out.Quote.Name, out.Quote.Bot, out.Quote.External = author.Name, original.Fields.Bot(), author.External
			if original.Fields.Change() == comms.ChangeDeleted {
				out.Quote.Text = deletedText
			}
		}
	}
	if isReply && in.thread.Replies.Known == 0 {
		out.Thread = threadLink{User: original.User, Seq: original.Seq}
	}
	out.Continued = continuesThread && above.IsMessage() && st.Author(above) == st.Author(l) && l.At().Sub(above.At()) < groupWindow
	out.Pinned, out.Kept = s.isPinned(l.Seq), st.Personal.Keeps(st.Active, l)
	out.Scheduled = s.scheduledMark(l.Record)
	if out.Pinned || out.Kept {
		out.Continued = false // The marks are beside the author's name.
	}
	out.Reactions, out.Linked, out.Sites = s.reactions(l), s.linkPreviews(l), s.siteCards(l)
	out.Files = s.attachments(l)
	if file, ok := l.Fields.File(); ok {
		out.File = newAttachment(st.Active, st.User, l.Seq, file)
		areSingle := out.Files == nil && above.Fields.Files() == nil
		out.Tiled = areSingle && out.File.Picture && out.Continued && s.pictureOf(above) != nil
	}
	if report, ok := chat.ParseReport(st, l); ok {
		out.Report = new(report)
	}
	if l.Mine {
		out.SentAs = l.ID
	}
	out.Mention, out.Guest = st.Highlights(l), st.Guest(l)
	for _, part := range st.Current().Parts(l) {
		out.Mention = out.Mention || st.Highlights(*part)
	}
	if out.Mention && out.Folded != "" {
		out.FoldedMention = st.FoldedMention(l, l.Text(), out.Text)
	}
	out.Edited, out.Editable = l.Fields.Change() == comms.ChangeEdited, l.CanChange()
	if out.Editable && out.File == nil {
		out.Source = l.Text()
	}
	out.Stored = l.Mine && in.newest && l.Mark == state.Stored && !st.Current().IsIncomplete(l)
	return out
}

// fold returns the start of a long text, and a short text unchanged.
func fold(rec comms.Record, text string) string {
	if len(text) <= foldBytes && strings.Count(text, "\n") < foldLines {
		return text
	}
	lines := strings.SplitN(strings.ToValidUTF8(text[:min(len(text), foldBytes/2)], ""), "\n", foldLines/2+1)
	return markup.FoldedStart(rec, strings.Join(lines[:min(len(lines), foldLines/2)], "\n"))
}

// describeSize returns the size of a folded text.
func describeSize(text string) string {
	if lines := strings.Count(text, "\n") + 1; lines > foldLines {
		return fmt.Sprintf("%d lines", lines)
	}
	return fmt.Sprintf("%d KB", (len(text)+999)/1000)
}
