package plain

import (
	"cmp"
	"context"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/follow"
	"positivity-exchange/client/query"
	"positivity-exchange/client/refusal"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file handles private rooms in line mode. The client joins the user's private rooms and those to which the user
// is invited, without changing the active room. A script joins only the rooms that it names.

// joinPersonalRoom joins the user's personal room, and then the private rooms.
func (p *lineClient) joinPersonalRoom() {
	if p.Script || !p.Session.Own() {
		return
	}
	p.effects.Start(func(ctx context.Context) func() {
		facts, err := query.PersonalFacts(ctx, p.Session)
		return func() {
			if err != nil {
				p.Say("cannot show direct messages: %s", chat.ErrorText(err))
				return
			}
			p.st = p.st.WithPersonal(facts)
			for _, room := range p.follower.Missing(p.st.Personal.Facts(), &p.st) {
				p.joinListedRoom(room, nil)
				p.unopened[room] = true
			}
			if p.st.HasNoRooms() {
				p.Say(state.NoRoomsText)
			}
			p.effects.After(positionsDelay, p.checkMissed)
		}
	})
}

// openPrivateNamesake opens the user's private room with the name of a public room that does not exist, or else reports
// a tie or joinErr. A name from the command line is tried before the private rooms are known.
func (p *lineClient) openPrivateNamesake(name string, joinErr error) {
	p.request(func(ctx context.Context) func() {
		facts, _ := query.PersonalFacts(ctx, p.Session) // After an error, there are none.
		var own state.State
		for _, fact := range facts {
			if room := fact.PrivateRoom(); room != "" {
				own = own.Take(room)
			}
		}
		return func() {
			switch room, tie := own.FindRoom(name); {
			case tie != nil:
				p.hasNamesakes = true
				p.joinFailed(name, tie)
			case room == name:
				p.joinFailed(name, joinErr)
			default:
				p.st = p.st.Forget(name)
				p.Open(room)
			}
		}
	})
}

// applyPersonalRoomEvent handles an event of the user's personal room. It returns false for other events.
func (p *lineClient) applyPersonalRoomEvent(e client.Event) bool {
	steps := chat.Follow(&p.follower, &p.st, e)
	if !steps.IsPersonal {
		return false
	}
	if steps.Reload {
		p.joinPersonalRoom()
	}
	if told, is := e.(client.FactTold); is && told.Fact.Key == comms.FactPushFailure && told.Fact.Value != p.pushFailure {
		if p.pushFailure = told.Fact.Value; p.pushFailure != "" {
			p.Say("%s", chat.PushFailureText(p.pushFailure))
		}
	}
	if told, is := e.(client.FactTold); is {
		p.missed.observe(told)
	}
	if link, is := e.(client.RoomLink); is && link.State == client.LinkUp {
		p.missed.checkAgain()
	}
	chat.ReportIgnored(p.st, steps.Fact, p.Say)
	// Senders invite only a recipient who is not present. If the room is active, handleLeft holds back the next line.
	if steps.Leave != "" && p.Session.Leave(p.effects.Ctx, steps.Leave) == nil {
		p.st = p.st.Update(steps.Leave, func(r *state.Room) { r.Parted = true })
	}
	if steps.Join != "" {
		p.joinListedRoom(steps.Join, client.FromStart)
	}
	return true
}

// joinListedRoom joins a private room that the user's personal room lists, without making it active.
func (p *lineClient) joinListedRoom(room string, after *comms.Position) {
	p.st = p.st.Join(room)
	p.effects.Start(func(ctx context.Context) func() {
		err := p.Session.Join(ctx, room, after)
		return func() {
			if err == nil {
				return
			}
			if refusal.Code(err) != comms.CodeJoined {
				p.observeOutage(client.Left{Room: room}) // A room that was never joined produces no Left event.
			}
			p.st = p.st.Update(room, func(r *state.Room) { r.Joining = false })
			if p.entering == room { // A command is waiting for this join.
				p.entering, p.busy = "", false
				p.joinFailed(room, err)
				return
			}
			if follow.IsLost(room, err, p.Session.Own()) {
				chat.ShareLeft(p.st.Personal, room, &p.effects, p.Session)
			} else if !refusal.Is(err) || refusal.Code(err) == comms.CodeTooMany {
				p.Say("%s: %v", p.st.Label(room), err)
			}
		}
	})
}

// changeAccountKind follows a demotion or a promotion during the session.
func (p *lineClient) changeAccountKind() {
	p.Say("%s", chat.AccountKindNotice(p.st.Server))
	chat.LeavePublicRooms(p.st, &p.effects, p.Session)
	active := p.st.Active
	p.st = p.st.WithoutLostRooms()
	for _, line := range p.st.Pending.NotSent() {
		p.failed = true
		p.Say("not sent to %s: %s", line.For, line.Line)
	}
	p.st.Pending.Discard()
	if p.st.Active != active {
		p.loseDestination()
	}
}

// announceExternals prints who outside the team reads the active room, and whether it lacks an owner, after each change.
func (p *lineClient) announceExternals() {
	st := p.st
	st.Profiles = cmp.Or(st.Profiles, &p.unprintedProfiles)
	if readers := st.Current().Readers; readers != nil && st.Server.Private {
		p.loadProfiles(st.Profiles, readers.With(st.Current().Returning...)...)
	}
	notice := st.ExternalNotice(st.Current())
	if st.Current().Audience.Ownerless {
		notice = strings.TrimPrefix(notice+". "+state.OwnerlessNotice, ". ")
	}
	if notice != "" && st.Active+notice != p.externalNotice {
		p.Say("%s: %s", st.Label(st.Active), notice)
	}
	p.externalNotice = st.Active + notice
}

// Write switches to a direct conversation, and posts a record there once it is joined.
func (p *lineClient) Write(record client.Pending) bool {
	if !p.maySendDirectMessage() {
		return false
	}
	if r := p.st.Room(record.Room); r != nil && r.In() {
		p.switchTo(record.Room)
		return p.Post(record)
	}
	p.deferredPost = &record
	p.join(record.Room)
	return true
}

// postDeferred posts the record that Write deferred, now that its conversation is joined. It invites the other user
// first, because the program may exit right after the message.
func (p *lineClient) postDeferred() {
	first := p.deferredPost
	if first == nil || first.Room != p.st.Active {
		return
	}
	p.deferredPost = nil
	if !state.IsConversation(first.Room) { // A group's shard invites the other members.
		p.Post(*first)
		return
	}
	p.follower.BeginInvitation(first.Room)
	user := comms.RoomTitle(first.Room, p.st.User)
	p.request(func(ctx context.Context) func() {
		err := p.Session.Invite(ctx, user, first.Room)
		return func() {
			p.follower.EndInvitation(first.Room, err)
			p.Post(*first)
		}
	})
}

// StartGroup finds or creates a group, switches to it, and posts first there.
func (p *lineClient) StartGroup(members []string, first client.Pending) bool {
	if !p.maySendDirectMessage() {
		return false
	}
	p.request(func(ctx context.Context) func() {
		room, err := chat.StartGroup(ctx, p.Session, members)
		return func() {
			switch {
			case err != nil && p.Script: // The script's next lines must not go to the previous room.
				p.endScript(p.st.Active, err)
			case err != nil:
				p.Say("%s", chat.ErrorText(err))
				p.loseDestination()
			case comms.IsBlank(first.Content):
				p.st = p.st.WithMembers(room, members)
				p.Open(room)
			default:
				p.st, first.Room = p.st.WithMembers(room, members), room
				p.Write(first)
			}
		}
	})
	return true
}

// maySendDirectMessage reports whether the user may send direct messages. If not, it prints the reason.
func (p *lineClient) maySendDirectMessage() bool {
	if !p.Session.Own() {
		p.Say("%s", chat.AccountRequiredText(cmp.Or(p.RegisterHint, "px user register "+p.st.User)))
	}
	return p.Session.Own()
}
