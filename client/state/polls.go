package state

import (
	"fmt"
	"slices"

	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/poll"
)

// All front ends must show the same result of a poll. This file counts the votes among a message's reactions.

// maxNamedVoters is how many users PollAnswer.Names lists.
const maxNamedVoters = 5

// PollAnswer is an answer with its votes.
type PollAnswer struct {
	comms.Reactions // the voters, except ignored users

	Text    string // sanitized
	Names   string // of the first voters, sanitized
	Votes   int    // includes ignored users, so that all readers see the same result
	Percent int    // of all votes
	Mine    bool
}

// Poll parses the line as a poll, and reports whether it is one.
func (l Line) Poll() (poll.Poll, bool) {
	p, ok := poll.Parse(l.Text())
	if !ok || !l.IsMessage() || l.IsPart() || l.HasFile() {
		return poll.Poll{}, false
	}
	return p, true
}

// PollResult returns the first line of a poll, and its answers. answers is nil if the line is no poll.
func (s State) PollResult(l Line) (heading string, answers []PollAnswer) {
	p, ok := l.Poll()
	if !ok {
		return "", nil
	}
	stored, visible, total := l.Fields.Reactions(), s.Reactions(l), 0
	for i, text := range p.Answers {
		emoji := poll.Emoji(i)
		a := PollAnswer{Reactions: reactionsWith(visible, emoji), Text: textio.OneLine(text), Mine: s.HasReacted(l, emoji)}
		a.Votes = len(reactionsWith(stored, emoji).Users)
		named := a.Users[:min(len(a.Users), maxNamedVoters)]
		a.Names = textio.OneLine(s.Reactors(comms.Reactions{Users: named}, s.Profiles.Name))
		if len(named) > 0 && a.Votes > len(named) {
			a.Names += fmt.Sprintf(" and %d more", a.Votes-len(named))
		}
		answers = append(answers, a)
		total += a.Votes
	}
	for i := range answers {
		answers[i].Percent = 100 * answers[i].Votes / max(total, 1)
	}
	return poll.Prefix + p.Question, answers
}

// Voters returns the names of all users who have voted for an answer, sanitized.
func (s State) Voters(a PollAnswer) string {
	return textio.OneLine(s.Reactors(a.Reactions, s.Profiles.Name))
}

func reactionsWith(all []comms.Reactions, emoji string) comms.Reactions {
	if i := slices.IndexFunc(all, func(one comms.Reactions) bool { return one.Emoji == emoji }); i >= 0 {
		return all[i]
	}
	return comms.Reactions{Emoji: emoji}
}

// ReactionsExceptVotes returns the Reactions that PollResult does not include.
func (s State) ReactionsExceptVotes(l Line) []comms.Reactions {
	all := s.Reactions(l)
	if all == nil {
		return nil
	}
	p, _ := l.Poll()
	return slices.DeleteFunc(all, func(one comms.Reactions) bool { return p.AnswerFor(one.Emoji) != "" })
}

// VoteTarget returns the poll that /vote refers to. If seq is 0, that is the selected message, or else the view's newest
// poll when the user began typing. On failure, refused is the explanation for the user.
func (s State) VoteTarget(seq uint64) (l Line, refused string) {
	isPoll := func(l Line) bool {
		_, ok := l.Poll()
		return ok
	}
	if _, isSelected := s.SelectedMessage(); seq == 0 && !isSelected {
		l = s.newestBeforeCommand(isPoll)
		if l.Seq == 0 || s.Current().viewMissesAfter(l.Seq) {
			refused = "no recent poll in this " + s.viewName() + "; give its number, as in /vote #1234 2"
		} else if s.mayShowOlder(l, isPoll) {
			refused = "there are several polls; " + s.Advice("give the number of one, as in /vote #1234 2", "click an answer")
		}
		return l, refused
	}
	l, refused = s.ReactTarget(seq)
	if refused == "" && !isPoll(l) {
		refused = "that message is not a poll"
	}
	return l, refused
}

// mayShowOlder reports whether the view is scrolled up, and has a matching message before the newest one.
func (s State) mayShowOlder(newest Line, matches func(Line) bool) bool {
	r := s.Current()
	isScrolled := !r.AtEnd()
	if r.Thread.Root != 0 {
		isScrolled = r.Thread.Under > 0
	}
	return isScrolled && s.NewestInView(func(l Line) bool { return l.Seq < newest.Seq && matches(l) }).Seq != 0
}
