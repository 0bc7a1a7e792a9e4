package room

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
	"positivity-exchange/comms/later"
	"positivity-exchange/comms/roles"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/comms/setting"
	"positivity-exchange/shard/roomlog"
)

// Facts holds a room's settings, as derived from its records. Each setting is a key-value pair.
type Facts struct {
	Room  string
	Topic string            // newest topic, or the description with which the room was created
	Set   map[string]string // current value of each setting, by key; comms.Fact lists the keys

	nextExpiry  int64          // when the next sanction expires, in Unix milliseconds; 0 if none does
	clientState roomlog.Record // in a personal room, the record of the saved client state, without its text; zero if there is none
}

// maxFacts limits the number of a room's settings of each kind, such as roles. The limit is per kind so that a user
// with very many private rooms (see comms.FactRoom) can still ignore other users.
const maxFacts = 1000

// StoredFacts returns a room's settings from its stored info.
func StoredFacts(room string, info roomlog.RoomInfo) Facts {
	f := Facts{Room: room, Topic: info.Description, Set: info.Facts}
	f.nextExpiry = f.firstExpiry()
	return f
}

// add applies a stored record, and reports whether the room's entry in room lists has changed.
func (f *Facts) add(r *roomlog.Record) (listed bool) {
	if r.Kind == roomlog.KindTopic {
		f.Topic = r.Content
		return true
	}
	for _, fact := range r.RoomFacts() {
		f.Set = roomlog.WithFact(f.Set, fact)
		f.nextExpiry = f.firstExpiry()
		f.trackClientState(fact, r)
		s, _ := setting.Find(fact.Key)
		listed = s.IsListed
	}
	return listed
}

// Closed reports whether the room is closed.
func (f *Facts) Closed() bool { return f.Set[comms.FactClosed] != "" }

// Archived reports whether the room is archived.
func (f *Facts) Archived() bool { return f.Set[comms.FactArchived] != "" }

// Entry returns the room as room lists describe it.
func (f *Facts) Entry() comms.Room {
	return comms.Room{
		Name: f.Room, Description: f.Topic, Title: f.Set[comms.FactTitle], Archived: f.Archived(), Team: f.Set[comms.FactTeam] != "",
	}
}

// Label returns a room's name for an error message. Users never see the full names of private rooms.
func Label(room string) string {
	if comms.RoomPeople(room) != nil || group.HasName(room) {
		return "this conversation"
	}
	return "#" + comms.RoomTitle(room, "")
}

// label is like Label, but prefers the room's title.
func (f *Facts) label() string {
	if title := f.Set[comms.FactTitle]; title != "" {
		return "#" + title
	}
	return Label(f.Room)
}

// Retention returns the room's retention period, or 0 if it keeps messages forever.
func (f *Facts) Retention(limits Limits) time.Duration {
	switch {
	case f.HasOwnRetention():
		return comms.Keeps(f.Set[comms.FactKeeps])
	case comms.IsPersonal(f.Room): // Personal rooms and the accounts hold state, which must not expire.
		return 0
	case comms.IsPrivate(f.Room):
		return limits.PrivateRetention
	}
	return limits.Retention
}

// HasOwnRetention reports whether the room overrides the default retention period.
func (f *Facts) HasOwnRetention() bool {
	_, isSet := f.Set[comms.FactKeeps]
	return isSet
}

// IsShorterRetention reports whether a retention period deletes more than another. 0 means forever.
func IsShorterRetention(period, than time.Duration) bool {
	return period > 0 && (than == 0 || period < than)
}

// role returns a username's effective role in the room, or "" for none. A ban overrides a mute, and both override a
// granted role.
func (f *Facts) role(user string) string { return f.Set[comms.FactRole+user] }

// roleOf returns a person's effective role in the room, or "" for none. A guest is never an owner, because anyone can
// use a guest's name. Nor is an external user, who could otherwise add others.
func (f *Facts) roleOf(person *Person) string {
	role := f.role(person.User)
	if role == comms.RoleOwner && person.Key == "" {
		return ""
	}
	if role == comms.RoleOwner && person.IsExternal() {
		return comms.RoleMember
	}
	return role
}

