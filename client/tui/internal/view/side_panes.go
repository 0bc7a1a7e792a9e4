package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/markup"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/comms"
)

// minHeightForRoomCount is the minimum height at which the room list shows how many rooms are hidden.
const minHeightForRoomCount = 4

// moreRoomsFooter returns the room list's footer: the number of further rooms and the key that finds them. It returns
// "" if n is 0.
func (f *Frame) moreRoomsFooter(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("%d more", n) + f.Hint(" · ", "palette", "")
}

// listRow is a row of the room list: a room, a section's heading, or else a gap between sections.
type listRow struct {
	room    *state.Room
	heading string
}

// roomListRows returns the rows for rooms. With hasHeadings, every section has a heading. Otherwise gaps separate the
// sections, provided that the whole list then fits into height rows with its footer.
func (f *Frame) roomListRows(rooms []*state.Room, hasHeadings bool, height int) (rows []listRow) {
	for i, r := range rooms {
		section := f.State.Section(r)
		startsSection := i == 0 || section != f.State.Section(rooms[i-1])
		if startsSection && hasHeadings {
			rows = append(rows, listRow{heading: textio.OneLine(section.Title())})
		} else if startsSection && i > 0 {
			rows = append(rows, listRow{})
		}
		rows = append(rows, listRow{room: r})
	}
	if !hasHeadings && len(rows) >= height {
		return slices.DeleteFunc(rows, func(row listRow) bool { return row.room == nil })
	}
	return rows
}

func roomsIn(rows []listRow) (rooms []*state.Room) {
	for _, row := range rows {
		if row.room != nil {
			rooms = append(rooms, row.room)
		}
	}
	return rooms
}

// DrawRoomList draws the user's room list in the rows above bottom. The last row counts the other rooms. It returns
// the name of the room in each screen row, or "" for a row without one. scroll is the index of the first visible row,
// which changes only to keep the active room in view.
func (f *Frame) DrawRoomList(width, bottom int, scroll *int) (roomRows []string) {
	f.Canvas.Fill(width-1, 1, 1, bottom-1, f.Theme.Dim, "│")
	height := bottom - 1
	mine := f.State.Mine()
	hasHeadings := slices.ContainsFunc(mine, func(r *state.Room) bool { return f.State.Section(r).Kind == state.SectionNamed })
	rows := f.roomListRows(mine, hasHeadings, height)
	active := slices.IndexFunc(rows, func(row listRow) bool { return row.room != nil && row.room.Name == f.State.Active })
	first, last := visibleRooms(len(rows), height, active, *scroll)
	more := len(roomsIn(rows[:last])) < len(f.State.Rooms) && height >= minHeightForRoomCount
	if more {
		first, last = visibleRooms(len(rows), height-1, active, *scroll)
	}
	*scroll = first
	visibleRows := f.withUnreadRooms(mine, rows[first:last], hasHeadings)
	visible := roomsIn(visibleRows)
	isVisible := func(r *state.Room) bool { return slices.Contains(visible, r) }
	above, below := slices.DeleteFunc(roomsIn(rows[:first]), isVisible), slices.DeleteFunc(roomsIn(rows[first:]), isVisible)
	roomRows = []string{""} // screen row 0 holds the header, not a room
	row := func(room, text string) {
		f.Canvas.Put(1, len(roomRows), width-2, f.Theme.Dim, canvas.Shorten(text, width-2))
		roomRows = append(roomRows, room)
	}
	if first > 0 && height >= minHeightForRoomCount {
		if room := f.drawPointer("↑", above, len(roomRows), width); room != "" {
			row(room, "")
		} else {
			row("", fmt.Sprintf("↑ %d more", len(above)))
		}
	}
	widths := map[string]int{}
	for _, r := range visible {
		widths[r.Name] = width - 4 - canvas.TextWidth(f.roomBadge(r))
	}
	shown := f.RoomLabels(widths, f.listTitle)
	for _, one := range visibleRows {
		if r := one.room; r != nil {
			f.drawRoomRow(r, shown[r.Name], len(roomRows), width-1)
			row(r.Name, "")
			continue
		}
		if one.heading != "" {
			f.drawHeading(one.heading, len(roomRows), width-1)
		}
		row("", "")
	}
	if !more {
		return roomRows
	}
	if room := f.drawPointer("↓", below, len(roomRows), width); room != "" {
		return append(roomRows, room)
	}
	others := len(f.State.Rooms) - len(above) - len(visible)
	text := f.moreRoomsFooter(others)
	if canvas.TextWidth(text) > width-3 {
		text = fmt.Sprintf("+%d", others) + f.Hint(" ", "palette", "")
	}
	row("", text)
	return roomRows
}

