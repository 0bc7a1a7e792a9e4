package room

import (
	"slices"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
	"positivity-exchange/shard/roomlog"
)

// Action is an action in a room that requires a permission check.
type Action int

const (
	ActJoin    Action = iota // join the room
	ActHistory               // read the room's history
	ActCreate                // create the room
	actMessage               // send a message
	actTopic                 // set the topic
	ActSet                   // change a setting; allowedToSet makes further checks
	actReact                 // react to a message
	ActInvite                // store an invitation in another user's personal room

	// The remaining actions are only used when the shard looks up a room. They are denied only to non-members of a
	// private room.
	ActLeave // leave the room
	ActSend  // queue a record, whose permission BeginBatch checks later
)

// Allowed checks whether a person may perform an action in a room with these settings. A room that does not exist yet
// has no settings. A denial is usually a *comms.Error with CodeNotAllowed, whose message suggests whom to ask. It has
// no Retry, because the same command would fail again.
//
// Allowed runs for every command, and again for every record in a batch, so it must be fast.
func (f *Facts) Allowed(person *Person, action Action) error {
	room := f.Room
	if comms.IsPrivate(room) && person.IsStranger(room, f, action) {
		return comms.NoRoom(room)
	}
	if !comms.IsPrivate(room) && person.IsExternal() {
		return roles.CheckExternalRoom(room)
	}
	botOwner, confined := person.BotOwner()
	// A confined bot needs the settings of its personal room, but that room's history names its former private rooms.
	needsOwnSettings := action != ActHistory && confined && room == comms.PersonalRoom(person.User)
	if confined && comms.IsPrivate(room) && !needsOwnSettings {
		return comms.NoRoom(room)
	}
	if err := f.checkRegistration(person, action); err != nil {
		return err
	}
	if person.Standing != nil && action != ActInvite && action != ActLeave && f.hasStaleClientState(person.Standing) {
		return errStaleClientState
	}
	// Creating a private room skips the checks below, whose errors would reveal an existing room's owners to
	// non-members.
	if len(f.Set) == 0 || action == ActLeave || action == ActSend || action == ActCreate && comms.IsPrivate(room) {
		return nil
	}
	role := f.roleOf(person)
	switch {
	case f.Closed():
		why := Label(room) + " was deleted, and its name cannot be used again"
		return &comms.Error{Code: comms.CodeNotAllowed, Message: why, Reason: comms.ReasonClosed}
	case person.Operator, person.Router: // A router's relayed clients are checked individually.
		return nil
	case role == comms.RoleBanned:
		why := "you are banned from #" + room + f.suggestOwners("lift the ban")
		return &comms.Error{Code: comms.CodeNotAllowed, Message: why, Reason: comms.ReasonBanned}
	case botOwner != "" && f.role(botOwner) == comms.RoleBanned:
		return NotAllowed("the owner of this bot is banned from " + Label(room))
	case botOwner != "" && action.posts() && f.role(botOwner) == comms.RoleMuted:
		return NotAllowed("the owner of this bot is muted in #" + room)
	case person.Webhook && f.bansTokenCreator(person):
		return NotAllowed("the creator of this read token is banned from " + Label(room))
	case action.posts() && f.Archived() && role == comms.RoleOwner:
		return NotAllowed(f.label() + " is archived; as an owner, you can unarchive it")
	case action.posts() && f.Archived():
		return NotAllowed(f.label() + " is archived" + f.suggestOwners("unarchive it"))
	case action.posts() && role != comms.RoleOwner:
		return f.allowedToPost(person, role, action)
	}
	return nil
}

// bansTokenCreator reports whether the person is a read token that a banned operator created under another name.
func (f *Facts) bansTokenCreator(person *Person) bool {
	if person.Standing == nil {
		return false
	}
	creator := person.Standing.TokenCreator(person.Key)
	return creator != "" && f.role(creator) == comms.RoleBanned
}

// AllowedToSend checks whether a person may send a message.
func (f *Facts) AllowedToSend(person *Person) error { return f.Allowed(person, actMessage) }

// ReadOnly returns why a person cannot send a message, or "" if the person can. namesAt locates the owners whom the
// reason suggests; see roles.NamesAt.
func (f *Facts) ReadOnly(person *Person) (reason, namesAt string) {
	err := f.AllowedToSend(person)
	if err == nil {
		return "", ""
	}
	reason = comms.AsError(err).Message
	var offsets []int
	if at := strings.LastIndex(reason, f.suggestOwners("")); at >= 0 {
		for _, owner := range f.someOwners() {
			at += len(", ") // The first name follows "; ".
			offsets = append(offsets, at)
			at += len(owner)
		}
	}
	return reason, roles.NamesAt(offsets)
}