// owners returns the names of the room's owners who are neither banned nor muted, sorted.
func (f *Facts) owners() []string { return roles.Settings(f.Set).Users(comms.RoleOwner) }

// GroupMembers returns the sorted members of a group, or nil if the room is not a group.
func (f *Facts) GroupMembers() []string { return group.Members(f.Room, f.Set) }

// IsDirect reports whether the room is a direct conversation or a group.
func (f *Facts) IsDirect() bool { return group.IsDirect(f.Room, f.Set) }

// someOwners returns up to three owners, for error messages that suggest whom to ask.
func (f *Facts) someOwners() []string {
	owners := f.owners()
	return owners[:min(3, len(owners))]
}

// checkSpace returns an error if a change would exceed roomlist.MaxRooms, or the limit on settings of its kind.
// comms.FactGuests and comms.FactClosed can always be set, so that moderators can act when no more bans fit.
func (f *Facts) checkSpace(fact comms.Fact) error {
	if len(f.Set) < maxFacts {
		return nil
	}
	limit := maxFacts
	if isRoomEntry(fact.Key) {
		limit += roomlist.MaxRooms // for rooms that the user has left, or is only invited to
	}
	kind, _, hasKind := strings.Cut(fact.Key, ".")
	isNew := hasKind && fact.Value != "" && f.Set[fact.Key] == ""
	addsRoom := roomlist.IsMembership(fact.Key, fact.Value) && !roomlist.IsMembership(fact.Key, f.Set[fact.Key])
	switch {
	case addsRoom && f.countRooms() >= roomlist.MaxRooms:
		return roomlist.ErrFull
	case !isNew || f.countKind(kind+".") < limit:
		return nil
	case kind+"." == later.Prefix:
		return &comms.Error{Code: comms.CodeTooMany, Message: fmt.Sprintf("Later holds at most %d messages; mark some as done", limit)}
	case comms.IsPersonal(f.Room):
		return &comms.Error{Code: comms.CodeTooMany, Message: fmt.Sprintf("an account can have at most %d settings of this kind; remove some first", limit)}
	}
	return &comms.Error{Code: comms.CodeTooMany, Message: fmt.Sprintf("a room can have at most %d roles and bans; remove some first", limit)}
}

// isRoomEntry reports whether a key is one that a client stores in the personal room for each room that it follows.
func isRoomEntry(key string) bool {
	return strings.HasPrefix(key, comms.FactJoined) || strings.HasPrefix(key, comms.FactRoom) || strings.HasPrefix(key, comms.FactInbox)
}

// countRooms returns the number of rooms that the user of a personal room is in.
func (f *Facts) countRooms() (n int) {
	for key, value := range f.Set {
		if roomlist.IsMembership(key, value) {
			n++
		}
	}
	return n
}

// countKind returns the number of settings with a key prefix.
func (f *Facts) countKind(prefix string) (n int) {
	for key := range f.Set {
		if strings.HasPrefix(key, prefix) {
			n++
		}
	}
	return n
}

// SortedList returns the room's settings sorted by key. It includes the default retention period if the room has not set
// its own.
func (f *Facts) SortedList(limits Limits) []comms.Fact {
	set := f.Set
	if keeps := f.Retention(limits); keeps > 0 {
		set = maps.Clone(set)
		set = roomlog.WithFact(set, comms.Fact{Key: comms.FactKeeps, Value: strconv.FormatInt(keeps.Milliseconds(), 10)})
	}
	all := make([]comms.Fact, 0, len(set))
	for _, key := range slices.Sorted(maps.Keys(set)) {
		if key != roomlog.FactTopicAuthor {
			all = append(all, comms.Fact{Key: key, Value: set[key]})
		}
	}
	return all
}

// suggestOwners returns a suffix for an error message, such as "; ada, bob could delete it". It names some of the
// room's owners, or suggests an operator if there are none. do is the action.
func (f *Facts) suggestOwners(do string) string {
	owners := f.someOwners()
	if len(owners) == 0 {
		return "; an operator could " + do
	}
	return "; " + strings.Join(owners, ", ") + " could " + do
}

