package main

import (
	"context"
	"sync"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// sampledRooms is how many rooms a search locates in order to find the shards.
const sampledRooms = 20

// searchPager returns the pages of one search in several rooms, one room after another. The first request to a shard covers
// all its rooms, which suffices for a rare word. Later ones do not, because a busy shard would spend their time limit on
// opening the rooms.
type searchPager struct {
	session *client.Session
	rooms   []comms.Room                // for askAllShards
	ahead   map[string]comms.SearchPage // their first pages; nil before askAllShards
}

// next returns the page for q. It may have more records than q.Limit.
func (p *searchPager) next(ctx context.Context, q comms.SearchRoom) (comms.SearchPage, error) {
	if page, isFetched := p.ahead[q.Room]; isFetched {
		delete(p.ahead, q.Room)
		return page, nil
	}
	return p.session.Search(ctx, q)
}

// forAllRooms extends q to the other rooms.
func (p *searchPager) forAllRooms(q comms.SearchRoom) comms.SearchRoom {
	var cursors []comms.SearchCursor
	for _, room := range p.rooms {
		if room.Name != q.Room {
			cursors = append(cursors, comms.SearchCursor{Room: room.Name})
		}
	}
	q.Also = comms.JoinSearchCursors(cursors)
	return q
}

// askAllShards fetches the first pages of the rooms concurrently, once. A room that it misses is searched in its
// turn, which also reports any error.
func (p *searchPager) askAllShards(ctx context.Context, q comms.SearchRoom) {
	if p.ahead != nil {
		return
	}
	p.ahead = map[string]comms.SearchPage{}
	ctx, cancel := context.WithTimeout(ctx, 3*comms.SearchTime)
	defer cancel()
	pages, isAsked := make([]comms.SearchPage, min(len(p.rooms), sampledRooms)), map[string]bool{}
	var requests sync.WaitGroup
	for i := range pages {
		q.Room = p.rooms[i].Name
		if at, err := p.session.Where(ctx, q.Room); err == nil && !isAsked[at.Shard] {
			isAsked[at.Shard] = true
			request := p.forAllRooms(q)
			requests.Go(func() {
				defer contain.Guard(ctx)
				pages[i], _ = p.session.Search(ctx, request)
			})
		}
	}
	requests.Wait()
	for _, first := range pages {
		for _, page := range append(first.Also, first) {
			p.ahead[page.Room] = page
		}
	}
}
