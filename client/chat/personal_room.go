package chat

import (
	"context"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
)

// Invitations is the set of direct conversations to which this session has invited the other user.
type Invitations map[string]bool

// InviteIfAbsent invites the recipient to a direct-message room if e is a message that this user sent there and the
// recipient is not present. It calls invite in the background.
func (i Invitations) InviteIfAbsent(st state.State, e client.Event, effects *Effects, invite func(ctx context.Context, user, room string) error) {
	room := state.RoomOf(e)
	if p, is := e.(client.Presence); is && len(p.Left) > 0 {
		delete(i, room)
	}
	user := st.UserToInvite(e)
	if user == "" || i[room] {
		return
	}
	i[room] = true
	effects.Request(func(ctx context.Context) func() {
		err := invite(ctx, user, room)
		return func() {
			if err != nil {
				delete(i, room) // retry with the next message
			}
		}
	})
}

// ShareJoined records a joined private room in the personal room, so that the user's other clients join it too.
func ShareJoined(personal state.Personal, room string, effects *Effects, s *client.Session) {
	if comms.IsPrivate(room) && !personal.IsIn(room) {
		setPersonalFacts(personal, []comms.Fact{{Key: comms.FactRoom + room, Value: "yes"}}, effects, s)
	}
}

// ShareLeft makes the user's other clients leave a private room too. It also clears any invitation, which would
// otherwise bring the room back.
func ShareLeft(personal state.Personal, room string, effects *Effects, s *client.Session) {
	var changes []comms.Fact
	for _, fact := range personal.About(room) {
		changes = append(changes, comms.Fact{Key: fact.Key})
	}
	setPersonalFacts(personal, changes, effects, s)
}

// setPersonalFacts changes account settings (facts of the user's personal room) in the background.
func setPersonalFacts(personal state.Personal, changes []comms.Fact, effects *Effects, s *client.Session) {
	if !personal.Known || len(changes) == 0 {
		return
	}
	effects.Start(func(ctx context.Context) func() {
		ctx, cancel := context.WithTimeout(ctx, BackgroundTimeout)
		defer cancel()
		for _, fact := range changes {
			if s.SetFact(ctx, comms.PersonalRoom(s.User()), fact) != nil {
				break // the session has ended, or the cluster has been down for long
			}
		}
		return func() {}
	})
}

// ReportIgnored shows a notice if an account setting (fact) adds a user to the ignore list or removes one.
func ReportIgnored(st state.State, fact comms.Fact, say func(format string, args ...any)) {
	switch user, ignores := strings.CutPrefix(fact.Key, comms.FactIgnored); {
	case ignores && fact.Value != "":
		say("ignoring %s; %s", user, st.Advice("/unignore "+user+" undoes this", "you can undo this in Settings"))
	case ignores:
		say("no longer ignoring %s", user)
	}
}

// AccountRequired is the prefix of the notice that denies a guest a private room. Callers append how to get an account.
const AccountRequired = "private rooms and direct messages require an account; "

// AccountRequiredText returns the notice that private rooms require an account. claim is the command that registers one.
func AccountRequiredText(claim string) string {
	return AccountRequired + "register with " + claim
}

// PushFailureText turns a failure that a shard has reported into a sentence for the user.
func PushFailureText(failure string) string { return "Your " + textio.OneLine(failure) + "." }
