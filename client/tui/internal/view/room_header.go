package view

import (
	"fmt"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/comms"
)

// DrawHeader draws the room's name and topic, its shard, the team's name, the notification level, retention and
// presence. Presence is the number of users or, in a direct conversation, whether the other user is online. A narrow
// screen shows the unread totals of all rooms instead.
func (f *Frame) DrawHeader(r *state.Room, w int) {
	counts, isNarrow := "", f.Canvas.Width < Narrow
	if isNarrow {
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
		if members := f.State.MemberCount(r); members > r.Count {
			counts = fmt.Sprintf("%d members, %s", members, counts)
		}
	}
	if r.Keeps > 0 && !isNarrow {
		counts = "retention " + comms.InWords(r.Keeps) + "  " + counts
	}
	if r.Level == state.NotifyNone {
		counts = "notify off  " + counts
	} else if r.Level == state.NotifyMentions && !isNarrow {
		counts = "mentions only  " + counts
	} else if r.Level == state.NotifyAlways && !isNarrow {
		counts = "notify always  " + counts
	}
	if f.State.IsTeam(r.Name) && !isNarrow {
		counts = "team  " + counts
	}
	end := w - 1 - len(counts) // leave one space between the topic and the counts at the right
	title, subtitle := textio.OneLine(f.State.DisplayName(r.Name)), textio.OneLine(f.State.Subtitle(r))
	key := f.roomKey(r.Name) // what users type for the room, if the title does not show it
	if name := f.State.ShortName(r.Name); !strings.EqualFold(name, f.State.RoomTitle(r.Name)) {
		key = " #" + name + f.State.RoomMark(r)
	}
	if f.State.IsWithoutRoom() {
		title = ""
	}
	if r.Thread.Root != 0 && !f.State.ThreadIsBeside {
		title, subtitle = "Thread in "+title, f.threadHint(r, "returns to the room")
	}
	isServed := r.Joined && r.Link.State != client.LinkReconnecting
	if f.ShowShard && r.Shard != "" && isServed && !isNarrow {
		shard := canvas.Shorten("on "+textio.OneLine(r.Shard), w/4)
		width := canvas.TextWidth(shard)
		f.Canvas.Put(end-width-1, 0, width, f.Theme.Dim, shard)
		end -= width + 3
	}
	if team := canvas.Shorten(f.State.TeamName(), w/4); team != "" && !isNarrow {
		width := canvas.TextWidth(team)
		f.Canvas.Put(end-width-1, 0, width, f.Theme.Bold, team)
		end -= width + 3
	}
	key = canvas.Shorten(key, end/2)
	x := f.Canvas.Put(1, 0, end-1, f.Theme.Bold, canvas.Shorten(title, end-1-canvas.TextWidth(key)))
	x = f.Canvas.Put(x, 0, end-x, f.Theme.Dim, key) + 2
	f.Canvas.PutCells(x, 0, end-x, canvas.ShortenCells(f.Theme.Literal(subtitle, f.Theme.Dim, 0, ""), end-x))
	f.Canvas.Put(w-len(counts), 0, len(counts), f.Theme.Plain, counts)
}

// DrawThreadHeader draws the title and the left border of a thread that is beside its room, down to the row bottom.
func (f *Frame) DrawThreadHeader(r *state.Room, c Columns, bottom int) {
	f.Canvas.Fill(c.Rooms-1, 0, 1, bottom, f.Theme.Dim, "│")
	x := f.Canvas.Put(c.Rooms+1, 0, c.Text, f.Theme.Bold, "Thread") + 2
	f.Canvas.Put(x, 0, f.Canvas.Width-x, f.Theme.Dim, f.threadHint(r, "closes it"))
}

// threadHint returns the text after the title of the open thread.
func (f *Frame) threadHint(r *state.Room, escape string) string {
	hint := f.Hint("", "clear", escape)
	if !r.IsDirect() && f.State.Follows(r.Name, r.Thread.Root) {
		hint += " · following"
	}
	return hint
}
