package view

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"positivity-exchange/client/people"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/canvas"
)

// listTitle returns a room's name in the room list, if there is space for all of it.
func (f *Frame) listTitle(room string) string {
	if f.State.Personal.Stars(room) {
		return "*" + f.State.ListTitle(room)
	}
	return f.State.ListTitle(room)
}

// RoomLabels returns a label for each room in widths, of at most that many columns. title returns a room's full label.
// Rooms that would look the same are numbered.
func (f *Frame) RoomLabels(widths map[string]int, title func(room string) string) map[string]string {
	rooms := slices.Sorted(maps.Keys(widths)) // The labels do not change with the order of the list.
	titles := make([]string, len(rooms))
	for i, room := range rooms {
		titles[i] = textio.OneLine(title(room))
		if canvas.TextWidth(titles[i]) > widths[room] && f.State.Recipients(room) != nil {
			prefix := strings.TrimSuffix(titles[i], f.State.ListTitle(room))
			titles[i] = prefix + f.abbreviate(room, widths[room]-len(prefix), titles[:i])
		}
	}
	shortByWidth, labels, alike := map[int]map[string]string{}, map[string]string{}, map[string][]string{}
	for i, room := range rooms {
		width := widths[room]
		if shortByWidth[width] == nil {
			shortByWidth[width] = canvas.ShortNames(titles, width)
		}
		labels[room] = shortByWidth[width][titles[i]]
		alike[labels[room]] = append(alike[labels[room]], room)
	}
	for label, same := range alike {
		if len(same) == 1 {
			continue
		}
		for i, room := range same {
			number := strconv.Itoa(i + 1)
			labels[room] = canvas.Shorten(label+" ", widths[room]-len(number)) + number
		}
	}
	return labels
}

// abbreviate returns a short title for a direct conversation or a group. A group whose names do not fit gets one name and
// the number of its other members: "Lena +2". It prefers a name that fits, and a title that is not taken.
func (f *Frame) abbreviate(room string, width int, taken []string) string {
	title := f.State.ShortTitle(room)
	if canvas.TextWidth(title) <= width || len(f.State.Recipients(room)) == 1 {
		return title
	}
	names := strings.Split(title, ", ")
	for i := range names {
		names[i], _ = people.CutMark(names[i]) // The room's header has space for the marks.
	}
	if all := strings.Join(names, ","); canvas.TextWidth(all) <= width {
		return all
	}
	others := "+" + strconv.Itoa(len(names)-1)
	var titles []string
	for _, name := range names {
		if canvas.TextWidth(name+" "+others) <= width {
			titles = append(titles, name+" "+others)
		} else if canvas.TextWidth(name+others) <= width {
			titles = append(titles, name+others)
		}
	}
	for _, name := range names {
		titles = append(titles, canvas.Shorten(name, max(1, width-len(others)))+others)
	}
	return titles[max(0, slices.IndexFunc(titles, func(title string) bool { return !slices.Contains(taken, title) }))]
}