// The claims of rooms to a row of a list that is too long for the screen, strongest first.
const (
	claimActive = iota
	claimForUser
	claimUnread
	claimNone
)

func (f *Frame) claimOf(r *state.Room) int {
	switch {
	case r.Name == f.State.Active:
		return claimActive
	case r.ForUser() > 0:
		return claimForUser
	case r.Unread() > 0 && r.Level != state.NotifyNone:
		return claimUnread
	}
	return claimNone
}

// withUnreadRooms returns the rows to display in place of window, which is a part of the list mine. Unread rooms from
// beyond its edges displace its last rooms with a weaker claim. All rooms keep their order.
func (f *Frame) withUnreadRooms(mine []*state.Room, window []listRow, hasHeadings bool) []listRow {
	inWindow := roomsIn(window)
	unread := slices.DeleteFunc(slices.Clone(mine), func(r *state.Room) bool {
		return f.claimOf(r) == claimNone || slices.Contains(inWindow, r)
	})
	if len(unread) == 0 {
		return window
	}
	ranked := append(inWindow, unread...)
	slices.SortStableFunc(ranked, func(a, b *state.Room) int { return f.claimOf(a) - f.claimOf(b) })
	for n := min(len(ranked), len(window)); n > 0; n-- { // Headings take some of the rows.
		chosen := slices.DeleteFunc(slices.Clone(mine), func(r *state.Room) bool { return !slices.Contains(ranked[:n], r) })
		if rows := f.roomListRows(chosen, hasHeadings, 0); len(rows) <= len(window) {
			return rows
		}
	}
	return window
}

// drawHeading draws a section's title on a rule in row y, in width columns.
func (f *Frame) drawHeading(title string, y, width int) {
	f.Canvas.Fill(0, y, width, 1, f.Theme.Dim, "─")
	f.Canvas.Put(1, y, width-1, f.Theme.Dim, canvas.Shorten(title, width-1)+" ")
}

// drawPointer draws in row y how many messages address the user in the rooms beyond an edge of the list, and returns
// the first of those rooms. If there is none, it draws nothing and returns "".
func (f *Frame) drawPointer(arrow string, beyond []*state.Room, y, width int) (room string) {
	total := 0
	for _, r := range beyond {
		if n := r.ForUser(); n > 0 {
			room, total = cmp.Or(room, r.Name), total+n
		}
	}
	if room != "" {
		badge := "@" + state.Count(total)
		name := canvas.Shorten(arrow+" "+f.State.ShortTitle(room), width-4-len(badge))
		f.Canvas.Put(1, y, width-2, f.Theme.Mention, name)
		f.Canvas.Put(width-2-len(badge), y, len(badge), f.Theme.Mention, badge)
	}
	return room
}

// roomBadge returns the unread badge of a room in the room list. For an inactive room it instead indicates a failed
// message or, if nothing is unread, a draft.
func (f *Frame) roomBadge(r *state.Room) string {
	badge := r.Badge()
	switch {
	case r.Name == f.State.Active:
	case slices.ContainsFunc(r.Waiting, func(l state.Line) bool { return l.Mark == state.Failed }):
		return string(state.Failed)
	case r.Unread() == 0 && r.Mentions() == 0 && !comms.IsBlank(r.Draft.Own()):
		return "…"
	}
	return badge
}

