package botapi

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/bot"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
	"positivity-exchange/resources/ctxtime"
)

// Mattermost's clients expect IDs of 26 lower-case letters and digits. An ID here is 16 digits of the hash of a user's
// or a room's name, and a message's number. Every gateway thus computes the same IDs without a table.
//
// A restore reuses the numbers of lost messages, so a stamp of the message's time precedes the number. The stamp is 0 for
// messages from before comms.ServerInfo.StampsSince, which keep the IDs that release 0.6.0 gave them.
const (
	hashDigits = 16
	stampUnit  = 36 * 36 * 36 * 36 * 36 * 36 * 36 // leaves seven digits for the number
	stamps     = 36*36*36 - 1
	idLength   = 26
	userPrefix = "user " // keeps the names of users apart from those of rooms
	teamID     = "pxteam00000000000000000000"
)

// ids makes IDs, and remembers the names behind them. Each token has its own, so that it learns no other's rooms.
type ids struct {
	names  sync.Map // by the ID's hash
	hashes sync.Map // by name
}

// format returns the ID for a stamped message number, or that of the room for 0.
func (known *ids) format(room string, seq uint64) string {
	hash, isKnown := known.hashes.Load(room)
	if !isKnown {
		hash = fmt.Sprintf("%.8x", sha256.Sum256([]byte(room)))
		known.names.LoadOrStore(hash, room)
		known.hashes.Store(room, hash)
	}
	number := strconv.FormatUint(seq, 36)
	return hash.(string) + strings.Repeat("0", max(idLength-hashDigits-len(number), 0)) + number
}

func (known *ids) channel(room string) string { return known.format(room, 0) }

func (known *ids) user(name string) string { return known.format(userPrefix+name, 0) }

func stamped(seq uint64, postedAt int64) uint64 { return (uint64(postedAt)%stamps+1)*stampUnit + seq }

// postID returns the ID of a message. postedAt is 0 if the message has expired.
func (s *session) postID(room string, seq uint64, postedAt int64) string {
	if since := s.Server().StampsSince; since != 0 && postedAt >= since {
		seq = stamped(seq, postedAt)
	}
	return s.ids.format(room, seq)
}

func (s *session) idOf(m bot.Message) string { return s.postID(m.Room, m.Seq, m.Time) }

// enableStamps waits until the session has comms.ServerInfo.StampsSince, so that no message changes its ID later.
func (s *session) enableStamps(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second) // Bots can read while accounts cannot be changed.
	defer cancel()
	if s.Server().StampsSince != 0 || s.ChangeName(ctx, comms.ChangeName{User: s.User(), Do: comms.StampPosts}) != nil {
		return
	}
	for s.Server().StampsSince == 0 && ctxtime.Sleep(ctx, 20*time.Millisecond) == nil {
	}
}

// locatePost returns the Room, Seq and Time of the message with an ID. The message may be deleted. If it has expired,
// Time is 0.
func (s *session) locatePost(ctx context.Context, id string) (bot.Message, error) {
	room, number, err := s.locate(ctx, id)
	m := bot.Message{Room: room, Seq: number % stampUnit}
	if err != nil || m.Seq == 0 {
		return m, cmp.Or(err, error(errNotFound))
	}
	page, err := s.History(ctx, comms.History{Room: room, Before: m.Seq + 1, Limit: 1})
	if err != nil {
		return m, err
	}
	isPost := m.Seq <= page.Head
	if len(page.Records) > 0 {
		rec := page.Records[0]
		_, isChange := rec.Fields.Fact()
		m.Time, isPost = rec.Time, rec.Seq == m.Seq && rec.Kind == comms.KindMessage && !isChange
	}
	switch {
	case isPost && id == s.idOf(m):
		return m, nil
	case isPost && m.Time == 0:
		return m, errExpired
	}
	return m, errNotFound
}

// errExpired rejects a stamp that can no longer be verified.
var errExpired = statusError{http.StatusNotFound, "the post has expired"}

// locateBound is like locateIn for the bound of a page. All expired messages precede the others, so any of them will do.
func (s *session) locateBound(ctx context.Context, room, id string) (bot.Message, error) {
	m, err := s.locateIn(ctx, room, id)
	if errors.Is(err, errExpired) {
		return m, nil
	}
	return m, err
}

