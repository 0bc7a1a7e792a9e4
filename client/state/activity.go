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
	return attention.Reader{
		User: s.User, Words: s.Highlight, Rooms: s.Personal.rooms, Ignored: s.Personal.Ignored(), IsPrivateServer: s.Server.Private,
	}
}

// Addresses reports whether a record that has just arrived in r addresses the user, apart from through its thread.
func (s State) Addresses(r *Room, rec comms.Record) bool { return s.liveReason(r, rec) != "" }

// Notifies is like Addresses, but applies the room's notification level.
func (s State) Notifies(r *Room, rec comms.Record) bool {
	reason := cmp.Or(s.liveReason(r, rec), s.Reader().ReasonAt(r.Level, rec, r.IsDirect()))
	return attention.Notifies(reason, r.Level)
}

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
	if to, _, isReply := rec.Answer(); isReply {
		item.Thread = r.RootOf(to).Seq
	}
	if rec.Fields.InThread() {
		item.Root = item.Thread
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
	return comms.Record{
		Kind: comms.KindMessage, Seq: item.Message, User: item.User, Own: item.Own, Time: item.Time, Content: item.Text,
		Fields: comms.Fields("").WithLiteral(item.Literal),
	}
}

// Activity yields the room's unread items, oldest first, and each message once. A muted room omits those that address
// all of its members.
func (r *Room) Activity(yield func(comms.UnreadItem) bool) {
	isMuted := func(item comms.UnreadItem) bool { return !attention.Counts(item.Reason, r.Level) }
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

// UnreadThreads counts the threads that have unread replies in Activity. A conversation displays every reply, and has none.
func (s State) UnreadThreads() (n int) {
	for _, r := range s.Rooms {
		var roots []uint64
		for item := range r.Activity {
			root := cmp.Or(item.Thread, item.Root)
			if root != 0 && !slices.Contains(roots, root) && !r.IsDirect() {
				roots = append(roots, root)
			}
		}
		n += len(roots)
	}
	return n
}

// NextUnread returns where the user should read on: a reminder, or else the oldest item in the Activity of the active
// room, or else in that of the first room that has any, or else the first unmuted room with unread messages. The sequence
// number is 0 if the room should simply be opened, and the room is "" if nothing is unread.
func (s State) NextUnread() (room string, seq uint64) {
	if back := s.Reminders(); back != nil {
		return back[0].Room, back[0].Seq
	}
	rooms := s.InListOrder()
	for _, r := range slices.Concat([]*Room{s.Current()}, rooms) {
		for item := range r.Activity {
			if item.Reason == comms.ReasonDirect && item.Seq > r.Read() && r.Name != s.Active {
				return r.Name, 0
			}
			return r.Name, item.Message
		}
	}
	for _, r := range rooms {
		if r.Unread() > 0 && r.Level != NotifyNone {
			return r.Name, 0
		}
	}
	return "", 0
}

// Totals returns the number of unread messages in unmuted rooms, the number of unread items in Activity, and the number of
// unmuted rooms with unread messages.
func (s State) Totals() (unread, mentions, rooms int) {
	mentions = len(s.Reminders())
	for _, r := range s.Rooms {
		mentions += r.ForUser()
		if n := r.Unread(); n > 0 && r.Level != NotifyNone {
			unread, rooms = unread+n, rooms+1
		}
	}
	return unread, mentions, rooms
}
