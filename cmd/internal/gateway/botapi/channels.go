package botapi

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
)

type channel struct {
	ID          string `json:"id"`
	TeamID      string `json:"team_id"`
	Type        string `json:"type"`
	Name        string `json:"name"`
	DisplayName string `json:"display_name"`
	Header      string `json:"header"`
	Purpose     string `json:"purpose"`
	DeleteAt    int64  `json:"delete_at"`
	TeamName    string `json:"team_display_name,omitempty"`
	External    bool   `json:"external,omitempty"` // see comms.Audience.HasOutsiders; only getChannel sets it
}

func (s *session) channelObject(ctx context.Context, room string) channel {
	isDirect, _ := s.IsDirect(ctx, room) // A group that the bot cannot read is described as a private channel.
	c := channel{ID: s.ids.channel(room), TeamID: teamID, Type: "O", Name: room, DisplayName: comms.RoomTitle(room, s.User())}
	switch people := comms.RoomPeople(room); {
	case len(people) == 2:
		both := []string{s.ids.user(people[0]), s.ids.user(people[1])}
		slices.Sort(both)
		c.Type, c.TeamID, c.Name = "D", "", strings.Join(both, "__")
	case isDirect:
		c.Type, c.TeamID = "G", ""
	case comms.IsPrivate(room):
		c.Type = "P"
	}
	return c
}

// describe adds what the room list has about a public room. px has no time of archiving, and clients only test for 0.
func (c *channel) describe(room comms.Room) {
	c.Header, c.DisplayName = room.Description, cmp.Or(room.Title, c.DisplayName)
	if room.Archived {
		c.DeleteAt = 1
	}
}

// room returns the room that the path names.
func (q *request) room() (string, error) {
	return q.bot.roomOf(q.ctx, cmp.Or(q.PathValue("channel_id"), q.PathValue("channel_name")))
}

func (q *request) getChannel() (any, error) {
	room, err := q.room()
	if err != nil {
		return nil, err
	}
	c := q.bot.channelObject(q.ctx, room)
	if comms.IsPrivate(room) {
		facts, err := q.bot.RoomFacts(q.ctx, room)
		if err != nil && !errors.Is(err, client.ErrNoRoom) {
			return nil, err
		}
		c.External = facts.Audience.HasOutsiders()
		return c, nil
	}
	list, err := q.bot.Rooms(q.ctx, comms.ListRooms{Prefix: room, Limit: 1})
	if len(list.Rooms) == 1 && list.Rooms[0].Name == room {
		c.describe(list.Rooms[0])
	}
	return c, err
}

func (q *request) listPublicChannels() (any, error) {
	rooms, err := q.bot.PublicRooms(q.ctx)
	channels := []channel{}
	for _, room := range pageOf(rooms, q.page()) {
		c := q.bot.channelObject(q.ctx, room.Name)
		c.describe(room)
		channels = append(channels, c)
	}
	return channels, err
}

// findChannels returns a page of the public channels and the bot's private ones that have term in a name.
func (q *request) findChannels(term string, p page) ([]channel, error) {
	rooms, publicErr := q.bot.PublicRooms(q.ctx)
	own, err := q.bot.OwnRooms(q.ctx)
	for _, room := range own {
		if isDirect, _ := q.bot.IsDirect(q.ctx, room); comms.IsPrivate(room) && !isDirect {
			rooms = append(rooms, comms.Room{Name: room})
		}
	}
	term = strings.ToLower(term)
	rooms = slices.DeleteFunc(rooms, func(room comms.Room) bool {
		return !strings.Contains(room.Name, term) && !strings.Contains(strings.ToLower(room.Title), term)
	})
	channels := []channel{}
	for _, room := range pageOf(rooms, p) {
		c := q.bot.channelObject(q.ctx, room.Name)
		c.describe(room)
		c.TeamName = q.bot.team().DisplayName
		channels = append(channels, c)
	}
	return channels, cmp.Or(publicErr, err)
}

func (q *request) listChannels() (any, error) { return q.findChannels("", q.page()) }

func (q *request) searchChannels() (any, error) {
	body, err := decode[struct{ Term string }](q)
	if err != nil {
		return nil, err
	}
	return q.findChannels(body.Term, q.page())
}

