package room

import (
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
	"positivity-exchange/shard/roomlog"
)

// userStatus is a user's role in a room and, independently, the user's sanctions.
//
// It is stored in three settings, which one record sets together. comms.FactRole has the value that is in effect: a
// ban, else a mute, else the role. comms.FactUntil has the end of that ban or mute. Most clients read only
// these two. comms.FactStatus has the rest.
type userStatus struct {
	role      string // comms.RoleOwner, comms.RoleMember or ""
	delegated bool   // the owner role was granted by a user with the operator role, directly or through other owners
	ban, mute sanction
	muteLast  bool // the user was muted while banned, so a new time limit applies to the mute
}

// sanction is a ban or a mute.
type sanction struct {
	on    bool
	until int64 // when the ban or mute ends, in Unix milliseconds; 0 if it is permanent
}

// Words in the value of comms.FactStatus, besides roles.
const (
	wordDelegated = "delegated"
	wordMuteLast  = "mute-last"
)

// statusOf returns a user's status.
func (f *Facts) statusOf(user string) (s userStatus) {
	effective := f.role(user)
	until, _ := parseMillis(f.Set[comms.FactUntil+user])
	switch effective {
	case comms.RoleBanned:
		s.ban = sanction{true, until}
	case comms.RoleMuted:
		s.mute = sanction{true, until}
	default:
		s.role = effective
	}
	storedWith, words, _ := strings.Cut(f.Set[comms.FactStatus+user], " ")
	// The stored status is stale: a shard of an older version has changed comms.FactRole without updating
	// comms.FactStatus.
	if storedWith != effective {
		return s
	}
	for word := range strings.FieldsSeq(words) {
		switch word, end, _ := strings.Cut(word, ":"); word {
		case comms.RoleOwner, comms.RoleMember:
			s.role = word
		case comms.RoleMuted:
			s.mute.on = true
			s.mute.until, _ = parseMillis(end)
		case wordDelegated:
			s.delegated = true
		case wordMuteLast:
			s.muteLast = true
		}
	}
	return f.withoutBannedMembership(s)
}

// withoutBannedMembership removes the role of a user who is banned from a private room, even if a record has kept that
// role. Otherwise the end of the ban would reveal everything that was posted meanwhile.
func (f *Facts) withoutBannedMembership(s userStatus) userStatus {
	if s.ban.on && comms.IsPrivate(f.Room) {
		s.role, s.delegated = "", false
	}
	return s
}

// parseMillis parses a time or a duration in milliseconds. It returns 0 for "".
func parseMillis(text string) (ms int64, ok bool) {
	ms, err := strconv.ParseInt(text, 10, 64)
	return ms, err == nil
}

// untilText returns the sanction's end as a setting's value, "" if it has none.
func (s sanction) untilText() string {
	if s.until == 0 {
		return ""
	}
	return strconv.FormatInt(s.until, 10)
}

// effective returns the ban, mute or role that is in effect and when it ends, as the values of comms.FactRole and
// comms.FactUntil.
func (s userStatus) effective() (role, until string) {
	switch {
	case s.ban.on:
		return comms.RoleBanned, s.ban.untilText()
	case s.mute.on:
		return comms.RoleMuted, s.mute.untilText()
	}
	return s.role, ""
}

// toRoleChange returns the status as it is stored.
func (s userStatus) toRoleChange(user string) roomlog.RoleChange {
	c := roomlog.RoleChange{User: user}
	c.Role, c.Until = s.effective()
	var words []string
	if s.role != "" && s.role != c.Role {
		words = append(words, s.role)
	}
	if s.delegated {
		words = append(words, wordDelegated)
	}
	if s.ban.on && s.mute.on {
		words = append(words, strings.TrimSuffix(comms.RoleMuted+":"+s.mute.untilText(), ":"))
	}
	if s.muteLast {
		words = append(words, wordMuteLast)
	}
	if len(words) > 0 {
		c.Status = c.Role + " " + strings.Join(words, " ")
	}
	return c
}

// withoutExpired returns the status without the sanctions that have expired.
func (f *Facts) withoutExpired(s userStatus, now time.Time) userStatus {
	if f.isOver(s.ban, now) {
		s.ban, s.muteLast = sanction{}, false
	}
	if f.isOver(s.mute, now) {
		s.mute, s.muteLast = sanction{}, false
	}
	return s
}

// statusAfter returns a user's status after person has set comms.FactRole to a value. It does not check permissions.
func (f *Facts) statusAfter(person *Person, user, value string) userStatus {
	s := f.statusOf(user)
	switch value {
	case comms.RoleBanned:
		s.ban, s.muteLast = sanction{on: true}, false
	case comms.RoleMuted:
		s.mute, s.muteLast = sanction{on: true}, s.ban.on
	case comms.LiftBan:
		s.ban, s.muteLast = sanction{}, false
	case comms.LiftMute:
		s.mute, s.muteLast = sanction{}, false
	case "":
		if person.dropsOwnRole(user, value) {
			s.role, s.delegated = "", false
		} else {
			s = userStatus{}
		}
	default:
		keepsFull := s.role == comms.RoleOwner && !s.delegated
		s.role, s.delegated = value, value == comms.RoleOwner && !keepsFull && !f.hasFullOwnership(person)
		if comms.IsPrivate(f.Room) { // A new invitation lifts a ban.
			s.ban = sanction{}
		}
	}
	return f.withoutBannedMembership(s)
}

// dropsOwnRole reports whether setting a user's comms.FactRole to a value gives up the person's own role.
func (person *Person) dropsOwnRole(user, value string) bool {
	return user == person.User && value == "" && person.Key != "" && !person.Operator
}

