package command

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
	"positivity-exchange/comms/poll"
	"positivity-exchange/comms/textformat"
)

// A poll's text and its votes' emoji are hard to type. /poll and /vote write them for the user.

var (
	// textBar matches a bar that touches another character, follows another bar, or is in brackets, like a link's label.
	textBar = regexp.MustCompile(`[^\s\pZ]\||\|[^\s\pZ]|\|\s+\||\[[^\]]*\|[^\[]*\]`)
	// spacedBar shows that the user separates answers with spaces, so that other bars may be text.
	spacedBar = regexp.MustCompile(`[\s\pZ]\|[\s\pZ]`)

	errAmbiguousBar = errors.New(`separate answers with " | ", or only with line breaks if the text has a |`)
)

// splitPoll splits the arguments of /poll into lines, or a single line at its bars. Answers cannot be edited later, so it
// rejects a line if any of its bars may be part of a link, code or other text.
func splitPoll(args string) ([]string, error) {
	if strings.Contains(args, "\n") {
		return strings.Split(args, "\n"), nil
	}
	hasLink := len(textformat.Parse(strings.ReplaceAll(args, "|", " ")).Links) > 0
	if !hasLink && !spacedBar.MatchString(args) && !strings.Contains(args, "`") {
		return strings.Split(args, "|"), nil
	}
	splitsCode := strings.Count(textformat.WithoutCode(args), "|") < strings.Count(args, "|")
	if splitsCode || textBar.MatchString(args) {
		return nil, errAmbiguousBar
	}
	return strings.Split(args, "|"), nil
}

// parsePoll parses the arguments of /poll.
func parsePoll(args string) (p poll.Poll, err error) {
	parts, err := splitPoll(args)
	if err != nil {
		return p, err
	}
	for i, part := range parts {
		part = syntax.Content(strings.TrimSpace(part))
		if slices.Contains(p.Answers, part) {
			return p, fmt.Errorf("the poll has the answer %s twice", quote(part))
		}
		if i == 0 {
			p.Question = part
		} else if part != "" {
			p.Answers = append(p.Answers, part)
		}
	}
	return p, p.Check()
}

// describePoll tells how px has split the arguments of /poll.
func describePoll(args string) pending.Intent {
	p, err := parsePoll(args)
	if p.Answers == nil && !errors.Is(err, errAmbiguousBar) {
		return pending.Intent{Does: "Post a poll: QUESTION | ANSWER | ANSWER"}
	}
	if err != nil {
		return refusal("%v", err)
	}
	return pending.Intent{Does: fmt.Sprintf("Post a poll with %d answers: %s", len(p.Answers), quote(p.Question))}
}

// runPoll implements /poll.
func runPoll(p Program, line syntax.Parsed) bool {
	asked, err := parsePoll(line.Args)
	if err != nil {
		p.Say("%v%s", err, p.State().Advice("; example: /poll Lunch? | Pizza | Sushi", ""))
		return false
	}
	if !postTyped(p, newMessage(p.State().Active, asked.String())) {
		return false
	}
	warnIfMembersCannotVote(p)
	return true
}

// warnIfMembersCannotVote tells a poll's author if the room restricts reactions, which votes are. Scripts, which have no
// profiles, get no further output.
func warnIfMembersCannotVote(p Program) {
	st := p.State()
	if st.Profiles == nil || !st.IsReachable(st.Active) {
		return
	}
	p.Query(QueryOptions{Timeout: RequestTimeout, Notice: true}, func(ctx context.Context, s *client.Session) (Lines, error) {
		facts, _ := s.Facts(ctx, st.Active) // An error would read as if the poll had failed.
		warning := votingWarning(facts, st.Server.Private)
		if warning == "" {
			return nil, nil
		}
		fix := st.Advice("with /reactions everyone", "under “Who can react” in the room's settings")
		return oneLine(warning + "; an owner can let everyone vote " + fix), nil
	})
}

// votingWarning returns which users a room's settings keep from voting, or "".
func votingWarning(facts []comms.Fact, isPrivateServer bool) string {
	settings := map[string]string{}
	for _, fact := range facts {
		settings[fact.Key] = fact.Value
	}
	switch posters := settings[comms.FactGuests]; {
	case posters == comms.SpeakAll, settings[comms.FactReactions] != "":
		return ""
	case posters == comms.SpeakMembers:
		return "only owners and exempt users can vote here"
	case posters != comms.SpeakNames:
		return "new users cannot vote here"
	case !isPrivateServer:
		return "guests cannot vote here"
	}
	return ""
}

// parseVote returns the poll and the answer that /vote refers to. The answer is nil if the arguments specify none.
func parseVote(s state.State, args string) (l state.Line, answer *state.PollAnswer, refused string) {
	seq, choice := syntax.CutNumber(args)
	l, refused = s.VoteTarget(seq)
	if refused != "" || choice == "" {
		return l, nil, refused
	}
	expected, _ := s.Forecast().VoteTarget(l.Seq)
	_, answers := s.PollResult(expected)
	number, err := strconv.Atoi(choice)
	if err != nil || number < 1 || number > len(answers) {
		return l, nil, fmt.Sprintf("/vote requires the number of one answer, from 1 to %d", len(answers))
	}
	return l, &answers[number-1], ""
}

// resolveVote describes /vote, and adds the poll's number, so that a newer poll cannot get the vote.
func (r Resolver) resolveVote(line syntax.Parsed, sight pending.Sight) pending.Intent {
	seq, choice := syntax.CutNumber(line.Args)
	link := pending.LookUpMessage.Of(linktext.Permalink("", r.State.Active, seq))
	_, isLoaded := r.State.Current().MessageOf(seq)
	if _, isLookedUp := r.State.Lookups[link]; seq != 0 && !isLoaded && !isLookedUp && !r.IsOffline {
		return pending.Intent{Lookup: link}
	}
	l, answer, refused := parseVote(r.State, line.Args)
	if seq == 0 && r.State.HasLostTarget(line.Row().Target, l.Seq, sight) {
		refused = state.TargetIsGone
	}
	does := "List the voters"
	switch {
	case refused != "":
		return refusal("%s", refused)
	case answer != nil && answer.Mine:
		does = "Withdraw your vote for " + quote(answer.Text)
	case answer != nil:
		does = "Vote for " + quote(answer.Text)
	}
	asked, _ := l.Poll()
	return pending.Intent{Line: explicit(line.Command, l.Seq, choice), Seq: l.Seq, Does: does + " in " + quote(asked.Question)}
}

// runVote implements /vote, which toggles the user's vote for an answer. Without an answer, it lists all voters.
func runVote(p Program, line syntax.Parsed) bool {
	l, answer, refused := parseVote(p.State(), line.Args)
	if refused != "" {
		p.Say("%s", refused)
		return false
	}
	if answer != nil {
		return Run(p, explicit("react", l.Seq, answer.Emoji))
	}
	heading, answers := p.State().PollResult(l)
	p.Tell(textio.OneLine(heading))
	for i, a := range answers {
		answer := textio.JoinParts(fmt.Sprintf("%d. %s", i+1, a.Text), state.Plural(a.Votes, "vote"), p.State().Voters(a))
		p.Tell(p.State().ListItem(answer))
	}
	return true
}
