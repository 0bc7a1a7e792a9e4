package state

import (
	"cmp"
	"slices"

	"positivity-exchange/comms"
)

// maxThreadChoices limits the explicit choices to follow or unfollow a thread that an account stores.
const maxThreadChoices = 500

// threadChoices returns the user's explicit choices by room, each room's in the order of their roots.
func (p Personal) threadChoices() map[string][]comms.ThreadChoice {
	choices := map[string][]comms.ThreadChoice{}
	for _, fact := range p.facts {
		if room, choice, ok := fact.ThreadChoice(); ok {
			choices[room] = append(choices[room], choice)
		}
	}
	for _, list := range choices {
		slices.SortFunc(list, func(a, b comms.ThreadChoice) int { return cmp.Compare(a.Root, b.Root) })
	}
	return choices
}

// threadChoice returns the user's explicit choice for a thread, which is zero if there is none.
func (p Personal) threadChoice(room string, root uint64) comms.ThreadChoice {
	_, choice, _ := p.facts[comms.ThreadChoice{Root: root}.Fact(room).Key].ThreadChoice()
	return choice
}

// Follows reports whether the user follows a thread, as far as its loaded messages show.
func (s State) Follows(room string, root uint64) bool {
	r := s.Room(room)
	if r == nil {
		return false
	}
	following := s.Reader().Following(s.Personal.threadChoice(room, root))
	if l, isLoaded := r.loaded(root); isLoaded {
		following.Add(l.Record)
	}
	s.eachReply(r, root, func(l *Line) { following.Add(l.Record) })
	return following.IsOn()
}

// mayFollow returns false if the user is known not to follow the thread of a reply that has just arrived, from an earlier
// reply or because the whole thread is loaded. That spares most members of a room a request.
func (r *Room) mayFollow(reply comms.Record, s State) bool {
	if thread, isKnown := r.knownThreadOf(reply, s); isKnown {
		return thread.isFollowed
	}
	to, _, _ := reply.Answer()
	root := r.RootOf(to).Seq
	l, _ := r.loaded(root)
	_, isIncomplete := r.MissingReplies(root)
	lacksChoices := s.Owned.Has(s.User) && !s.Personal.Known
	if isIncomplete || lacksChoices || !l.IsMessage() || to.Seq != root || s.Follows(r.Name, root) {
		return true
	}
	r.knownThreads.add(knownThread{root: root, reply: reply.Seq})
	return false
}

// FollowFacts returns the account settings that store a choice to follow a thread, or to stop following it. At the
// limit, they also remove the choice for the oldest thread of the room that has the most.
func (s State) FollowFacts(room string, root uint64, follows bool) []comms.Fact {
	if follows && s.Personal.threadChoice(room, root).Follows {
		return nil // A later choice would hide the unread replies since the first one.
	}
	facts := []comms.Fact{comms.ThreadChoice{Root: root, After: s.Room(room).Last, Follows: follows}.Fact(room)}
	choices, fullest, total := s.Personal.threadChoices(), "", 0
	for name, list := range choices {
		total += len(list)
		if len(list) > len(choices[fullest]) {
			fullest = name
		}
	}
	if total >= maxThreadChoices {
		facts = slices.Insert(facts, 0, comms.Fact{Key: choices[fullest][0].Fact(fullest).Key})
	}
	return facts
}
