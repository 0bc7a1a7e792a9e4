package view

import (
	"fmt"
	"strings"

	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/comms"
)

// DrawHeader draws the room's name and topic, the team's name, retention and presence. Presence is the number of users
// or, in a direct conversation, whether the other user is online. A narrow screen shows the unread totals of all
// rooms instead.
func (f *Frame) DrawHeader(r *state.Room, w int) {
	counts := ""
	if w < Narrow {
		unread, mentions, _ := f.State.Totals()
		if mentions > 0 {
			counts = "@" + state.Count(mentions) + " "
		}
		if count := state.Count(unread); strings.HasSuffix(count, "+") {
			counts += count + " "
		} else if unread > 0 {
			counts += "+" + count + " "
		}
	} else if state.IsConversation(r.Name) {
		if f.State.SharesRoomWith(comms.RoomTitle(r.Name, f.State.User)) { // without a shared room, the other user's presence is unknown
			counts = "here "
		}
	} else if r.Joined {
		counts = fmt.Sprintf("%d here ", r.Count)
	}
	if r.Keeps > 0 && w >= Narrow {
		counts = "retention " + comms.InWords(r.Keeps) + "  " + counts
	}
	end := w - 1 - len(counts) // leave one space between the topic and the counts at the right
	title, subtitle := f.State.DisplayName(r.Name), textio.OneLine(f.State.Subtitle(r))
	if r.Thread.Root != 0 {
		title, subtitle = "Thread in "+title, f.Hint("", "clear", "returns to the room")
		if !r.IsDirect() && f.State.Follows(r.Name, r.Thread.Root) {
			subtitle += " · following"
		}
	}
	if team := canvas.Shorten(f.State.TeamName(), w/4); team != "" && w >= Narrow {
		width := canvas.TextWidth(team)
		f.Canvas.Put(end-width-1, 0, width, f.Theme.Bold, team)
		end -= width + 3
	}
	x := f.Canvas.Put(1, 0, end-1, f.Theme.Bold, canvas.Shorten(title, end-1)) + 2
	f.Canvas.PutCells(x, 0, end-x, canvas.ShortenCells(f.Theme.Literal(subtitle, f.Theme.Dim, 0, ""), end-x))
	f.Canvas.Put(w-len(counts), 0, len(counts), f.Theme.Plain, counts)
}
