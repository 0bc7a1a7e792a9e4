package bot

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/comms"
)

// listedRoom returns the room that an entry of the personal room adds to the account's room list, or "". For a public
// room, after is the number of the last record before the account was added.
func listedRoom(fact comms.Fact) (room string, after uint64) {
	if room, isPublic := strings.CutPrefix(fact.Key, comms.FactJoined); isPublic {
		var place int
		if _, err := fmt.Sscanf(fact.Value, "%d:%d", &place, &after); err != nil {
			return "", 0
		}
		return room, after
	}
	if fact.Value == "" {
		return "", 0
	}
	return fact.PrivateRoom(), 0
}

// OwnRooms returns the rooms and conversations that the bot is in, sorted by name.
func (b *Bot) OwnRooms(ctx context.Context) (rooms []string, err error) {
	facts, err := b.Facts(ctx, comms.PersonalRoom(b.User()))
	for _, fact := range facts {
		if room, _ := listedRoom(fact); room != "" {
			rooms = append(rooms, room)
		}
	}
	slices.Sort(rooms)
	return slices.Compact(rooms), err
}

// PublicRooms returns all public rooms, sorted by name.
func (b *Bot) PublicRooms(ctx context.Context) (rooms []comms.Room, err error) {
	for q := (comms.ListRooms{}); ; {
		page, err := b.Rooms(ctx, q)
		rooms, q.After = append(rooms, page.Rooms...), page.Next
		if err != nil || page.Next == "" {
			return rooms, err
		}
	}
}

// ReadableRooms returns the names of OwnRooms and PublicRooms.
func (b *Bot) ReadableRooms(ctx context.Context) ([]string, error) {
	names, err := b.OwnRooms(ctx)
	if err != nil {
		return nil, err
	}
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
	fact := comms.Fact{Key: comms.FactRoom + room, Value: "yes"}
	if !comms.IsPrivate(room) {
		head, err := b.head(ctx, room)
		if err != nil {
			return err
		}
		fact = comms.Fact{Key: comms.FactJoined + room, Value: fmt.Sprint(len(rooms)+1, ":", head)}
	}
	return b.SetFact(ctx, comms.PersonalRoom(b.User()), fact)
}

// Exit removes a public room from the bot's rooms, until the bot posts there or is mentioned again.
func (b *Bot) Exit(ctx context.Context, room string) error {
	b.listed.Delete(room)
	return b.SetFact(ctx, comms.PersonalRoom(b.User()), comms.Fact{Key: comms.FactJoined + room, Value: "left"})
}

// head returns the number of a room's newest record.
func (b *Bot) head(ctx context.Context, room string) (uint64, error) {
	page, err := b.History(ctx, comms.History{Room: room, Before: comms.MaxSeq, Limit: 1})
	return page.Head, err
}
