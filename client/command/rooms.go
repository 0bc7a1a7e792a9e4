package command

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"positivity-exchange/client/command/syntax"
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
	if typed := syntax.RoomName(line.Args); typed != name && typed != s.Active {
		p.Say("this permanently deletes %s and all its messages; to confirm, use /delete-room %s", s.Label(s.Active), name)
		return false
	}
	p.SetFact(s.Active, comms.Fact{Key: comms.FactClosed, Value: "yes"}, "")
	return true
}

// DescribeRoom returns what a list of room names shows beside one: its title, whether it is archived, and its topic.
func DescribeRoom(room comms.Room) string {
	parts := []string{room.Title, "", room.Description}
	if room.Archived {
		parts[1] = "archived"
	}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), " · ")
}
