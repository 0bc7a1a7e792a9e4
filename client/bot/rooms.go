package bot

import (
	"context"
	"maps"
	"slices"

	"positivity-exchange/client/query"
	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
	"positivity-exchange/comms/roles"
	"positivity-exchange/comms/roomlist"
)

// OwnRooms returns the rooms and conversations that the bot is in, sorted by name.
func (b *Bot) OwnRooms(ctx context.Context) (rooms []string, err error) {
	facts, err := b.Facts(ctx, comms.PersonalRoom(b.User()))
	return slices.Sorted(maps.Keys(roomlist.Rooms(facts))), err
}

// PublicRooms returns all public rooms, sorted by name.
func (b *Bot) PublicRooms(ctx context.Context) ([]comms.Room, error) {
	return query.Rooms(ctx, b.Rooms, "")
}

// ReadableRooms returns the names of OwnRooms and PublicRooms.
func (b *Bot) ReadableRooms(ctx context.Context) ([]string, error) {
	facts, err := b.Facts(ctx, comms.PersonalRoom(b.User()))
	if err != nil {
		return nil, err
	}
	names := roomlist.Memberships(facts)
	public, err := b.PublicRooms(ctx)
	for _, room := range public {
		names = append(names, room.Name)
	}
	slices.Sort(names)
	return slices.Compact(names), err
}

// Enter adds a public room or a conversation to the bot's rooms, so that Follow delivers its messages.
func (b *Bot) Enter(ctx context.Context, room string) error {
	rooms, err := b.OwnRooms(ctx)
	if err != nil || slices.Contains(rooms, room) {
		return err
	}
	if _, err := b.Facts(ctx, room); err != nil { // This checks the bot's access, and creates a conversation.
		return err
	}
	entry := roomlist.Entry{Room: room, IsListed: true, Place: len(rooms) + 1}
	if !comms.IsPrivate(room) {
		if entry.After, err = b.head(ctx, room); err != nil {
			return err
		}
	}
	return b.SetFact(ctx, comms.PersonalRoom(b.User()), entry.Fact())
}

// Exit removes a public room from the bot's rooms, until the bot posts there or is mentioned again.
func (b *Bot) Exit(ctx context.Context, room string) error {
	b.listed.Delete(room)
	b.Leave(ctx, room) //nolint:errcheck // The session is in the room only if it has posted there.
	return b.SetFact(ctx, comms.PersonalRoom(b.User()), roomlist.Entry{Room: room, IsLeft: true}.Fact())
}

// head returns the number of a room's newest record.
func (b *Bot) head(ctx context.Context, room string) (uint64, error) {
	page, err := b.History(ctx, comms.History{Room: room, Before: comms.MaxSeq, Limit: 1})
	return page.Head, err
}

// IsDirect reports whether a room is a direct conversation or a group.
func (b *Bot) IsDirect(ctx context.Context, room string) (bool, error) {
	if !group.HasName(room) {
		return group.IsDirect(room, nil), nil
	}
	if isDirect, isKnown := b.direct.Load(room); isKnown {
		return isDirect.(bool), nil
	}
	facts, err := b.Facts(ctx, room)
	isDirect := group.IsDirect(room, roles.In(facts))
	if err == nil {
		b.direct.Store(room, isDirect)
	}
	return isDirect, err
}
