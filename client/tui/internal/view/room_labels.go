package view

import (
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

// RoomLabels returns a label of at most width columns for each room. title returns a room's full label. Rooms that
// would look the same are numbered.
func (f *Frame) RoomLabels(rooms []string, width int, title func(room string) string) map[string]string {
	titles := make([]string, len(rooms))
	for i, room := range rooms {
		titles[i] = textio.OneLine(title(room))
		if canvas.TextWidth(titles[i]) > width && f.State.Recipients(room) != nil {
			prefix := strings.TrimSuffix(titles[i], f.State.ListTitle(room))
			titles[i] = prefix + f.abbreviate(room, width-len(prefix))
		}
	}
	short, labels, alike := canvas.ShortNames(titles, width), map[string]string{}, map[string][]string{}
	for i, room := range rooms {
		labels[room] = short[titles[i]]
		alike[labels[room]] = append(alike[labels[room]], room)
	}
	for label, same := range alike {
		if len(same) == 1 {
			continue
		}
		slices.Sort(same) // The numbers do not change with the order of the list.
		for i, room := range same {
			number := strconv.Itoa(i + 1)
			labels[room] = canvas.Shorten(label+" ", width-len(number)) + number
		}
	}
	return labels
}

// abbreviate returns a short title for a direct conversation or a group. It shortens the longest names of a group
// first, so that every member stays recognizable: "LeM,No,Pr" for Lena Meyer, Noor and Priya.
func (f *Frame) abbreviate(room string, width int) string {
	title := f.State.ShortTitle(room)
	names := strings.Split(title, ", ")
	if canvas.TextWidth(title) <= width || len(f.State.Recipients(room)) == 1 {
		return title
	}
	letters, initials := make([][]string, len(names)), make([]string, len(names))
	for i, name := range names {
		name, _ = people.CutMark(name) // The room's header has space for the marks.
		words := strings.Fields(name)
		letters[i] = graphemes(words[0])
		if len(words) > 1 { // ShortTitle has kept the last name because the first is ambiguous.
			initials[i] = graphemes(words[len(words)-1])[0]
		}
	}
	for {
		longest := 0
		for i := range names {
			names[i] = strings.Join(letters[i], "") + initials[i]
			if len(letters[i]) >= len(letters[longest]) {
				longest = i
			}
		}
		title = strings.Join(names, ",")
		if canvas.TextWidth(title) <= width || len(letters[longest]) == 1 {
			return title
		}
		letters[longest] = letters[longest][:len(letters[longest])-1]
	}
}

func graphemes(text string) (all []string) {
	for cluster := range canvas.Clusters(text) {
		all = append(all, cluster)
	}
	return all
}
