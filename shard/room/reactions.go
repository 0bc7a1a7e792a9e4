package room

import (
	"fmt"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/poll"
	"positivity-exchange/shard/roomlog"
)

// decideReaction validates a reaction and fills in its record. It returns the new version of the message, or none if
// the reaction changes nothing, which makes reactions idempotent.
func (r *Room) decideReaction(person *Person, to comms.Reaction, message *roomlog.Record, now time.Time, record *roomlog.Record) (replaced []roomlog.Record, err error) {
	if err := r.facts.Allowed(person, actReact); err != nil {
		return nil, err
	}
	if to.Of != "" && !person.Operator {
		return nil, NotAllowed("you can remove only your own reactions")
	}
	if message.IsDeleted() && to.Back {
		return nil, nil
	}
	if message.IsDeleted() {
		return nil, NotAllowed(fmt.Sprintf("message %d is deleted", message.Seq))
	}
	changed, changes := message.WithReaction(to, person.User, person.Key != "", r.sequencer.upcoming())
	if !changes {
		return nil, nil
	}
	if err := checkReactions(withAnswersReserved(&changed, to.Emoji)); err != nil && !to.Back {
		return nil, err
	}
	if !r.canModerate(person) {
		if err := r.reactions.count(person, MaxReactionsAMinute, "reactions", now); err != nil {
			return nil, err
		}
	}
	words := "reacted " + to.Emoji + " to " + message.User + "'s message"
	if to.Back {
		words = "removed " + to.Emoji + " from " + message.User + "'s message"
	}
	record.Content = roomlog.SetContent(words, to.Fact())
	return []roomlog.Record{changed}, nil
}

// checkReactions returns an error if a message would have too many reactions.
func checkReactions(all []comms.Reactions) error {
	people := 0
	for _, one := range all {
		people += len(one.Users)
	}
	switch {
	case len(all) > comms.MaxEmoji:
		return &comms.Error{Code: comms.CodeTooMany, Message: fmt.Sprintf("the message has reached the limit of %d different emoji; react with an emoji that it already has", comms.MaxEmoji)}
	case people > comms.MaxReactions:
		return &comms.Error{Code: comms.CodeTooMany, Message: fmt.Sprintf("the message has reached the limit of %d reactions", comms.MaxReactions)}
	}
	return nil
}

// withAnswersReserved returns the reactions that count towards a message's limits when an emoji is added. Unless that
// emoji is a vote, they include a poll's answers without votes, which other emoji could otherwise crowd out.
func withAnswersReserved(message *roomlog.Record, added string) []comms.Reactions {
	all := message.Reactions()
	p, _ := poll.Parse(message.Body())
	if p.AnswerFor(added) != "" {
		return all
	}
	for i := range p.Answers {
		if !slices.ContainsFunc(all, func(one comms.Reactions) bool { return one.Emoji == poll.Emoji(i) }) {
			all = append(all, comms.Reactions{Emoji: poll.Emoji(i)})
		}
	}
	return all
}

// movesVotes reports whether an edit could make a reaction count for another answer. Even an answer without votes must
// stay, because one may be on its way. A new answer must not inherit earlier reactions.
func movesVotes(message, edited *roomlog.Record) bool {
	before, _ := poll.Parse(message.Body())
	after, _ := poll.Parse(edited.Body())
	kept := after.Answers[:min(len(before.Answers), len(after.Answers))]
	becomesVote := func(one comms.Reactions) bool { return before.AnswerFor(one.Emoji) != after.AnswerFor(one.Emoji) }
	return !slices.Equal(before.Answers, kept) || slices.ContainsFunc(message.Reactions(), becomesVote)
}
