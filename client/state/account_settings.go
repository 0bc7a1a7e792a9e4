package state

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/comms/later"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/comms/schedule"
)

// Personal holds the account settings that all of a user's clients share. They are stored as key-value pairs (facts)
// in the user's comms.PersonalRoom.
type Personal struct {
	Known bool                  // the account settings have been loaded; guests have none
	facts map[string]comms.Fact // account settings by key
	early []comms.Fact          // changes that the server sent while the settings were being loaded

	ignored   []string         // the ignore list among facts, sorted
	rooms     []string         // see attention.Reader.Rooms
	later     []later.Entry    // the entries among facts, by their due time
	scheduled []schedule.Entry // see Scheduled
	// The parts of comms.FactIdle.
	idle     comms.Marks
	idleAsOf int64
}

// Has reports whether the account setting is present with the same value.
func (p Personal) Has(fact comms.Fact) bool { return p.facts[fact.Key] == fact }

// Value returns the value of an account setting, or "" if there is none.
func (p Personal) Value(key string) string { return p.facts[key].Value }

// Stars reports whether the user has starred a room.
func (p Personal) Stars(room string) bool { return p.Value(comms.FactStar+room) == Starred }

// SortsByName reports whether the user's room list is alphabetical.
func (p Personal) SortsByName() bool { return p.Value(comms.FactOrder) != "" }

// Ignores reports whether user is on the ignore list.
func (p Personal) Ignores(user string) bool { return p.facts[comms.FactIgnored+user].Value != "" }

// Hides reports whether l is a message by an ignored user. Changes of room settings are never hidden.
func (p Personal) Hides(l Line) bool {
	_, sets := l.Fields.Fact()
	return l.Kind == comms.KindMessage && !l.Mine && !sets && p.Ignores(l.User)
}

// Silences reports whether rec is a message, edit, deletion or reaction by an ignored user.
func (p Personal) Silences(rec comms.Record) bool {
	return p.Hides(Line{Record: rec}) || p.Ignores(rec.User) && rec.Fields.ChangesMessages()
}

// Ignored returns the ignore list, sorted. The caller must not modify it.
func (p Personal) Ignored() []string { return p.ignored }

// findIgnored returns the value for p.ignored.
func (p Personal) findIgnored() (users []string) {
	for key := range p.facts {
		if user, is := strings.CutPrefix(key, comms.FactIgnored); is {
			users = append(users, user)
		}
	}
	slices.Sort(users)
	return users
}

// findRooms returns the value for p.rooms.
func (p Personal) findRooms() []string {
	values := make(map[string]string, len(p.facts))
	for key, fact := range p.facts {
		values[key] = fact.Value
	}
	return attention.NewReader("", values, false).Rooms
}

// TimeZone returns the name of the account's time zone, or "" if none is set.
func (p Personal) TimeZone() string { return p.facts[comms.FactTimeZone].Value }

// Remembered returns only the account settings that stay in effect until the settings are next loaded from the cluster:
// the ignore list, the time zone and the preferences.
func (p Personal) Remembered() Personal {
	return State{}.WithPreferences(slices.Collect(maps.Values(p.facts))).Personal
}

// WithPreferences applies those of facts that affect the display or silence notifications. Applying them before the
// other account settings keeps the first frame from being rearranged.
func (s State) WithPreferences(facts []comms.Fact) State {
	keys := []string{comms.FactPause, comms.FactQuiet, comms.FactOrder, comms.FactIdle, comms.FactTimeZone}
	prefixes := []string{comms.FactStar, comms.FactIgnored, comms.FactNotify, comms.FactPreference}
	for _, fact := range facts {
		kind, _, _ := strings.Cut(fact.Key, ".")
		if slices.Contains(keys, fact.Key) || slices.Contains(prefixes, kind+".") {
			s = s.WithFact(fact)
		}
	}
	return s
}

// Marks returns the user's stored read positions.
func (p Personal) Marks() comms.Marks {
	stored := comms.Marks{}
	for _, fact := range p.facts {
		if marks, err := comms.ParseMarks(fact.Value); fact.TellsRead() && err == nil {
			maps.Copy(stored, marks)
		}
	}
	return stored
}

// LeavesUnread reports whether the user has marked a room as unread, and no client has displayed it since.
func (p Personal) LeavesUnread(room string) bool { return p.facts[comms.FactUnread+room].Value != "" }

// IsIn reports whether the user has joined a private room on any client.
func (p Personal) IsIn(room string) bool { return p.facts[comms.FactRoom+room].Value != "" }

// Entry returns a public room's entry in the room list.
func (p Personal) Entry(room string) roomlist.Entry {
	return roomlist.Parse(comms.Fact{Key: comms.FactJoined + room, Value: p.Value(comms.FactJoined + room)})
}

// Level returns a room's stored notification level, or "" if there is none.
func (p Personal) Level(room string) string { return p.facts[comms.FactNotify+room].Value }

