package state

import (
	"slices"
	"strings"

	"positivity-exchange/client/markup"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/comms/textformat"
)

// Displayed returns line i of a room as front ends display it; ok is false if the line is hidden. A multipart message
// is displayed at its first part, and has only that part's text; see Room.Whole.
func (s State) Displayed(r *Room, i int) (l Line, ok bool) {
	if l = *r.Lines[i]; r.IsOnlyInThread(l) || !r.Begins(l) || r.IsAttached(l) || s.IsInitialSetting(r.Name, l) {
		return l, false
	}
	if isInThreadPane := s.ThreadIsBeside && r.Thread.shows(l); isInThreadPane || s.isDeletedNote(r, l) {
		return l, false
	}
	if ok = len(r.Parts(l)) > 0; ok {
		l = r.Beginning(l)
	} else {
		l, ok = r.Shown(i)
	}
	return l, ok && !s.Personal.Hides(l)
}

// The size up to which a bot's answer is not folded.
const (
	maxAnswerLines = 80
	maxAnswerBytes = 8000
)

// StaysUnfolded reports whether a message is displayed whole although it may be long. A bot's answer is meant to be
// read, unlike a pasted log, and would otherwise collapse while it is being streamed.
func (l Line) StaysUnfolded() bool {
	isAnswer := l.Fields.Bot() && !attention.IsByWebhook(l.Record) && !l.IsPart()
	return isAnswer && len(l.Content) <= maxAnswerBytes && strings.Count(l.Content, "\n") < maxAnswerLines
}

// Highlights reports whether a message is displayed as a mention of the user. It runs on every frame, so it examines
// only the first part of a multipart message.
func (s State) Highlights(l Line) bool {
	l.Content = l.Content[:min(len(l.Content), comms.MaxContent)]
	return !l.Mine && l.Fields.Here() || s.Reader().Reason(l.Record, false) != ""
}

// FoldedMention returns the first words that mention the user in the whole text of a line, or "" if there are none, or
// if the part that is shown mentions the user. A fold must display them, because the folded message counts as read.
func (s State) FoldedMention(l Line, whole, shown string) string {
	const excerptWords = 40
	reader := s.Reader()
	mentions := func(text string) bool {
		isToAll := l.Fields.Here() && comms.MentionsHere(text) || l.Fields.Everyone() && comms.MentionsEveryone(text)
		return isToAll || reader.IsInTeam(l.Fields.Teams().In(text).All()) || reader.IsMentionedIn(text)
	}
	if l.Mine || l.Seq == 0 || mentions(shown) || !mentions(whole) {
		return ""
	}
	texts := []string{textformat.WithoutCode(whole), whole} // Only highlight words count inside code.
	if markup.IsOutput(l.Record) {
		texts = []string{whole}
	}
	for _, text := range texts {
		for line := range strings.Lines(text) {
			for words := range slices.Chunk(strings.Fields(line), excerptWords) {
				if excerpt := strings.Join(words, " "); mentions(excerpt) {
					return textio.OneLine(excerpt)
				}
			}
		}
	}
	return ""
}

// maxMentionLookups keeps a message with many made-up names from filling the cache of profiles.
const maxMentionLookups = 100

// Mentioned returns those of the @names in a line of the active room that are displayed as mentions: those of accounts and
// of guests who are present, and teams, @here and @channel if the shard has accepted them. See textformat.AtNames.
func (s State) Mentioned(l Line, atNames []string) []string {
	names := slices.Clone(atNames)
	slices.Sort(names)
	names = slices.Compact(names)
	return slices.DeleteFunc(names[:min(len(names), maxMentionLookups)], func(name string) bool {
		switch {
		case name == "here":
			return !l.Fields.Here()
		case textformat.MeansEveryone(name):
			return !l.Fields.Everyone()
		case slices.Contains(l.Fields.Teams().All(), name):
			return false
		}
		isKnown := name == s.User || s.Owned.Has(name) || s.Current().Users.Has(name)
		return !isKnown && !s.Profiles.Get(name).Exists
	})
}
