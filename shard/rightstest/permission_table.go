package rightstest

import (
	"strings"

	"positivity-exchange/comms"
)

// table holds the expected result of each action by role: "yes", "no" for comms.CodeNotAllowed, or another error
// code.
//
// The member and the guest have no accounts. Guests may not post in the room unless the action says otherwise.
// "operator" has the cluster secret, and "appointed" has only the operator role. "muted" is an owner who is muted.
// "delegated" is an owner whose role comes from the appointed operator.
const table = `
                           owner       member      person      guest       banned      operator    appointed   muted       delegated
join                       yes         yes         yes         yes         no          yes         yes         yes         yes
read the history           yes         yes         yes         yes         no          yes         yes         yes         yes
search                     yes         yes         yes         yes         no          yes         yes         yes         yes
list the threads           yes         yes         yes         yes         no          yes         yes         yes         yes
list the roles             yes         yes         yes         yes         no          yes         yes         yes         yes
locate                     yes         yes         yes         yes         yes         yes         yes         yes         yes
create it again            room_exists room_exists room_exists room_exists no          room_exists room_exists room_exists room_exists
say                        yes         yes         yes         no          not_joined  yes         yes         no          yes
set the topic              yes         yes         yes         no          not_joined  yes         yes         no          yes
say where guests speak     yes         yes         yes         yes         not_joined  yes         yes         no          yes
set the topic there        yes         yes         yes         yes         not_joined  yes         yes         no          yes
react                      yes         yes         yes         no          no          yes         yes         no          yes
edit one's own             yes         no          yes         no          no          no          yes         no          yes
edit another's             no          no          no          no          no          no          no          no          no
delete one's own           yes         no          yes         no          no          yes         yes         yes         yes
delete another's           yes         no          no          no          no          yes         yes         no          yes
delete all of a person     yes         no          no          no          no          yes         yes         no          yes
make an owner              yes         no          no          no          no          yes         yes         no          yes
make a member              yes         no          no          no          no          yes         yes         no          yes
ban                        yes         no          no          no          no          yes         yes         no          yes
mute                       yes         no          no          no          no          yes         yes         no          yes
unban                      yes         no          no          no          no          yes         yes         no          yes
unmute                     yes         no          no          no          no          yes         yes         no          yes
take a role                yes         no          no          no          no          yes         yes         no          yes
take a role that is none   yes         yes         yes         yes         no          yes         yes         yes         yes
silence guests             yes         no          no          no          no          yes         yes         no          yes
publish it                 yes         no          no          no          no          yes         yes         no          yes
invite a person            yes         no_room     yes         no_room     yes         yes         yes         yes         yes
close                      yes         no          no          no          no          yes         no          no          no
join a closed room         no          no          no          no          no          no          no          no          no
read a closed room         no          no          no          no          no          no          no          no          no
search a closed room       no          no          no          no          no          no          no          no          no
list a closed room's roles no          no          no          no          no          no          no          no          no
locate a closed room       yes         yes         yes         yes         yes         yes         yes         yes         yes
create a closed room       no          no          no          no          no          no          no          no          no
say in a closed room       not_joined  not_joined  not_joined  not_joined  not_joined  not_joined  not_joined  not_joined  not_joined
set a closed room's topic  not_joined  not_joined  not_joined  not_joined  not_joined  not_joined  not_joined  not_joined  not_joined
ban in a closed room       no          no          no          no          no          no          no          no          no
open a closed room         bad_field   bad_field   bad_field   bad_field   bad_field   bad_field   bad_field   bad_field   bad_field
leave a closed room        not_joined  not_joined  not_joined  not_joined  not_joined  not_joined  not_joined  not_joined  not_joined
unmute oneself             yes         yes         yes         yes         no          yes         yes         no          yes
limit one's own sanction   bad_field   bad_field   bad_field   bad_field   no          bad_field   bad_field   no          bad_field
drop one's own role        yes         no          yes         yes         no          yes         yes         yes         yes
drop it again              yes         no          yes         yes         no          yes         yes         no          yes
say without the role       yes         yes         yes         no          not_joined  yes         yes         no          yes
ban without the role       no          no          no          no          no          yes         yes         no          no
leave                      yes         yes         yes         yes         not_joined  yes         yes         yes         yes
`

// The rooms in which the actions take place. Each role also has its own room to restrict and close; see roomToClose.
const (
	quiet  = "go"  // guests may not post
	open   = "tea" // guests may post
	closed = "rust"
)

// roomToClose returns the name of the room that a role tries to close.
func roomToClose(role string) string { return "closed-by-" + role }

// roles returns the names of the roles under test, which are the columns of the permission table.
func roles() []string {
	heading, _, _ := strings.Cut(strings.TrimSpace(table), "\n")
	return strings.Fields(heading)
}

// Rooms returns the names of all rooms that the actions use.
func Rooms() []string {
	rooms := []string{quiet, open, closed}
	for _, role := range roles() {
		rooms = append(rooms, roomToClose(role))
	}
	return rooms
}

// row is one action of the permission table, with its expected result for each role.
type row struct {
	act  string
	want map[string]string // error code by role; "" where the action is allowed

	afterDrop bool // the action depends on the user having dropped the role
}

