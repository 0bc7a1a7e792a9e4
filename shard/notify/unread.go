package notify

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/shard/searchindex"
)

// membershipKind tells which of a room's messages can notify a user. A username may be a common word, so a room that the
// user has never been in notifies of nothing.
type membershipKind int

const (
	member       membershipKind = iota + 1 // the room is in the user's list, or a client without a list has read it
	formerMember                           // only the user's name notifies
)

// account is what a user's personal room tells about the user's rooms.
type account struct {
	facts map[string]string
	rooms map[string]membershipKind
	marks comms.Marks // what has been displayed, or precedes the user's join
}

func parseAccount(facts map[string]string) account {
	a := account{facts: facts, rooms: map[string]membershipKind{}, marks: comms.Marks{}}
	for key, value := range facts {
		fact := comms.Fact{Key: key, Value: value}
		if entry := roomlist.Parse(fact); entry.IsListed {
			a.rooms[entry.Room] = member
			a.marks[entry.Room] = a.marks[entry.Room].With(comms.Mark{Read: entry.After})
		} else if fact.TellsRead() || key == comms.FactSeen {
			marks, _ := comms.ParseMarks(value) // The shard has checked the value.
			for name, mark := range marks {
				a.marks[name] = a.marks[name].With(mark)
			}
		}
	}
	for name := range a.marks {
		switch {
		case comms.IsPersonal(name):
			delete(a.rooms, name)
		case a.rooms[name] == member, comms.RoomPeople(name) != nil: // Closing a conversation only hides it.
			a.rooms[name] = member
		case comms.IsPrivate(name) || roomlist.Public(facts, name).IsLeft:
			a.rooms[name] = formerMember
		default:
			a.rooms[name] = member
		}
	}
	return a
}

// unread returns the records of a room that have not been displayed, including those to come.
func (a account) unread(room string) comms.Spans {
	return comms.Spans{{1, comms.MaxSeq}}.Without(a.marks[room].Seen()...)
}

// maxSettings limits comms.FindUnread.Settings, in bytes. Even with every byte escaped, the command fits a frame.
const maxSettings = 16 << 10

// settingsFor returns the settings that Find needs for a room, or nil if they are too large.
func (a account) settingsFor(room string) map[string]string {
	settings, size := map[string]string{}, 0
	if mark, has := a.marks[room]; has {
		settings[comms.FactRead] = comms.Marks{room: mark}.String()
		size = len(settings[comms.FactRead])
	}
	keys := []string{
		attention.FactKeywords, comms.FactThreadsSince, comms.FactNotify + room, comms.FactRoom + room, comms.FactInvited + room,
	}
	prefixes := []string{comms.FactJoined, comms.FactIgnored, comms.FactFollow + room + "."} // Any joined room may be a team.
	for key, value := range a.facts {
		begins := func(prefix string) bool { return strings.HasPrefix(key, prefix) }
		if slices.Contains(keys, key) || slices.ContainsFunc(prefixes, begins) {
			settings[key] = value
			size += len(key) + len(value)
		}
	}
	if size > maxSettings {
		return nil
	}
	return settings
}

// Room is a room in which Find searches.
type Room struct {
	searchindex.Room
	IsDirect        bool // it is a direct conversation or a group
	IsPrivateServer bool
}

// Find answers a request, which must have its Settings, on the shard of its room. The caller checks that the user may read
// the room. Find may return searchindex.ErrIndexing.
func Find(ctx context.Context, room Room, c comms.FindUnread) (comms.RoomUnread, error) {
	personal := c.Settings
	a := parseAccount(personal)
	q := searchindex.UnreadQuery{
		Reader: attention.NewReader(c.User, personal, room.IsPrivateServer), Level: attention.Level(personal, c.Room),
		IsDirect: room.IsDirect, OnlyMessages: true, MaxItems: maxNotices, Deadline: time.Now().Add(comms.SearchTime),
	}
	q.ThreadsSince, _ = strconv.ParseInt(personal[comms.FactThreadsSince], 10, 64)
	for key, value := range personal {
		if strings.HasPrefix(key, comms.FactFollow+c.Room+".") {
			_, choice, _ := comms.Fact{Key: key, Value: value}.ThreadChoice()
			q.Threads = append(q.Threads, choice)
		}
	}
	isMember := a.rooms[c.Room] == member
	if !isMember {
		q.Reader.Words, q.Reader.Rooms, q.Level = nil, nil, ""
	}
	if c.After > room.Last { // Storage has lost records, and their numbers are used again.
		c.After = 0
	}
	unread := a.unread(c.Room).Within(comms.Span{c.After + 1, comms.MaxSeq})
	first, err := room.FirstSince(ctx, unread.First(), c.Since, q.Deadline)
	if err != nil {
		return comms.RoomUnread{}, err
	}
	q.Ranges = unread.Within(comms.Span{first, comms.MaxSeq})
	found, err := room.Unread(ctx, q)
	found.News = nil
	found.Items = slices.DeleteFunc(found.Items, func(item comms.UnreadItem) bool {
		return item.Time < c.Since || !isMember && item.Reason != comms.ReasonMention
	})
	return found, err
}