// drawRoomRow draws one room of the list in row y, in width columns.
func (f *Frame) drawRoomRow(r *state.Room, name string, y, width int) {
	style, badgeStyle, keyStyle := f.Theme.Plain, f.Theme.Bold, f.Theme.Dim
	switch {
	case r.Name == f.State.Active:
		style, badgeStyle, keyStyle = f.Theme.Selected, f.Theme.Selected, f.Theme.Selected
		f.Canvas.Fill(0, y, width, 1, style, " ")
	case r.ForUser() > 0:
		style, badgeStyle = f.Theme.Mention, f.Theme.Mention
	case r.Level == state.NotifyNone:
		style, badgeStyle = f.Theme.Dim, f.Theme.Dim
	case r.Unread() > 0:
		style = f.Theme.Bold
	default:
		badgeStyle = f.Theme.Dim
	}
	badge := f.roomBadge(r)
	if badge == string(state.Failed) {
		badgeStyle = f.Theme.Bad
	}
	if f.State.HasOutsiders(r) { // A narrow list has no space for the word.
		f.Canvas.Put(0, y, 1, f.Theme.Warn, "◆")
	}
	after := f.Canvas.Put(1, y, width-1, style, name)
	if key := f.roomKey(r.Name); after+len(key)+canvas.TextWidth(badge) < width-1 && name == f.listTitle(r.Name) {
		f.Canvas.Put(after, y, len(key), keyStyle, key)
	}
	f.Canvas.Put(width-1-canvas.TextWidth(badge), y, len(badge), badgeStyle, badge)
}

// visibleRooms returns the range [first, last) of the n rooms that fit into rows rows, including the active room. If
// the list is scrolled, it reserves a row for the count of rooms above. If possible, the range still begins at previous,
// so that a click on a room does not move the list.
func visibleRooms(n, rows, active, previous int) (first, last int) {
	rows = max(rows, 0)
	end := previous + rows - 1
	switch {
	case previous > 0 && previous <= active && active < end && end <= n && n > rows:
		return previous, end
	case n <= rows || active < rows:
		return 0, min(n, rows)
	case rows < minHeightForRoomCount-1:
		return active + 1 - rows, active + 1
	}
	rows--
	last = min(n, active+2) // also show the room after the active one
	return last - rows, last
}

// minForYou is the minimum width at which the right pane shows the "for you" list.
const minForYou = 24

// DrawRightPane draws the right pane at column x, in the rows above bottom: the user list and, below them, the "for
// you" list of mentions and direct messages in other rooms.
func (f *Frame) DrawRightPane(r *state.Room, x, width, bottom int) {
	f.Canvas.Fill(x, 1, 1, bottom-1, f.Theme.Dim, "│")
	if mentions := f.mentionsElsewhere(); width >= minForYou && len(mentions) > 0 {
		top := min(1+len(f.paneUsers(r))+1, bottom/2)
		f.drawMentionList(mentions, x, top, width, bottom)
		bottom = top - 1
	}
	f.drawPeople(r, x, width, bottom)
}

// maxSortedUsers is the number of users above which the pane sorts by username, so that it needs only the display names
// that it shows.
const maxSortedUsers = 200

// paneUsers returns the rows of the user list: the participants and, after an empty name, the room's other
// members.
func (f *Frame) paneUsers(r *state.Room) []string {
	sorted := func(users []string) []string {
		if len(users) > maxSortedUsers {
			return users
		}
		return slices.SortedStableFunc(slices.Values(users), func(a, b string) int {
			return strings.Compare(strings.ToLower(f.State.Profiles.Name(a)), strings.ToLower(f.State.Profiles.Name(b)))
		})
	}
	if absent, _ := f.State.Absent(r); len(absent) > 0 && r.Joined {
		return slices.Concat(sorted(r.Users), []string{""}, sorted(absent))
	}
	return sorted(r.Users)
}

// drawPeople draws the user list from column x on, in the rows above bottom.
func (f *Frame) drawPeople(r *state.Room, x, width, bottom int) {
	users, space := f.paneUsers(r), width-3
	if rows := max(0, bottom-1); len(users) > rows && rows > 0 {
		absent, unlisted := f.State.Absent(r)
		total := max(r.Count, len(r.Users)+len(absent)+unlisted)
		users = users[:rows-1]
		listed := len(slices.DeleteFunc(slices.Clone(users), func(user string) bool { return user == "" }))
		f.Canvas.Put(x+2, rows, width-2, f.Theme.Dim, fmt.Sprintf("and %d more", total-listed))
	} else if rows == 0 {
		return
	}
	names := make([]string, len(users))
	for i, user := range users {
		if names[i] = f.State.Profiles.Name(user); canvas.TextWidth(names[i]) > space {
			names[i] = f.State.Profiles.ShortName(user)
		}
		names[i], _ = people.CutMark(names[i])
	}
	shown := canvas.ShortNames(names, space)
	for i, user := range users {
		if user == "" {
			f.Canvas.Rule(x+2, 1+i, space, f.Theme.Dim, "not here")
			continue
		}
		mark := strings.TrimPrefix(f.State.MarkedUser(user), user)
		mark = canvas.FitMark(mark, shown[names[i]], space)
		name := canvas.Shorten(textio.OneLine(shown[names[i]]), space-len(mark))
		if handle := f.handle(user, names[i]); canvas.TextWidth(name+handle+mark) <= space {
			mark = handle + mark
		}
		style := f.Theme.Dim
		if r.Users.Has(user) {
			style = f.AuthorStyle(user, f.State.IsGuestIn(r.Name, user))
		}
		f.Canvas.Put(f.Canvas.Put(x+2, 1+i, width-2, style, name), 1+i, len(mark), f.Theme.Dim, mark)
	}
}