// rows parses the permission table.
func rows() (all []row) {
	for i, line := range strings.Split(strings.TrimSpace(table), "\n") {
		if i == 0 {
			continue
		}
		act, answers := strings.TrimSpace(line[:27]), strings.Fields(line[27:])
		r := row{act: act, want: map[string]string{}, afterDrop: act == "drop it again" || strings.HasSuffix(act, "without the role")}
		for i, role := range roles() {
			switch answers[i] {
			case "yes":
				r.want[role] = ""
			case "no":
				r.want[role] = comms.CodeNotAllowed
			default:
				r.want[role] = answers[i]
			}
		}
		all = append(all, r)
	}
	return all
}

// commandOf returns the command with which a user performs an action.
func (p *People) commandOf(act string, by *client) comms.Command {
	set := func(room, key, value string) comms.Command {
		return comms.SetFact{Room: room, Key: key, Value: value}
	}
	role := func(value string) comms.Command { return set(quiet, comms.FactRole+by.targetUser(value), value) }
	change := func(seq uint64, text string) comms.Command {
		return comms.SetFact{Room: quiet, Key: comms.DeletionOf(seq).Key, Value: text}
	}
	say := func(room string) comms.Command {
		return comms.SendMessage{Room: room, ID: comms.NewSessionID(), Content: "hi"}
	}
	topic := func(room string) comms.Command {
		return comms.SetTopic{Room: room, ID: comms.NewSessionID(), Topic: "tea"}
	}
	return map[string]comms.Command{
		"join":                       comms.JoinRoom{Room: quiet},
		"read the history":           comms.History{Room: quiet, Limit: 1},
		"search":                     comms.SearchRoom{Room: quiet, Text: "hi", Limit: 1},
		"list the unread messages":   comms.ListUnread{Room: quiet, Rooms: []comms.UnreadQuery{{Room: quiet, Ranges: comms.Spans{{1, 9}}}}},
		"list the threads":           comms.ListThreads{Room: quiet, From: 1, To: 9},
		"list the roles":             comms.ListFacts{Room: quiet},
		"locate":                     comms.Locate{Room: quiet},
		"create it again":            comms.CreateRoom{Room: quiet},
		"say":                        say(quiet),
		"set the topic":              topic(quiet),
		"say where guests speak":     say(open),
		"set the topic there":        topic(open),
		"react":                      comms.SetFact{Room: quiet, Key: comms.Reaction{Seq: by.othersSeqs[0], Emoji: "👍"}.Fact().Key},
		"edit one's own":             change(by.ownSeqs[0], "ho"),
		"edit another's":             change(by.othersSeqs[0], "ho"),
		"delete one's own":           change(by.ownSeqs[1], ""),
		"delete another's":           change(by.othersSeqs[0], ""),
		"delete all of a person":     comms.SetFact{Room: quiet, Key: comms.DeletionOf(by.othersSeqs[1:]...).Key},
		"make an owner":              role(comms.RoleOwner),
		"make a member":              role(comms.RoleMember),
		"ban":                        role(comms.RoleBanned),
		"mute":                       role(comms.RoleMuted),
		"unban":                      role(comms.LiftBan),
		"unmute":                     role(comms.LiftMute),
		"unmute oneself":             set(quiet, comms.FactRole+by.user, comms.LiftMute),
		"limit one's own sanction":   set(quiet, comms.FactUntil+by.user, "+1"),
		"drop one's own role":        set(quiet, comms.FactRole+by.user, ""),
		"drop it again":              set(quiet, comms.FactRole+by.user, ""),
		"say without the role":       say(quiet),
		"ban without the role":       set(quiet, comms.FactRole+by.targetUser("late"), comms.RoleBanned),
		"take a role":                role(""),
		"take a role that is none":   set(quiet, comms.FactRole+"nobody", ""),
		"silence guests":             set(roomToClose(by.role), comms.FactGuests, "no"),
		"publish it":                 set(roomToClose(by.role), comms.FactPage, comms.PageFound),
		"invite a person":            set(comms.PersonalRoom(invited), comms.FactInvited+"board~k3f9q2x7", by.user),
		"close":                      set(roomToClose(by.role), comms.FactClosed, "yes"),
		"join a closed room":         comms.JoinRoom{Room: closed},
		"read a closed room":         comms.History{Room: closed, Limit: 1},
		"search a closed room":       comms.SearchRoom{Room: closed, Text: "hi", Limit: 1},
		"say in a closed room":       say(closed),
		"list a closed room's roles": comms.ListFacts{Room: closed},
		"locate a closed room":       comms.Locate{Room: closed},
		"create a closed room":       comms.CreateRoom{Room: closed},
		"set a closed room's topic":  topic(closed),
		"ban in a closed room":       set(closed, comms.FactRole+"nobody", comms.RoleBanned),
		"leave a closed room":        comms.LeaveRoom{Room: closed},
		"open a closed room":         set(closed, comms.FactClosed, ""),
		"leave":                      comms.LeaveRoom{Room: quiet},
	}[act]
}

// roomIfStored returns a command's room if the command stores a record there, and "" otherwise. Permission for such a
// command is checked when its batch is built.
func roomIfStored(command comms.Command) string {
	switch c := command.(type) {
	case comms.SendMessage:
		return c.Room
	case comms.SetTopic:
		return c.Room
	case comms.SetFact:
		return c.Room
	}
	return ""
}