// hasFullOwnership reports whether person may close the room. That requires the cluster secret, or an owner role that
// does not derive from a user with the operator role.
func (f *Facts) hasFullOwnership(person *Person) bool {
	return person.Operator && person.Key == "" || f.roleOf(person) == comms.RoleOwner && !f.statusOf(person.User).delegated
}

// IsAudited reports whether the audit log must record a change that the person makes to the setting with this key. The
// audit log records the actions of operators, those of owners whose role derives from a user with the operator role,
// and every closing of a room. hasOperatorRole matters where the person needs no operator permissions, and so acts
// without Person.Operator. In private rooms, the role grants nothing.
func (f *Facts) IsAudited(person *Person, hasOperatorRole bool, key string) bool {
	isOwner := f.roleOf(person) == comms.RoleOwner
	switch {
	case person.Operator:
		return true
	case hasOperatorRole && !comms.IsPrivate(f.Room):
		return isOwner || strings.HasPrefix(key, comms.FactPinnedMessage) // A room may let everyone pin.
	}
	return isOwner && (key == comms.FactClosed || f.statusOf(person.User).delegated)
}

// grantsMembership reports whether a record lets a user into a private room.
func (f *Facts) grantsMembership(r *roomlog.Record) bool {
	if !comms.IsPrivate(f.Room) {
		return false
	}
	fact, _ := r.Fact()
	user, isRole := roles.UserOf(fact.Key)
	return isRole && !isMembership(f.role(user)) && isMembership(fact.Value)
}

func isMembership(role string) bool { return role == comms.RoleOwner || role == comms.RoleMember }

// roleRecordContent returns the content of the record that sets a user's comms.FactRole, or "" if nothing would change.
func (f *Facts) roleRecordContent(person *Person, user, value string, now time.Time) (content string) {
	before, after := f.statusOf(user), f.statusAfter(person, user, value)
	leftBehind := value == "" && f.Set[comms.FactStatus+user] != before.toRoleChange(user).Status
	isExternal := comms.IsPrivate(f.Room) && person.findsExternal(user)
	endsAdmission := isExternal && value == "" && f.Set[roomlog.FactAdmitted+user] == ""
	if after == before && !leftBehind && !endsAdmission {
		return ""
	}
	words := describeStatus(person.User == user, before, after, value)
	switch {
	case !comms.IsPrivate(f.Room) || value != "":
	case person.dropsOwnRole(user, value):
		words = "left the room, and is no longer a member"
	case before.role != "":
		words = "removed {} from the room"
	}
	change := f.withoutExpired(after, now).toRoleChange(user)
	if isExternal {
		return externalRoleContent(change, words)
	}
	return fillUser(change.Content(words), user)
}

// timeLimitRecordContent returns the content of the record that sets the end of a user's latest sanction, or "" if
// nothing would change. value is a time in Unix milliseconds, "+" and a duration in milliseconds, or "" for no limit.
func (f *Facts) timeLimitRecordContent(user, value string, now time.Time) (content string) {
	s := f.statusOf(user)
	timed, words := &s.ban, "will unban {}"
	if s.muteLast || !s.ban.on {
		timed, words = &s.mute, "will unmute {}"
	}
	at, isTimed := parseMillis(value)
	if strings.HasPrefix(value, "+") {
		at += now.UnixMilli()
	}
	if timed.until == at {
		return ""
	}
	if timed.until = at; isTimed {
		words += " in " + comms.InWords(time.Duration(at-now.UnixMilli())*time.Millisecond)
	} else {
		words = "removed the time limit for {}"
	}
	if s.muteLast { // comms.FactUntil holds the end of the ban, so store the mute's end in the full status.
		return fillUser(s.toRoleChange(user).Content(words+describeRemaining(s)), user)
	}
	return fillUser(roomlog.SetContent(words, comms.Fact{Key: comms.FactUntil + user, Value: timed.untilText()}), user)
}

// describeStatus describes a change of a user's status for the room's history. value is what was set.
func describeStatus(isOwnChange bool, before, after userStatus, value string) string {
	var words string
	switch {
	case value == comms.RoleBanned:
		return "banned {}"
	case value == comms.RoleMuted && !after.ban.on:
		return "muted {}"
	case value == comms.RoleMuted:
		words = "muted {}"
	case value == comms.RoleOwner:
		words = "made {} an owner of the room"
	case value == comms.RoleMember:
		words = "made {} a member of the room"
	case before.role != after.role && isOwnChange:
		words = "gave up the " + before.role + " role"
	case before.role != after.role:
		words = "removed the " + before.role + " role from {}"
		if before.ban.on || before.mute.on {
			words += ", and lifted the ban or mute"
		}
	case before.ban.on && !after.ban.on:
		words = "lifted the ban on {}"
	case before.mute.on:
		words = "unmuted {}"
	default:
		words = "removed the former role of {}"
	}
	return words + describeRemaining(after)
}

// describeRemaining returns the text that tells which ban or mute a user still has after a change.
func describeRemaining(s userStatus) string {
	if effective, _ := s.effective(); effective != s.role {
		return "; {} is still " + effective
	}
	return ""
}

// fillUser replaces each {} in the text of a record's content with a username, and adds the field that locates them.
func fillUser(content, user string) string {
	text, fields, _ := comms.SplitContent(content)
	var offsets []int
	for at := strings.Index(text, "{}"); at >= 0; at = strings.Index(text, "{}") {
		text, offsets = strings.Replace(text, "{}", user, 1), append(offsets, at)
	}
	if offsets != nil {
		fields = fields.With(roles.FieldNamesAt, roles.NamesAt(offsets))
	}
	return comms.JoinContent(text, fields)
}
