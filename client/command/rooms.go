package command

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/query"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/displayname"
)

// maxDerivedName leaves room for a checksum, and for the suffix of a private room.
const maxDerivedName = 44

// runCreate implements /create and /private. The room is given by its name, or by its title in quotation marks.
func runCreate(p Program, line syntax.Parsed) bool {
	room := comms.Room{Name: line.Room, Description: line.Text}
	if quoted, err := strconv.QuotedPrefix(line.Args); err == nil {
		title, _ := strconv.Unquote(quoted) // QuotedPrefix has validated it.
		room = RoomFor(title)
		room.Description = strings.TrimSpace(line.Args[len(quoted):])
	} else if err := comms.CheckRoomName(room.Name); err != nil && room.Name != "" {
		p.Say(`%v; or use /%s "TITLE"`, err, line.Command)
		return false
	}
	if err := comms.CheckFact(comms.Fact{Key: comms.FactTitle, Value: room.Title}); err != nil {
		p.Say("%v", err)
		return false
	}
	if line.Command == "private" {
		room.Name = comms.NewPrivateRoom(room.Name)
	}
	return p.Create(room)
}

// cleanTitle removes surplus spaces from a typed title, and the # with which clients display it.
func cleanTitle(typed string) string {
	return strings.Join(strings.Fields(strings.TrimLeft(typed, "# ")), " ")
}

// RoomFor returns the name and title of a new room, such as product-launch for "Product Launch". If a name cannot hold
// all letters of the title, it ends with their checksum, so that different titles get different names.
func RoomFor(typed string) comms.Room {
	title := cleanTitle(typed)
	if title == "" || (comms.CheckRoomName(title) == nil && !comms.IsPrivate(title)) {
		return comms.Room{Name: title}
	}
	folded, name := displayname.Fold(title), displayname.Slug(title)
	isLost := func(r rune) bool {
		return r == '+' || r == '#' || r > unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsNumber(r))
	}
	if name == "" || len(name) > maxDerivedName || strings.ContainsFunc(folded, isLost) {
		name = strings.TrimRight(name[:min(len(name), maxDerivedName)], "-")
		name = fmt.Sprintf("%s-%06x", cmp.Or(name, "room"), crc32.ChecksumIEEE([]byte(folded))>>8)
	}
	return comms.Room{Name: name, Title: title}
}

// runDeleteRoom implements /delete-room. Deletion is irreversible, so the command must name the active room.
func runDeleteRoom(p Program, line syntax.Parsed) bool {
	s := p.State()
	name := comms.RoomTitle(s.Active, s.User)
	if state.NewRoomQuery(line.Args).Match(s.Current()) < state.MatchesTitle {
		p.Say("this permanently deletes %s and all its messages; to confirm, use /delete-room %s", s.Label(s.Active), name)
		return false
	}
	p.SetFact(s.Active, comms.Fact{Key: comms.FactClosed, Value: "yes"}, "")
	return true
}

// DescribeRoom returns what a list of room names shows beside one: its title, whether it is archived, and its topic.
func DescribeRoom(room comms.Room) string {
	archived := ""
	if room.Archived {
		archived = "archived"
	}
	return textio.JoinParts(room.Title, archived, room.Description)
}

// MaxListedRooms limits the public rooms that a client fetches at once. Users find the others by their names.
const MaxListedRooms = 2000

// resolveJoin looks up anything but the name of a known room, because the state lacks some public rooms.
func (r Resolver) resolveJoin(typed string) pending.Intent {
	if lookup := r.lookupForRoom(typed, ""); typed != "" && lookup.IsNeeded() {
		return pending.Intent{Lookup: lookup}
	}
	st := r.State
	if _, err := st.FindRoom(typed); typed != "" && err == nil {
		if readings := roomReadings(st, typed, ""); len(readings) > 1 {
			return askWhichRoom(st, readings, func(reading roomReading) pending.Intent {
				return pending.Intent{Line: "/join " + reading.room, Does: "Open " + st.MarkedLabel(reading.room)}
			})
		}
	}
	_, isLookedUp := st.Lookups[pending.LookUpTitle.Of(typed)]
	isKnown := slices.ContainsFunc(st.MatchRooms(typed), func(r *state.Room) bool {
		return state.NewRoomQuery(typed).Match(r) >= state.MatchesShortName
	})
	if typed == "" || isKnown || isLookedUp || r.IsOffline || st.Server.External || comms.IsPrivate(typed) {
		return pending.Intent{}
	}
	return pending.Intent{Lookup: pending.LookUpTitle.Of(typed)}
}

// PublicRooms returns the first MaxListedRooms public rooms.
func PublicRooms(ctx context.Context, s *client.Session) ([]comms.Room, error) {
	rooms, _, err := query.FirstRooms(ctx, s.Rooms, "", MaxListedRooms)
	return rooms, err
}

// findRooms returns the public rooms that a typed name fits.
func findRooms(ctx context.Context, s *client.Session, typed string) ([]comms.Room, error) {
	rooms, err := PublicRooms(ctx, s)
	matches := state.State{}.WithRooms(rooms).MatchRooms(typed)
	return slices.DeleteFunc(rooms, func(room comms.Room) bool {
		return !slices.ContainsFunc(matches, func(r *state.Room) bool { return r.Name == room.Name })
	}), err
}

// Directory returns the public rooms whose name, title or topic contains text. The rooms that the user can join come
// first, and archived ones last. The order ignores activity, so that a list does not change under the user's keys.
func Directory(st state.State, text string) (rooms []*state.Room) {
	query, folded := state.NewRoomQuery(text), displayname.Fold(cleanTitle(text))
	for _, r := range st.Rooms {
		hasText := query.Match(r) != state.NoMatch || strings.Contains(displayname.Fold(r.Name+" "+r.Title+" "+r.Description), folded)
		if hasText && !comms.IsPrivate(r.Name) {
			rooms = append(rooms, r)
		}
	}
	group := func(r *state.Room) int {
		switch {
		case r.Archived:
			return 2
		case r.Place > 0:
			return 1
		}
		return 0
	}
	keys := map[*state.Room]string{}
	for _, r := range rooms {
		keys[r] = displayname.Fold(cmp.Or(r.Title, r.Name))
	}
	slices.SortStableFunc(rooms, func(a, b *state.Room) int {
		if isA, isB := query.Match(a).IsExact(), query.Match(b).IsExact(); isA != isB {
			return cmp.Compare(query.Match(b), query.Match(a))
		}
		return cmp.Or(group(a)-group(b), strings.Compare(keys[a], keys[b]))
	})
	return rooms
}

// DescribeUsage returns a room's size and last activity, as far as they are known.
func DescribeUsage(usage state.Usage, now time.Time) string {
	var parts []string
	if usage.Size > 0 {
		parts = append(parts, state.Plural(usage.Size, "member"))
	}
	const day = 24 * time.Hour
	switch age := now.Sub(time.UnixMilli(usage.Active)); {
	case usage.Active == 0:
	case age < time.Hour:
		parts = append(parts, "active in the last hour")
	case age < day:
		parts = append(parts, "active "+state.Plural(int(age.Hours()), "hour")+" ago")
	case age < 60*day:
		parts = append(parts, "active "+state.Plural(int(age/day), "day")+" ago")
	default:
		parts = append(parts, "last active in "+time.UnixMilli(usage.Active).Format("January 2006"))
	}
	return strings.Join(parts, " · ")
}