// locateIn is like locatePost for an optional ID that must belong to a room.
func (s *session) locateIn(ctx context.Context, room, id string) (bot.Message, error) {
	if id == "" {
		return bot.Message{Room: room}, nil
	}
	if _, number, _ := parseID(id); number == 0 || id != s.ids.format(room, number) {
		return bot.Message{}, badRequest("%.40q is not the ID of a post in this channel", id)
	}
	return s.locatePost(ctx, id)
}

// parseID returns the parts of an ID. If text has another form, ok is false.
func parseID(text string) (hash string, seq uint64, ok bool) {
	if len(text) != idLength || strings.Trim(text[:hashDigits], "0123456789abcdef") != "" {
		return "", 0, false
	}
	seq, err := strconv.ParseUint(text[hashDigits:], 36, 53)
	return text[:hashDigits], seq, err == nil
}

// lookUp returns the name behind a hash. If that is unknown, it first calls learn, which makes the IDs of all candidates.
func (known *ids) lookUp(hash string, learn func() error) (string, error) {
	if _, isKnown := known.names.Load(hash); !isKnown {
		if err := learn(); err != nil {
			return "", err
		}
	}
	name, isKnown := known.names.Load(hash)
	if !isKnown {
		return "", errNotFound
	}
	return name.(string), nil
}

// locate returns the room and the stamped message number that an ID stands for.
func (s *session) locate(ctx context.Context, id string) (room string, seq uint64, err error) {
	hash, seq, isID := parseID(id)
	if !isID {
		return "", 0, badRequest("%.40q is not a valid ID", id)
	}
	room, err = s.ids.lookUp(hash, func() error {
		rooms, err := s.ReadableRooms(ctx)
		for _, room := range rooms {
			s.ids.channel(room)
		}
		return err
	})
	if strings.HasPrefix(room, userPrefix) {
		return "", 0, errNotFound
	}
	return room, seq, err
}

// roomOf returns the room with an ID or a name, if the bot may read it. A private room requires its full name: any
// user could otherwise divert the bot's posts, by creating a public room with the private room's title.
func (s *session) roomOf(ctx context.Context, text string) (string, error) {
	if _, seq, isID := parseID(text); isID && seq == 0 {
		room, _, err := s.locate(ctx, text)
		if err == nil {
			_, err = s.Facts(ctx, room) // The bot may have lost access since it learned the ID.
		}
		return room, err
	}
	if first, second, isDirect := strings.Cut(text, "__"); isDirect { // the name in channelObject
		switch s.ids.user(s.User()) {
		case first:
			return s.conversationWith(ctx, second)
		case second:
			return s.conversationWith(ctx, first)
		}
	}
	if other, isUser := strings.CutPrefix(text, "@"); isUser {
		return s.conversationWith(ctx, other)
	}
	name := roomlist.Named(text, s.User())
	if comms.CheckRoomName(name) != nil || comms.IsPersonal(name) {
		return "", errNotFound
	}
	_, err := s.Facts(ctx, name)
	if !errors.Is(err, client.ErrNoRoom) {
		return name, err
	}
	rooms, err := s.OwnRooms(ctx)
	rooms = slices.DeleteFunc(rooms, func(room string) bool { return !strings.HasPrefix(room, name+"~") })
	if len(rooms) == 0 {
		return "", cmp.Or(err, error(errNotFound))
	}
	return "", statusError{http.StatusNotFound, "a private channel requires its ID or its full name, such as " + rooms[0]}
}

// userOf returns the name of the user with an ID or a name, or the bot's for "me".
func (s *session) userOf(ctx context.Context, text string) (string, error) {
	hash, _, isID := parseID(text)
	switch {
	case text == "me":
		return s.User(), nil
	case !isID:
		return strings.ToLower(strings.TrimPrefix(text, "@")), nil
	}
	name, err := s.ids.lookUp(hash, func() error { return s.learnUsers(ctx) })
	name, isUser := strings.CutPrefix(name, userPrefix)
	if err == nil && !isUser {
		err = errNotFound
	}
	return name, err
}

// learnUsers makes the IDs of the users whom the bot can list. A public server lists none, so there the bot knows only
// those who have written to it, and those whom this session has seen.
func (s *session) learnUsers(ctx context.Context) error {
	s.ids.user(s.User())
	people, err := s.allPeople(ctx)
	for _, p := range people {
		s.ids.user(p.User)
	}
	if !errors.Is(err, client.ErrNotAllowed) {
		return err
	}
	rooms, err := s.OwnRooms(ctx)
	for _, room := range rooms {
		for _, user := range comms.RoomPeople(room) {
			s.ids.user(user)
		}
	}
	return err
}
