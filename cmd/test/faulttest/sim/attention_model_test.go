package sim

import (
	"maps"
	"slices"

	"positivity-exchange/comms"
)

// The model derives what is unread from what the users did and what their screens displayed. It must not use
// comms/attention or client/state, and does not parse the text of messages.

// post is a message as its author meant it.
type post struct {
	seq        uint64
	author     string
	target     *post // the message that it replies to, or nil
	inThread   bool
	isLong     bool // it is stored in two parts, and the second has the mentions
	isDeleted  bool
	hasKeyword bool
	hasTeam    bool               // it mentions the members of #tea
	version    int                // number of edits
	mentions   map[string]mention // by user
}

// mention records when a name was added to a message.
type mention struct {
	version int
	seq     uint64 // of the message, or of the edit
}

func (p *post) root() *post {
	if p.target == nil {
		return p
	}
	return p.target.root()
}

// choice is a user's choice to follow a thread, or to stop following it, when after was the room's newest record.
type choice struct {
	after   uint64
	follows bool
}

// member is what a user has done in a room.
type member struct {
	dismissed uint64             // records up to this one are from before the user joined, or were marked as read
	joined    uint64             // the room's newest record when the user joined
	isMarked  bool               // the user has marked the room as unread, so displaying it counts for nothing
	position  uint64             // the newest record that was displayed in the room itself
	displayed map[uint64]int     // the newest version of each message that was displayed
	settled   map[uint64]int     // the same, while the device was waiting for no answer from the shard
	choices   map[*post][]choice // by root, oldest first
}

func (m *member) display(seq uint64, version int, isSettled bool) {
	m.displayed[seq] = max(m.displayed[seq], version)
	if isSettled {
		m.settled[seq] = max(m.settled[seq], version)
	}
}

// modelRoom is the model of one room.
type modelRoom struct {
	name    string
	head    uint64
	posts   []*post            // in ascending order
	members map[string]*member // by user
	away    map[string]*member // the users who have left
}

func newModelRoom(name string) *modelRoom {
	return &modelRoom{name: name, members: map[string]*member{}, away: map[string]*member{}}
}

func (r *modelRoom) isDirect() bool { return len(comms.RoomPeople(r.name)) == 2 }

func (r *modelRoom) isMarkedBy(user string) bool {
	return r.members[user] != nil && r.members[user].isMarked
}

func (r *modelRoom) users() []string { return slices.Sorted(maps.Keys(r.members)) }

// join adds a user, for whom the existing messages count as read.
func (r *modelRoom) join(user string) {
	m := r.away[user]
	if m == nil {
		m = &member{displayed: map[uint64]int{}, settled: map[uint64]int{}, choices: map[*post][]choice{}}
	}
	m.dismissed, m.joined, m.isMarked, r.members[user] = r.head, r.head, false, m
}

func (r *modelRoom) leave(user string) {
	r.away[user] = r.members[user]
	delete(r.members, user)
}

// markUnread makes a user's records from seq on unread, including the edits.
func (r *modelRoom) markUnread(user string, seq uint64) {
	m := r.members[user]
	m.dismissed, m.position, m.isMarked = min(m.dismissed, seq-1), seq-1, true
	for _, p := range r.posts {
		_, isDisplayed := m.displayed[p.seq]
		switch named := p.mentions[user]; {
		case p.seq >= seq:
			delete(m.displayed, p.seq)
			delete(m.settled, p.seq)
		case named.seq >= seq && isDisplayed:
			m.displayed[p.seq] = min(m.displayed[p.seq], named.version-1)
		}
	}
}

// post returns the message with a sequence number, or nil.
func (r *modelRoom) post(seq uint64) *post {
	if i := slices.IndexFunc(r.posts, func(p *post) bool { return p.seq == seq }); i >= 0 {
		return r.posts[i]
	}
	return nil
}

// setMentions records whom the current version of a message mentions. The record seq has stored that version.
func (p *post) setMentions(users []string, seq uint64) {
	before := p.mentions
	p.mentions = map[string]mention{}
	for _, user := range users {
		m, isKept := before[user]
		if !isKept {
			m = mention{p.version, seq}
		}
		p.mentions[user] = m
	}
}

// badges is what a user's clients must show for a room.
type badges struct {
	unread   int
	activity []uint64
	// optional holds what Activity may also list:
	//   - A reply that addresses the user only in hindsight, because an edit has since added a mention above it, or the
	//     user follows its thread again. It is listed unless the read position has passed it.
	//   - A mention added by an edit, if it left the screen before the shard had reported the edit.
	optional []uint64
}

func (r *modelRoom) badges(user string) (b badges) {
	m := r.members[user]
	for _, p := range r.posts {
		if p.isDeleted || p.author == user {
			continue
		}
		version, isDisplayed := m.displayed[p.seq]
		isUnseen := !isDisplayed && p.seq > m.dismissed
		if isUnseen && !p.inThread && p.seq > m.position {
			b.unread++
		}
		named, isNamed := p.mentions[user]
		isNamed = isNamed && named.seq > m.dismissed
		isNewlyNamed := isNamed && (!isDisplayed || named.version > version)
		// The thread's input replies to the root, whatever the reply is about.
		isReply := p.target != nil && p.target.author == user && (!p.inThread || p.target.target != nil)
		choices := m.choices[p.root()]
		isFollowed := r.follows(user, p, choices, p.seq)
		isFollowedInHindsight := r.follows(user, p, choices[max(1, len(choices))-1:], r.head)
		switch {
		case isNewlyNamed, isUnseen && (r.isDirect() || isReply || isFollowed):
			b.activity = append(b.activity, p.seq)
		case isNamed && named.version > m.settled[p.seq], !isFollowed && isFollowedInHindsight:
			b.optional = append(b.optional, p.seq)
		}
	}
	return b
}

// follows reports whether a reply addresses a user as a follower. It ignores the mentions added after the record asOf.
func (r *modelRoom) follows(user string, reply *post, choices []choice, asOf uint64) bool {
	var last choice
	for _, c := range choices {
		if c.after < reply.seq {
			last = c
		} else if !c.follows {
			return false // Unfollowing dismisses the earlier replies.
		}
	}
	return last.follows || slices.ContainsFunc(r.posts, func(p *post) bool {
		named, isNamed := p.mentions[user]
		isInvolved := p.author == user || isNamed && named.seq <= asOf && !p.isLong // Only a first part counts.
		isGone := p.isDeleted && p.target != nil                                    // The author of a deleted root has still started the thread.
		return isInvolved && !isGone && p.root() == reply.root() && p.seq > last.after && p.seq < reply.seq
	})
}