func (q *request) listOwnChannels() (any, error) {
	if err := q.requireSelf(q.PathValue("user_id")); err != nil {
		return nil, err
	}
	rooms, err := q.bot.OwnRooms(q.ctx)
	channels := []channel{}
	for _, room := range rooms {
		channels = append(channels, q.bot.channelObject(q.ctx, room))
	}
	return channels, err
}

func (q *request) openDirectChannel() (any, error) {
	both, err := decode[[]string](q)
	if err != nil {
		return nil, err
	}
	others := slices.DeleteFunc(slices.Clone(both), func(text string) bool { return q.requireSelf(text) == nil })
	if len(both) != 2 || len(others) != 1 {
		return nil, badRequest("the body must list the bot and one other user")
	}
	room, err := q.bot.conversationWith(q.ctx, others[0])
	if err != nil {
		return nil, err
	}
	return q.bot.channelObject(q.ctx, room), q.bot.Enter(q.ctx, room)
}

// conversationWith returns the bot's conversation with the account that has an ID or a name.
func (s *session) conversationWith(ctx context.Context, text string) (room string, err error) {
	name, err := s.userOf(ctx, text)
	if err != nil {
		return "", err
	}
	list, err := s.People(ctx, comms.ListPeople{Users: []string{name}})
	if len(list.People) == 0 || name == s.User() {
		return "", cmp.Or(err, error(errNotFound))
	}
	return comms.Conversation(s.User(), name), nil
}

type member struct {
	ChannelID string `json:"channel_id"`
	UserID    string `json:"user_id"`
	Roles     string `json:"roles"`
}

// readers returns the accounts that can read the path's room. A public room has no list of members.
func (q *request) readers() (room string, users []string, err error) {
	if room, err = q.room(); err != nil || comms.RoomPeople(room) != nil {
		return room, comms.RoomPeople(room), err
	}
	facts, err := q.bot.Facts(q.ctx, room)
	settings := roles.In(facts)
	if err != nil || comms.IsPrivate(room) {
		return room, settings.Users(comms.RoleOwner, comms.RoleMember), err
	}
	people, err := q.bot.allPeople(q.ctx)
	for _, p := range people {
		if !settings.Has(p.User, comms.RoleBanned) {
			users = append(users, p.User)
		}
	}
	return room, users, err
}

func (q *request) listMembers() (any, error) {
	room, users, err := q.readers()
	members := []member{}
	for _, user := range pageOf(users, q.page()) {
		members = append(members, member{q.bot.ids.channel(room), q.bot.ids.user(user), "channel_user"})
	}
	return members, err
}

func (q *request) getStats() (any, error) {
	room, users, err := q.readers()
	if err != nil {
		return nil, err
	}
	return map[string]any{"channel_id": q.bot.ids.channel(room), "member_count": len(users)}, nil
}

func (q *request) joinChannel() (any, error) {
	body, err := decode[member](q)
	if err = cmp.Or(err, q.requireSelf(body.UserID)); err != nil {
		return nil, err
	}
	room, err := q.room()
	if err != nil {
		return nil, err
	}
	return member{q.bot.ids.channel(room), q.bot.ids.user(q.bot.User()), "channel_user"}, q.bot.Enter(q.ctx, room)
}

func (q *request) leaveChannel() (any, error) {
	room, err := q.room()
	if err = cmp.Or(err, q.requireSelf(q.PathValue("user_id"))); err != nil {
		return nil, err
	}
	if comms.IsPrivate(room) {
		return nil, badRequest("a bot cannot leave a private channel; an owner of the channel can remove it")
	}
	return statusOK(), q.bot.Exit(q.ctx, room)
}

// typing is the body of a request, and the data of a WebSocket action.
type typing struct {
	ChannelID string `json:"channel_id"`
}

func (q *request) sendTyping() (any, error) {
	body, err := decode[typing](q)
	if err = cmp.Or(err, q.requireSelf(q.PathValue("user_id"))); err != nil {
		return nil, err
	}
	return statusOK(), q.bot.showTyping(q.ctx, body.ChannelID)
}

// showTyping does nothing in rooms, where clients do not show who is typing.
func (s *session) showTyping(ctx context.Context, channelID string) error {
	room, err := s.roomOf(ctx, channelID)
	if err != nil {
		return err
	}
	if isDirect, err := s.IsDirect(ctx, room); !isDirect {
		return err
	}
	return s.Typing(ctx, room)
}