// handle returns " @user" for display after a name, unless that name already shows the username.
func (f *Frame) handle(user, name string) string {
	name, _ = people.CutMark(name)
	if strings.EqualFold(name, user) || strings.HasPrefix(name, user+" (") {
		return ""
	}
	return " @" + user
}

// roomKey returns " @user" for a direct conversation whose title lacks the username, and any other room's mark.
func (f *Frame) roomKey(room string) string {
	if !state.IsConversation(room) {
		return f.State.RoomMark(f.State.Room(room))
	}
	return f.handle(comms.RoomTitle(room, f.State.User), f.State.ListTitle(room))
}

// forYouRows is the maximum number of text rows per message in the "for you" list.
const forYouRows = 3

// mention is a message that mentions the user, or a direct message.
type mention struct {
	room *state.Room
	line state.Line
}

// mentionsElsewhere returns the mentions in other rooms, newest first. Each direct conversation contributes only its
// newest message.
func (f *Frame) mentionsElsewhere() (mentions []mention) {
	for _, r := range f.State.Rooms {
		if r.Name == f.State.Active {
			continue
		}
		lines := slices.DeleteFunc(slices.Clone(r.ForYou), f.State.Personal.Hides)
		if r.IsDirect() {
			lines = lines[max(0, len(lines)-1):]
		}
		for _, l := range lines {
			mentions = append(mentions, mention{r, l})
		}
	}
	slices.SortFunc(mentions, func(a, b mention) int { return cmp.Compare(b.line.Time, a.line.Time) })
	return mentions
}

// drawMentionList draws the "for you" list at column x, between the rows top and bottom.
func (f *Frame) drawMentionList(mentions []mention, x, top, width, bottom int) {
	f.Canvas.Put(x+2, top, width-3, f.Theme.Dim, "for you")
	y := top + 1
	for _, c := range mentions {
		rows := canvas.FirstRows(canvas.Wrap(markup.Excerpt(c.line.Record, maxExcerpt), width-5), forYouRows)
		if y+len(rows) >= bottom {
			return
		}
		when, style := f.Clock(c.line.At()), f.Theme.Dim
		if !f.SameDay(c.line.At(), f.State.Now) {
			when = f.Local(c.line.At()).Format("2 Jan")
		}
		if _, isUnread := f.State.Item(c.room.Name, c.line.Seq); isUnread {
			style = f.Theme.Mention
		}
		after := f.Canvas.Put(x+2, y, width-3, f.Theme.Dim, when+" ")
		after = f.Canvas.Put(after, y, x+width-1-after, style, canvas.Shorten(f.State.DisplayName(c.room.Name), x+width-1-after)+" ")
		if !state.IsConversation(c.room.Name) { // a direct conversation's label already names the author
			remaining := x + width - 1 - after
			authorText := canvas.Shorten(textio.OneLine(f.State.MarkedAuthor(c.line)), remaining)
			f.Canvas.Put(after, y, remaining, f.AuthorStyle(c.line.User, f.State.Guest(c.line)), authorText)
		}
		for i, text := range rows {
			f.Canvas.Put(x+4, y+1+i, width-5, f.Theme.Plain, text)
		}
		y += len(rows) + 1
	}
}

// DrawBorderJunctions draws the junctions of the pane borders with the rule below them.
func (f *Frame) DrawBorderJunctions(y int, style tcell.Style, at ...int) {
	for _, x := range at {
		f.Canvas.Set(x, y, 1, "┴", style) // for a hidden pane, x is off the screen and nothing is drawn
	}
}
