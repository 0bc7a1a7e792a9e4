package shard

import (
	"context"
	"errors"
	"fmt"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/dnd"
	"positivity-exchange/comms/group"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/push"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/query"
)

// revalidatePushes returns the pending push notifications that the user should still get, each with the current text of its
// message. Notifications wait before they are posted, and meanwhile messages, permissions and accounts may change. The
// rooms may belong to other shards, so their state is read from storage.
func (s *Server) revalidatePushes(ctx context.Context, user string, pending []comms.Call) (current []comms.Call, err error) {
	if err := query.ReadAccounts(ctx, s.opts.Log, membership.Partition(accounts.Room), s.opts.Accounts); err != nil {
		return nil, fmt.Errorf("read accounts: %w", err)
	}
	personal, err := s.storedFacts(ctx, comms.PersonalRoom(user))
	if err != nil {
		return nil, err
	}
	settings := dnd.Parse(personal.Set[comms.FactPause], personal.Set[comms.FactQuiet], personal.Set[comms.FactTimeZone])
	if settings.Silences(time.Now()) {
		return nil, nil
	}
	readable := map[string]bool{} // whether the user may read the room, by room name
	for _, call := range pending {
		if _, checked := readable[call.Room]; !checked {
			facts, err := s.storedFacts(ctx, call.Room)
			if err != nil {
				return nil, err
			}
			readable[call.Room] = mayBeNotified(facts.WithoutExpiredSanctions(time.Now()), user)
		}
		if !readable[call.Room] || s.opts.Accounts.IsBlocked(call.By) || !push.Wants(personal.Set, call) {
			continue
		}
		if call.Seq == 0 { // An older shard sent the push request. Its text cannot be verified, so it is left out.
			call.Text = ""
			current = append(current, call)
			continue
		}
		text, err := s.currentMessageText(ctx, call)
		if err != nil {
			return nil, err
		}
		if text != "" && isDirectOrMention(user, call.Room, text) {
			call.Text = push.Preview(text)
			current = append(current, call)
		}
	}
	return current, nil
}

// storedFacts reads a room's settings from storage. A room that does not exist has none.
func (s *Server) storedFacts(ctx context.Context, name string) (room.Facts, error) {
	_, info, err := s.opts.Log.Head(ctx, membership.Partition(name), name)
	if err != nil && !errors.Is(err, roomlog.ErrNoRoom) {
		return room.Facts{}, fmt.Errorf("cannot read the room settings: %w", err)
	}
	return room.StoredFacts(name, info), nil
}

// currentMessageText reads the text of the message that a pending push notification is about. It returns "" if the
// message was deleted, expired or lost.
func (s *Server) currentMessageText(ctx context.Context, call comms.Call) (string, error) {
	records, err := s.opts.Log.Read(ctx, membership.Partition(call.Room), call.Room, call.Seq, 1, comms.MaxContent)
	if err != nil && !errors.Is(err, roomlog.ErrNoRoom) {
		return "", fmt.Errorf("read message: %w", err)
	}
	if len(records) == 0 || records[0].Seq != call.Seq || records[0].User != call.By || !records[0].IsMessage() {
		return "", nil
	}
	text, _ := records[0].Text()
	return text, nil
}

// mayBeNotified reports whether a registered user may read a room with these settings.
func mayBeNotified(facts *room.Facts, user string) bool {
	return facts.Allowed(&room.Person{User: user, Key: "any"}, room.ActJoin) == nil
}

// isDirectOrMention reports whether a message is a direct or group message, or mentions the user.
func isDirectOrMention(user, room, text string) bool {
	return comms.RoomPeople(room) != nil || group.HasName(room) || comms.Mentions(text, user)
}
