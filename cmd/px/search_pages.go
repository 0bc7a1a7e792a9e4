package main

import (
	"context"
	"sync"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// sampledRooms is how many rooms a search locates in order to find the shards.
const sampledRooms = 20

// searchPager returns the pages of one search in several rooms, one room after another. Each request also covers the
// later rooms of its shard, so a rare word takes one request for each shard.
type searchPager struct {
	session *client.Session
	later   []comms.Room                // the rooms after the current one
	ahead   map[string]comms.SearchPage // what has been found in those; nil before askAllShards
}

// next returns the page for q. It may have more records than q.Limit.
func (p *searchPager) next(ctx context.Context, q comms.SearchRoom) (comms.SearchPage, error) {
	if page, isFetched := p.ahead[q.Room]; isFetched {
		delete(p.ahead, q.Room)
		return page, nil
	}
	page, err := p.session.Search(ctx, p.withLaterRooms(q))
	for _, also := range page.Also {
		also.Records = append(p.ahead[also.Room].Records, also.Records...)
		p.ahead[also.Room] = also
	}
	return page, err
}

// withLaterRooms extends q to the unfinished later rooms, unless a page of their results is already waiting.
func (p *searchPager) withLaterRooms(q comms.SearchRoom) comms.SearchRoom {
	var cursors []comms.SearchCursor
	waiting := 0
	for _, room := range p.later {
		page := p.ahead[room.Name]
		waiting += len(page.Records)
		if page.From != 1 && room.Name != q.Room {
			cursors = append(cursors, comms.SearchCursor{Room: room.Name, Before: page.From})
		}
	}
	if waiting < q.Limit {
		q.Also = comms.JoinSearchCursors(cursors)
	}
	return q
}

// askAllShards fetches the first pages of the later rooms concurrently, once. A room that it misses is searched in its
// turn, which also reports any error.
func (p *searchPager) askAllShards(ctx context.Context, q comms.SearchRoom) {
	if p.ahead != nil {
		return
	}
	p.ahead = map[string]comms.SearchPage{}
	ctx, cancel := context.WithTimeout(ctx, 3*comms.SearchTime)
	defer cancel()
	pages, isAsked := make([]comms.SearchPage, min(len(p.later), sampledRooms)), map[string]bool{}
	var requests sync.WaitGroup
	for i := range pages {
		q.Room = p.later[i].Name
		if at, err := p.session.Where(ctx, q.Room); err == nil && !isAsked[at.Shard] {
			isAsked[at.Shard] = true
			request := p.withLaterRooms(q)
			requests.Go(func() { pages[i], _ = p.session.Search(ctx, request) })
		}
	}
	requests.Wait()
	for _, first := range pages {
		for _, page := range append(first.Also, first) {
			p.ahead[page.Room] = page
		}
	}
}
