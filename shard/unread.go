package shard

import (
	"context"
	"slices"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/shard/searchindex"
	"positivity-exchange/shard/stored"
)

// An UnreadList has at most this many items and ranges, which keeps it within a frame.
const (
	maxListedItems  = 400
	maxListedRanges = 4000
)

// reader returns a user as the attention rule needs it, without the settings of the account.
func (s *Server) reader(user string) attention.Reader {
	return attention.Reader{User: user, IsPrivateServer: s.opts.Accounts.Private()}
}

// listUnread responds with the unread messages of as many of the requested rooms as fit into one response.
func (req request) listUnread(c comms.ListUnread) {
	queries := map[string]comms.UnreadQuery{}
	var cursors []comms.SearchCursor
	for _, q := range c.Rooms {
		queries[q.Room] = q
		cursors = append(cursors, comms.SearchCursor{Room: q.Room})
	}
	reader := req.session.server.reader(req.actor.User)
	reader.Words, reader.Ignored = c.Words, c.Ignored
	others := comms.JoinSearchCursors(cursors[1:])
	req.startSearch(cursors[0], others, func(ctx context.Context, rooms []searchedRoom, deadline time.Time) (logPage, error) {
		page := make(unreadPage, len(rooms))
		items, ranges := 0, 0
		loadRooms := sync.OnceValues(func() ([]string, error) {
			personal, err := stored.Facts(ctx, req.session.server.opts.Log, comms.PersonalRoom(reader.User))
			return attention.NewReader(reader.User, personal.Set, reader.IsPrivateServer).Rooms, err
		})
		for i, room := range rooms {
			isFull := items >= maxListedItems || ranges >= maxListedRanges || time.Now().After(deadline)
			if i > 0 && isFull {
				break
			}
			found, err := room.records.Unread(ctx, searchindex.UnreadQuery{
				UnreadQuery: queries[room.name], Reader: reader, IsDirect: room.isDirect, ThreadsSince: c.ThreadsSince,
				MaxItems: maxListedItems - items, Deadline: deadline, LoadRooms: loadRooms,
			})
			if err != nil && i == 0 {
				return nil, err
			}
			if err == nil { // The client gets the error of another room by asking for it separately.
				page[i] = &found
				items, ranges = items+len(found.Items), ranges+len(found.News)
			}
		}
		return page, nil
	})
}

// unreadPage is the logPage for ListUnread. An omitted room is nil.
type unreadPage []*comms.RoomUnread

// update implements logPage. It ends the result before the first item whose text has changed, so the client asks again.
func (p unreadPage) update(i int, since *pendingRead) {
	if p[i] == nil {
		return
	}
	at := slices.IndexFunc(p[i].Items, func(item comms.UnreadItem) bool {
		return since.changed[item.Seq].Seq != 0 || since.changed[item.Message].Seq != 0
	})
	if at >= 0 {
		p[i].To, p[i].Items = p[i].Items[at].Seq-1, p[i].Items[:at]
		p[i].News = p[i].News.Within(comms.Span{1, p[i].To})
	}
}

// omit implements logPage.
func (p unreadPage) omit(i int) { p[i] = nil }

// event implements logPage.
func (p unreadPage) event() comms.Event {
	list := comms.UnreadList{Room: p[0].Room}
	for _, room := range p {
		if room != nil {
			list.Rooms = append(list.Rooms, *room)
		}
	}
	return list
}
