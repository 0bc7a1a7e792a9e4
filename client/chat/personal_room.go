package chat

import (
	"context"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/follow"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
)

// ReportIdle sends an idle report if one is due. idle is the time since the user's last input.
func ReportIdle(f *follow.Follower, idle time.Duration, effects *Effects, s *client.Session) {
	if away, isDue := f.BeginIdleReport(idle); isDue {
		effects.RequestWithTimeout(BackgroundTimeout, func(ctx context.Context) func() {
			_ = s.SetAway(ctx, away) // The session retries by itself.
			return f.EndIdleReport
		})
	}
}

// inviteIfAbsent invites the recipient to a direct conversation if e is a message that this user sent there, and the
// recipient is not present.
func (c *Controller) inviteIfAbsent(e client.Event) {
	s, user, room := c.session, c.st.UserToInvite(e), state.RoomOf(e)
	if user != "" && c.follower.BeginInvitation(room) {
		c.effects.Request(func(ctx context.Context) func() {
			err := s.Invite(ctx, user, room)
			return func() { c.follower.EndInvitation(room, err) }
		})
	}
}

// shareJoined records a joined private room in the personal room, so that the user's other clients join it too.
func (c *core) shareJoined(room string) {
	if s := c.session; c.opts.NamedRoomsOnly && state.IsConversation(room) {
		c.effects.Request(func(ctx context.Context) func() {
			follow.KeepFindable(ctx, s, room)
			return func() {}
		})
	}
	if comms.IsPrivate(room) && !c.st.Personal.IsIn(room) {
		setPersonalFacts(c.st.Personal, []comms.Fact{{Key: comms.FactRoom + room, Value: "yes"}}, c.effects, c.session)
	}
}

// shareClosed keeps a private room that the user removes from the list findable on all clients.
func (c *core) shareClosed(room string) {
	if r := c.st.Room(room); r != nil && comms.IsPrivate(room) && r.In() {
		setPersonalFacts(c.st.Personal, []comms.Fact{r.ClosingFact()}, c.effects, c.session)
	}
}

// forgetClosed undoes shareClosed for a room that the user has lost.
func (c *core) forgetClosed(room string) {
	if fact := (comms.Fact{Key: comms.FactUnlisted + room}); c.st.Personal.Value(fact.Key) != "" {
		*c.st = c.st.WithFact(fact)
		setPersonalFacts(c.st.Personal, []comms.Fact{fact}, c.effects, c.session)
	}
}

// ShareLeft makes the user's other clients leave a private room too.
func ShareLeft(personal state.Personal, room string, effects *Effects, s *client.Session) {
	setPersonalFacts(personal, follow.Removals(room, personal.Value), effects, s)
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

// reportIgnored shows a notice if an account setting (fact) adds a user to the ignore list or removes one.
func (c *core) reportIgnored(fact comms.Fact) {
	switch user, ignores := strings.CutPrefix(fact.Key, comms.FactIgnored); {
	case ignores && fact.Value != "":
		c.Say("ignoring %s; %s", user, c.st.Advice("/unignore "+user+" undoes this", "you can undo this in Settings"))
	case ignores:
		c.Say("no longer ignoring %s", user)
	}
}

// AccountRequired is the prefix of the notice that denies a guest a private room. Callers append how to get an account.
const AccountRequired = "private rooms and direct messages require an account; "

// AccountRequiredText returns the notice that private rooms require an account. claim is the command that registers one.
func AccountRequiredText(claim string) string {
	return AccountRequired + "register with " + claim
}

// pushFailureText turns a failure that a shard has reported into a sentence for the user.
func pushFailureText(failure string) string { return "Your " + textio.OneLine(failure) + "." }
