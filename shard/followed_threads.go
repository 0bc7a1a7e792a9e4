package shard

import (
	"context"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/resources/textfile"
	"positivity-exchange/shard/searchindex"
	"positivity-exchange/shard/stored"
)

// These limits keep a page of followed threads within a frame, and let it cover several rooms.
const (
	maxFollowed       = 100
	maxFollowedInRoom = 25
	maxFollowedText   = 500
)

// listFollowed responds to a SearchRoom that has Followed set.
func (req request) listFollowed(c comms.SearchRoom) {
	s := req.session.server
	// A cursor selects threads, and must not hide their newer replies, so the rooms are entered without one.
	before := map[string]uint64{c.Room: c.Before}
	others, _ := c.Also.Split() // Decoding has checked the list.
	for i, cursor := range others {
		before[cursor.Room], others[i].Before = cursor.Before, 0
	}
	search := func(ctx context.Context, rooms []searchedRoom, deadline time.Time) (logPage, error) {
		personal, err := stored.Facts(ctx, s.opts.Log, comms.PersonalRoom(req.actor.User))
		if err != nil {
			return nil, err
		}
		pages, space := make(followedPages, len(rooms)), min(c.Limit, maxFollowed)
		for i, room := range rooms {
			if isFull := space == 0 || time.Now().After(deadline); isFull && i > 0 {
				break
			}
			q := s.followedQuery(req.actor.User, room.name, personal.Set)
			q.Before, q.Since = before[room.name], c.Since
			q.Limit, q.Deadline = min(space, maxFollowedInRoom), deadline
			page, err := room.records.Followed(ctx, q)
			if err != nil && i == 0 {
				return nil, err
			}
			if err == nil { // The client gets the error of another room by asking for it separately.
				page.Epoch = room.epoch
				pages[i] = &page
				space -= len(page.Followed)
			}
		}
		return pages, nil
	}
	req.startSearch(comms.SearchCursor{Room: c.Room}, comms.JoinSearchCursors(others), search)
}

// followedQuery returns the query for a user with these account settings.
func (s *Server) followedQuery(user, room string, personal map[string]string) searchindex.FollowedQuery {
	reader := attention.NewReader(user, personal, s.opts.Accounts.Private())
	q := searchindex.FollowedQuery{Reader: reader, Choices: map[uint64]comms.ThreadChoice{}}
	choicePrefix := comms.FactFollow + room + "."
	for key, value := range personal {
		if strings.HasPrefix(key, choicePrefix) {
			_, choice, _ := comms.Fact{Key: key, Value: value}.ThreadChoice()
			q.Choices[choice.Root] = choice
		}
	}
	return q
}

// followedPages is the logPage for listFollowed. An omitted room is nil.
type followedPages []*comms.SearchPage

// update implements logPage.
func (p followedPages) update(i int, since *pendingRead) {
	p.eachMessage(i, func(rec *comms.Record) {
		if changed := since.changed[rec.Seq]; changed.IsDeleted() {
			rec.Content = ""
		} else if changed.Seq != 0 {
			rec.Content = changed.Words()
		}
	})
}

func (p followedPages) eachMessage(i int, visit func(*comms.Record)) {
	if p[i] == nil {
		return
	}
	for at := range p[i].Followed {
		visit(&p[i].Followed[at].Root)
		visit(&p[i].Followed[at].Newest)
	}
}

// omit implements logPage.
func (p followedPages) omit(i int) { p[i] = nil }

// event implements logPage.
func (p followedPages) event() comms.Event {
	var pages []comms.SearchPage
	for i, page := range p {
		p.eachMessage(i, func(rec *comms.Record) {
			_, text, _ := rec.Answer()
			rec.Content, rec.Fields = textfile.Shorten(text, maxFollowedText, "…"), ""
		})
		if page != nil {
			pages = append(pages, *page)
		}
	}
	pages[0].Also = pages[1:]
	return pages[0]
}
