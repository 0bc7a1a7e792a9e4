package chat

import (
	"cmp"
	"fmt"

	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
)

// This file keeps the list above the terminal's input current, and loads what the state lacks for it; see state.List.

// OpenList shows a list above the input. room is that of state.ListUsers.
func (c *Controller) OpenList(kind state.ListKind, room string) {
	c.st.List = state.List{Kind: kind, OpenedIn: c.st.Active, Room: room}
	if kind == state.ListUsers {
		c.FindMembers(state.MembersQuery{Room: room}, false)
	}
}

// CloseList removes the list, and returns the keys to the input.
func (c *Controller) CloseList() {
	c.st.List = state.List{}
	if c.st.Overlay == state.OverlayList {
		c.st.Overlay = state.OverlayNone
	}
}

// ListContent returns the rows of the open list that match a filter, and requests what is missing.
func (c *Controller) ListContent(filter string) state.ListContent {
	list := c.st.List
	switch r := c.st.Room(list.Room); {
	case list.OpenedIn != c.st.Active:
	case list.Kind == state.ListScheduled:
		return c.scheduledList(filter)
	case list.Kind == state.ListUsers && r != nil && (r.Joined || r.Place > 0):
		c.loadListedUsers(r.Name, filter)
		return c.st.UserList(c.st.Room(list.Room), filter)
	}
	c.CloseList()
	return state.ListContent{}
}

func (c *Controller) loadListedUsers(room, filter string) {
	query := state.MembersQuery{Room: room}
	if c.st.MembersOf(room).IsPartial {
		query.Text = filter
	}
	if !c.st.Members[query].IsLoaded {
		c.FindMembers(query, false)
	}
	if c.CanQuery("") {
		c.findBots(room)
	}
}

func (c *Controller) scheduledList(filter string) state.ListContent {
	rows := c.ScheduledRows(c.ClockLayout())
	list := state.ListContent{Title: state.Plural(len(rows), "scheduled message")}
	if rows == nil {
		list.Notes = []string{"/schedule TIME: TEXT adds one"}
	}
	for _, row := range rows {
		number, detail := fmt.Sprint(row.Seq), textio.JoinParts(row.Status, row.Reply)
		item := state.ListRow{ID: number, Cells: []string{number + ".", cmp.Or(row.Text, "loading…")}, Detail: detail}
		if row.HasNote {
			item.Editable = row.Text
		}
		if HasWords(filter, row.Text, detail) {
			list.Rows = append(list.Rows, item)
		}
	}
	return list
}