// DecideFact checks whether a user may change a setting, and fills in the content of its record. It returns false if the
// room already has that value. If the setting is a role, targetRegistered tells whether the user who gets it has an
// account.
func (r *Room) DecideFact(person *Person, fact comms.Fact, targetRegistered bool, now time.Time, record *roomlog.Record) (changes bool, err error) {
	if err := r.facts.Allowed(person, ActSet); err != nil {
		return false, err
	}
	if err := cmp.Or(r.facts.rejectSelfUnmute(person, fact), r.facts.rejectScheduledReminder(fact)); err != nil {
		return false, err
	}
	content := r.settingRecordContent(person, fact, now)
	if content == "" {
		return false, nil
	}
	if fact.PinnedMessage() != 0 {
		err = r.allowedToPin(person, fact)
	} else {
		err = r.facts.allowedToSet(person, fact, targetRegistered)
	}
	if err != nil {
		return false, err
	}
	// A client stores the entries of all its rooms at once. checkSpace limits their number, and a removal is counted.
	isNewEntry := isRoomEntry(fact.Key) && r.facts.Set[fact.Key] == ""
	if !isNewEntry && !r.allowSettingChange(person, now) {
		return false, errTooManyFacts
	}
	record.Content = content
	return true, nil
}

// Outcome is the result of SetForOwner.
type Outcome struct {
	IsStored bool // false after an error, or if nothing has changed
	Err      error
}

// SetForOwner queues a change of a setting of a personal room, in its owner's name: clients announce anyone else's record
// there as an invitation. The channel must have room for the outcome.
func (r *Room) SetForOwner(owner string, fact comms.Fact, outcome chan<- Outcome) {
	r.queueForOwner(r.recordBy(owner, nil, func() string {
		return r.settingRecordContent(&Person{User: owner}, fact, time.Time{})
	}), outcome)
}

// CopyMessage is like SetForOwner, but queues a copy of a stored message if isCurrent still holds when it is numbered.
// The copy has the same author and ID, and therefore the same file.
func (r *Room) CopyMessage(m roomlog.Record, isCurrent func() bool, outcome chan<- Outcome) {
	r.queueForOwner(queued{
		from:    &Person{User: m.User, Key: "copy"}, // Any key marks the record as written by the account.
		message: r.trackPending(roomlog.Record{Kind: m.Kind, User: m.User, ID: m.ID, Content: m.Content}),
		change:  &Change{Decide: func(*roomlog.Record) (bool, error) { return isCurrent(), nil }},
	}, outcome)
}

// queueForOwner queues a change that is dropped if the room is closed, and reports its outcome.
func (r *Room) queueForOwner(q queued, outcome chan<- Outcome) {
	decide, changes := q.change.Decide, false
	q.change.Decide = func(record *roomlog.Record) (_ bool, err error) {
		if !r.facts.Closed() {
			changes, err = decide(record)
		}
		return changes, err
	}
	q.change.Answer = func(err error) { outcome <- Outcome{err == nil && changes, err} }
	r.queue = append(r.queue, q)
}

// settingRecordContent returns the content of the record that changes a setting, or "" if nothing would change.
func (r *Room) settingRecordContent(person *Person, fact comms.Fact, now time.Time) (content string) {
	if user, isRole := roles.UserOf(fact.Key); isRole {
		return r.facts.roleRecordContent(person, user, fact.Value, now)
	}
	if user, isEnd := strings.CutPrefix(fact.Key, comms.FactUntil); isEnd {
		return r.facts.timeLimitRecordContent(user, fact.Value, now)
	}
	if stored := r.facts.Set[fact.Key]; stored == fact.Value || later.IsOutdated(fact.Key, stored, fact.Value) {
		return ""
	}
	if fact.Key == comms.FactVisit {
		fact = r.newClientState(person, fact.Value)
	}
	return roomlog.SetContent(describeFact(person.User, fact), fact)
}
