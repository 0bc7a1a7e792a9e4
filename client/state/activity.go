package state

import (
	"cmp"
	"slices"

	"positivity-exchange/client/state/unread"
	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
)

// Activity consists of the messages that address the user and have not been displayed. The room's shard lists them (see
// package unread), and the records that arrive later keep the list current.

// maxForYou limits Reading.ForYou.
const maxForYou = 10

// Reader returns the user as the attention rule needs it.
func (s State) Reader() attention.Reader {
	return attention.Reader{User: s.User, Words: s.Highlight, Ignored: s.Personal.Ignored(), IsPrivateServer: s.Server.Private}
}

// Addresses reports whether a record that has just arrived in r addresses the user, apart from through its thread.
func (s State) Addresses(r *Room, rec comms.Record) bool { return s.liveReason(r, rec) != "" }

// liveReason is attention.Reader.Reason for a record that has just arrived.
func (s State) liveReason(r *Room, rec comms.Record) string {
	reader := s.Reader()
	reason := reader.Reason(rec, r.IsDirect())
	if reason == "" && s.NotifiedByHere(r, rec) && reader.Heeds(rec) {
		return unread.ReasonHere
	}
	return reason
}

// trackLoaded adds a record from a page of history to the room's lists if it addresses the user.
func (r *Room) trackLoaded(rec comms.Record, s State) {
	reason := s.Reader().Reason(rec, r.IsDirect())
	if reason == "" || (reason != comms.ReasonMention && r.IsAttached(Line{Record: rec})) {
		return
	}
	first := r.firstPart(rec)
	r.track(rec, reason, r.Unseen().Overlaps(first, first), s)
}

// track adds a record that addresses the user to ForYou, and to Items if it has not been displayed.
func (r *Room) track(rec comms.Record, reason string, isUnseen bool, s State) {
	item := attention.Item(rec, reason)
	item.Message = r.firstPart(rec)
	if rec.Fields.InThread() {
		to, _, _ := rec.Answer()
		item.Root = r.RootOf(to).Seq
	}
	if isUnseen {
		r.AddItem(item)
	}
	rec.Seq = item.Message
	r.addForYou(rec, s)
}

func (r *Reading) addForYou(rec comms.Record, s State) {
	at, isKnown := slices.BinarySearchFunc(r.ForYou, rec.Seq, func(l Line, seq uint64) int { return cmp.Compare(l.Seq, seq) })
	if !isKnown {
		r.ForYou = slices.Insert(slices.Clone(r.ForYou), at, recordLine(rec, false, s.Now))
		r.ForYou = r.ForYou[max(0, len(r.ForYou)-maxForYou):]
	}
}

// ItemRecord returns as much of an item's message as the item contains.
func ItemRecord(item comms.UnreadItem) comms.Record {
	return comms.Record{Kind: comms.KindMessage, Seq: item.Message, User: item.User, Own: item.Own, Time: item.Time, Content: item.Text}
}

// Activity yields the room's unread items, oldest first, and each message once. A muted room omits those that address
// all of its members.
func (r *Room) Activity(yield func(comms.UnreadItem) bool) {
	isMuted := func(item comms.UnreadItem) bool {
		return r.Level == NotifyNone && (item.Reason == comms.ReasonDirect || item.Reason == comms.ReasonEveryone)
	}
	for i, item := range r.Items() {
		isListed := func(earlier comms.UnreadItem) bool { return earlier.Message == item.Message && !isMuted(earlier) }
		isRepeated := item.Seq != item.Message && slices.ContainsFunc(r.Items()[:i], isListed)
		if isRepeated || isMuted(item) {
			continue
		}
		if !yield(item) {
			return
		}
	}
}

// Mentions counts the room's Activity, except ordinary direct messages.
func (r *Room) Mentions() (n int) {
	for item := range r.Activity {
		if item.Reason != comms.ReasonDirect {
			n++
		}
	}
	return n
}

// ForUser counts the room's Activity. It includes the direct messages that the shard has yet to list.
func (r *Room) ForUser() (n int) {
	for range r.Activity {
		n++
	}
	if r.IsDirect() && r.Level != NotifyNone {
		return max(n, r.Unread())
	}
	return n
}

// Item returns the unread item for a message in any room.
func (l RoomList) Item(room string, seq uint64) (item comms.UnreadItem, ok bool) {
	if r := l.Room(room); r != nil {
		for item := range r.Activity {
			if item.Message == seq {
				return item, true
			}
		}
	}
	return item, false
}

// NewReplies returns the replies in a thread that address the user and have not been displayed, in ascending order.
func (r *Room) NewReplies(root uint64) (seqs []uint64) {
	for item := range r.Activity {
		if item.Root == root && root != 0 {
			seqs = append(seqs, item.Message)
		}
	}
	slices.Sort(seqs)
	return seqs
}

// NextUnread returns where the user should read on: the oldest item in the Activity of the active room, or else in that
// of the first room that has any, or else the first unmuted room with unread messages. The sequence number is 0 if the
// room should simply be opened, and the room is "" if nothing is unread.
func (l RoomList) NextUnread() (room string, seq uint64) {
	for _, r := range slices.Concat([]*Room{l.Current()}, l.Rooms) {
		for item := range r.Activity {
			if item.Reason == comms.ReasonDirect && item.Seq > r.Read() && r.Name != l.Active {
				return r.Name, 0
			}
			return r.Name, item.Message
		}
	}
	for _, r := range l.Rooms {
		if r.Unread() > 0 && r.Level != NotifyNone {
			return r.Name, 0
		}
	}
	return "", 0
}

// Totals returns the number of unread messages in unmuted rooms, the sum of ForUser over all rooms, and the number of
// unmuted rooms with unread messages.
func (l RoomList) Totals() (unread, mentions, rooms int) {
	for _, r := range l.Rooms {
		mentions += r.ForUser()
		if n := r.Unread(); n > 0 && r.Level != NotifyNone {
			unread, rooms = unread+n, rooms+1
		}
	}
	return unread, mentions, rooms
}

// unreadFirst is added to the sort key of the unread items in a search, which puts them before all other matches.
const unreadFirst = 1 << 60

// AddActivity adds the unread items that a search with Query.ForUser lacks to the top of its results.
func (s State) AddActivity(search *Search) {
	type message struct {
		room string
		seq  uint64
	}
	isListed := map[message]bool{}
	for _, m := range search.Found {
		isListed[message{m.Room, m.Seq}] = true
	}
	matches := search.Query.Matcher()
	for _, r := range s.Rooms {
		if len(r.Items()) == 0 || !slices.Contains(search.Rooms, r.Name) {
			continue
		}
		for item := range r.Activity {
			m := Match{Room: r.Name, Record: ItemRecord(item), at: unreadFirst + item.Time}
			if !isListed[message{m.Room, m.Seq}] && matches(m.Record) {
				search.Found = slices.Insert(search.Found, search.countSince(m.at+1), m)
			}
		}
	}
}