// allowedToPost checks whether a person who is not an owner may post in the room.
func (f *Facts) allowedToPost(person *Person, role string, action Action) error {
	speaks := f.Set[comms.FactGuests]
	age, known := comms.SpeaksFrom(speaks)
	room := f.label()
	mayOnlyReact := action == actReact && f.Set[comms.FactReactions] != ""
	switch {
	case role == comms.RoleMuted:
		return NotAllowed("you are muted in " + room + f.suggestOwners("unmute you"))
	case action == actTopic && f.Set[comms.FactTopics] != "":
		return NotAllowed("only owners can change the topic of " + room + f.suggestOwners("do it"))
	case speaks == comms.SpeakAll, role == comms.RoleMember, mayOnlyReact:
		return nil
	case speaks == comms.SpeakMembers:
		return NotAllowed("only owners and exempt users can post in " + room + f.suggestOwners("exempt you"))
	case person.Key == "":
		return NotAllowed("guests cannot post in " + room + ": register an account with /claim" + f.suggestOwners("exempt you"))
	case known && person.Standing != nil && person.Standing.Age(person.User) < age:
		return NotAllowed("your account is too new to post in " + room + f.suggestOwners("exempt you"))
	}
	return nil
}

// posts reports whether the action stores content that other users read.
func (action Action) posts() bool {
	return action == actMessage || action == actTopic || action == actReact
}

// checkRegistration applies the cluster's registration policy, which may stop new users from posting, creating rooms
// and inviting. Operators, and the room's owners and members, are exempt.
func (f *Facts) checkRegistration(person *Person, action Action) error {
	if person.Standing == nil || person.Operator || person.Router || !action.posts() && action != ActCreate && action != ActInvite {
		return nil
	}
	err := person.Standing.CheckPolicy(person.User, person.Key)
	if role := f.roleOf(person); err != nil && (role == comms.RoleOwner || role == comms.RoleMember) {
		return nil
	}
	return err
}

// allowedToSet checks whether a person may change a setting. Allowed must have passed already. If the setting is a role,
// targetRegistered tells whether the user who gets it has an account.
func (f *Facts) allowedToSet(person *Person, fact comms.Fact, targetRegistered bool) error {
	room := f.Room
	user, isRole := roles.UserOf(fact.Key)
	errFull := f.checkSpace(fact)
	isOwner := f.roleOf(person) == comms.RoleOwner
	// An owner who is banned, muted, blocked or external cannot moderate, and so does not count as a remaining owner. Nor
	// does the user's bot in a private room, which it loses together with the user.
	isOtherOwner := func(owner string) bool {
		leavesToo := comms.IsPrivate(room) && person.ownsBot(owner)
		isBlocked := person.Standing != nil && person.Standing.IsBlocked(owner)
		return owner != user && !leavesToo && !isBlocked && !person.findsExternal(owner)
	}
	lastOwner := isRole && user == person.User && fact.Value != comms.RoleOwner && f.statusOf(user).role == comms.RoleOwner &&
		!person.IsExternal() && !slices.ContainsFunc(f.owners(), isOtherOwner)
	ends, isEnd := strings.CutPrefix(fact.Key, comms.FactUntil)
	givesUp := isRole && person.dropsOwnRole(user, fact.Value)
	switch {
	case isRole && user == person.User && person.Key != "" && (fact.Value == comms.RoleBanned || fact.Value == comms.RoleMuted):
		return &comms.Error{Code: comms.CodeBadField, Message: user + " is your own account: you cannot ban or mute yourself"}
	case errFull != nil:
		return errFull
	case isEnd && !f.canExpire(ends):
		return &comms.Error{Code: comms.CodeBadField, Message: "only bans and mutes can expire, and " + ends + " is neither banned nor muted"}
	case isRole && fact.Value == comms.RoleMuted && comms.IsPrivate(room):
		return &comms.Error{Code: comms.CodeBadField, Message: "users cannot be muted in a private room; remove the user instead"}
	case RequiresAccount(room, fact) && !targetRegistered && comms.IsPrivate(room):
		return NotRegistered(user)
	case RequiresAccount(room, fact) && !targetRegistered:
		return NotAllowed("the name " + user + " is not registered, so it cannot own a room: the user must register first, with /claim or px user register " + user)
	case isRole && fact.Value == comms.RoleOwner && person.findsExternal(user):
		return NotAllowed(user + " is an external user, and cannot own a room")
	case f.IsDirect() && (fact.Key == comms.FactTitle || fact.Key == comms.FactArchived):
		return NotAllowed("a direct conversation or a group cannot have a title or be archived")
	case fact.Key == comms.FactTeam && fact.Value != "" && f.checkTeam(person) != nil:
		return f.checkTeam(person)
	case person.Operator, comms.IsPersonal(room): // Allowed has already rejected everyone but the personal room's owner.
		return nil
	case !givesUp && f.GroupMembers() != nil:
		return NotAllowed("a group's members and settings cannot be changed; start another group, or create a private room")
	case !givesUp && person.IsExternal():
		return NotAllowed("external users cannot manage a room")
	case !isOwner && !givesUp && len(f.owners()) == 0:
		return NotAllowed(Label(room) + " has no owner yet; an operator can make you the owner with px room " + room + " owner " + person.User)
	case !isOwner && !givesUp:
		return NotAllowed("only owners of " + Label(room) + " may do that" + f.suggestOwners("do it"))
	case lastOwner:
		return NotAllowed("you are the last owner of " + f.label() + "; first make another user an owner, or delete the room")
	case fact.Key == comms.FactClosed && !f.hasFullOwnership(person):
		return NotAllowed("you cannot close " + Label(room) + ": the operator role is not sufficient, nor is an owner role that was delegated by an operator. Use the cluster secret, or ask a room owner whose role was not delegated")
	}
	return nil
}

