package web

import (
	"strings"

	"positivity-exchange/client/markup"
	"positivity-exchange/client/state"
	"positivity-exchange/comms/textformat"
)

// A message is stored as plain text. This file prepares what the page shows in its place: the names of mentioned users,
// the answers of a poll, and the card of a call.

// mentionList has a line for each @name of a text that is a mention. If the user has a display name, that follows a
// space. Unlike a map, the list can be a part of a row's key in the cache.
type mentionList string

// mentionsIn returns the mentions in a text of the message l.
func (s *session) mentionsIn(l state.Line, text string) mentionList {
	var lines []string
	for _, user := range s.st.Mentioned(l, s.atNames(text)) {
		if textformat.MeansRoom(user) || s.st.Profiles.Get(user).Name == "" || markup.IsOutput(l.Record) {
			lines = append(lines, user)
			continue
		}
		name := s.st.Profiles.Name(user)
		if first, _, _ := strings.Cut(name, " "); textformat.MeansRoom(strings.ToLower(first)) { // It would read as "@everyone".
			name = s.st.Profiles.FullName(user)
		}
		lines = append(lines, user+" "+oneLine(name))
	}
	return mentionList(strings.Join(lines, "\n"))
}

// names returns the argument of markup.KeepMentions.
func (list mentionList) names() map[string]string {
	names := map[string]string{}
	for line := range strings.SplitSeq(string(list), "\n") {
		user, name, _ := strings.Cut(line, " ")
		names[user] = name
	}
	return names
}

// pollAnswer is an answer in the template "poll".
type pollAnswer struct {
	state.PollAnswer
	Voters    string // unlike Names, all of them
	mentioned mentionList
}

func (s *session) pollAnswers(answers []state.PollAnswer, mentioned mentionList) (all []pollAnswer) {
	for _, a := range answers {
		all = append(all, pollAnswer{a, s.st.Voters(a), mentioned})
	}
	return all
}

// Blocks returns the answer's text, parsed.
func (a pollAnswer) Blocks() []markup.Block {
	return markup.KeepMentions(markup.BlocksWith(textformat.ParsePhrase, a.Text, markup.Message), a.mentioned.names())
}

// CallHost returns the host of the row's call.
func (r plainRow) CallHost() string { return markup.HostOf(r.Call) }