// withStoredLevel applies a room's stored notification level, if it has one.
func (s State) withStoredLevel(room string) State {
	level := s.Personal.Level(room)
	if r := s.Room(room); r == nil || level == "" || level == r.Level {
		return s
	}
	return s.Update(room, func(r *Room) { r.Level = level })
}

// Facts returns the account settings, sorted by key.
func (p Personal) Facts() []comms.Fact {
	return slices.SortedFunc(maps.Values(p.facts), func(a, b comms.Fact) int { return strings.Compare(a.Key, b.Key) })
}

// cachedPersonal returns a Personal that has only the ignore list and time zone.
func cachedPersonal(users []string, zone string) Personal {
	p := Personal{facts: map[string]comms.Fact{}}
	if zone != "" {
		p.facts[comms.FactTimeZone] = comms.Fact{Key: comms.FactTimeZone, Value: zone}
	}
	for _, user := range users {
		key := comms.FactIgnored + user
		p.facts[key] = comms.Fact{Key: key, Value: "yes"}
	}
	p.ignored = p.findIgnored()
	return p
}

// WithPersonal replaces all account settings. It keeps the changes that were received during the first load, because
// they may be newer than facts.
func (s State) WithPersonal(facts []comms.Fact) State {
	early := s.Personal.early
	s.Personal = Personal{Known: true, facts: map[string]comms.Fact{}}
	for _, fact := range facts {
		s.Personal.facts[fact.Key] = fact
	}
	s.Personal.parseIdle()
	s.Personal.rooms = s.Personal.findRooms()
	s.Personal.later = s.Personal.findLater()
	s.Personal.scheduled = s.Personal.findScheduled()
	for _, fact := range early {
		s = s.WithFact(fact)
	}
	for _, r := range s.Rooms {
		s = s.withStoredLevel(r.Name)
	}
	return s.withClosedRooms(facts...).WithSeenAhead().applyIgnored()
}

// WithReceivedFact is WithFact for a change that the server has sent.
func (s State) WithReceivedFact(fact comms.Fact) State {
	if !s.Personal.Known {
		s.Personal.early = append(slices.Clip(s.Personal.early), fact)
	}
	return s.WithFact(fact)
}

// applyIgnored corrects the unread messages after the ignore list may have changed.
func (s State) applyIgnored() State {
	s.Personal.ignored = s.Personal.findIgnored()
	s = s.Recheck()
	if len(s.Personal.ignored) == 0 {
		return s
	}
	for _, r := range s.Rooms {
		s = s.Update(r.Name, func(r *Room) {
			r.RemoveItems(func(item comms.UnreadItem) bool { return s.Personal.Ignores(item.User) })
			for _, l := range r.Lines {
				r.correctMissedCount(*l, s)
			}
		})
	}
	return s
}

// WithFact changes one account setting.
func (s State) WithFact(fact comms.Fact) State {
	s.Personal.facts = maps.Clone(s.Personal.facts)
	if s.Personal.facts == nil {
		s.Personal.facts = map[string]comms.Fact{}
	}
	if s.Personal.facts[fact.Key] = fact; fact.Value == "" {
		delete(s.Personal.facts, fact.Key)
	}
	if fact.Key == comms.FactIdle {
		s.Personal.parseIdle()
	}
	if strings.HasPrefix(fact.Key, later.Prefix) {
		s.Personal.later = s.Personal.findLater()
	}
	if schedule.IsKey(fact.Key) {
		s.Personal.scheduled = s.Personal.findScheduled()
	}
	if room, is := strings.CutPrefix(fact.Key, comms.FactJoined); is {
		wasListed := slices.Contains(s.Personal.rooms, room)
		s.Personal.rooms = s.Personal.findRooms()
		if s.IsTeam(room) && wasListed != slices.Contains(s.Personal.rooms, room) {
			return s.Recheck()
		}
	}
	if room, is := strings.CutPrefix(fact.Key, comms.FactNotify); is {
		return s.withStoredLevel(room)
	}
	if strings.HasPrefix(fact.Key, comms.FactUnlisted) {
		return s.withClosedRooms(fact)
	}
	if strings.HasPrefix(fact.Key, comms.FactIgnored) {
		return s.applyIgnored()
	}
	if fact.Key == comms.FactSeen {
		return s.WithSeenAhead()
	}
	if room, _, is := fact.ThreadChoice(); is && s.Room(room) != nil {
		return s.Update(room, (*Room).Recheck)
	}
	return s
}

// parseIdle updates idle and idleAsOf. A damaged value hides no conversations.
func (p *Personal) parseIdle() {
	searchedAt, marks, _ := strings.Cut(p.Value(comms.FactIdle), " ")
	p.idleAsOf, _ = strconv.ParseInt(searchedAt, 10, 64)
	p.idle, _ = comms.ParseMarks(marks)
}