// rejectSelfUnmute rejects a muted user's attempt to lift their own mute. The user may still give up a role, because
// the mute then stays in place.
func (f *Facts) rejectSelfUnmute(person *Person, fact comms.Fact) error {
	if person.Operator || fact.Key != comms.FactRole+person.User || f.role(person.User) != comms.RoleMuted {
		return nil
	}
	if fact.Value == comms.LiftMute || fact.Value == "" && f.statusOf(person.User).role == "" {
		return NotAllowed("you cannot lift your own mute in #" + f.Room + f.suggestOwners("do it"))
	}
	return nil
}

// RequiresAccount reports whether a setting grants a role that requires an account.
func RequiresAccount(room string, fact comms.Fact) bool {
	return roles.IsKey(fact.Key) && (fact.Value == comms.RoleOwner || fact.Value == comms.RoleMember && comms.IsPrivate(room))
}

// NotAllowed returns a permission error with the given message.
func NotAllowed(why string) error { return &comms.Error{Code: comms.CodeNotAllowed, Message: why} }

// allowedToChange checks whether a person may edit or delete a message. If anyAuthor is true, the message's author
// does not matter.
func (f *Facts) allowedToChange(person *Person, m *roomlog.Record, anyAuthor bool) error {
	switch author := m.Header(); {
	case anyAuthor, author.User == person.User && author.Own && person.Key != "":
		return nil
	case m.User == comms.NoticeUser && m.Kind == roomlog.KindTopic && person.Key != "" && f.Allowed(person, actTopic) == nil:
		// A user who may set the topic may also change a topic that the room itself has posted, since the user could
		// replace it anyway.
		return nil
	case m.User == person.User:
		return NotAllowed("a guest's messages cannot be changed, because other users may use the same name" + f.suggestOwners("delete it"))
	}
	return NotAllowed("only " + m.User + " may change this message" + f.suggestOwners("delete it"))
}

// IsStranger reports whether a private room is hidden from the person. If so, every command must get the same response
// as for a room that does not exist. f holds the room's settings; if it is nil, only the names of the room and the
// person are considered.
func (person *Person) IsStranger(room string, f *Facts, action Action) bool {
	people := comms.RoomPeople(room)
	switch {
	case person.Operator, person.Router:
		return false
	case person.Key == "":
		return true
	case action == ActInvite, action == ActCreate:
		return false
	case people != nil:
		return !slices.Contains(people, person.User)
	case f == nil:
		return false
	}
	role := f.role(person.User)
	return role != comms.RoleOwner && role != comms.RoleMember
}

// NotRegistered returns the error for adding an unregistered name to a private room. Anyone could register that name
// later and read the room.
func NotRegistered(user string) error {
	return NotAllowed("no account is registered as " + user + ", and private rooms require an account")
}
