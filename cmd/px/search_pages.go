package main

import (
	"context"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// searchPager returns the pages of one search in several rooms, one room after another. Each request also covers the
// later rooms of its shard, so a rare word takes one request for each shard.
type searchPager struct {
	session *client.Session
	later   []comms.Room                // the rooms after the current one
	ahead   map[string]comms.SearchPage // what has been found in those
	records int                         // in ahead
}

// next returns the page for q. It may have more records than q.Limit.
func (p *searchPager) next(ctx context.Context, q comms.SearchRoom) (comms.SearchPage, error) {
	if page, isFetched := p.ahead[q.Room]; isFetched {
		delete(p.ahead, q.Room)
		p.records -= len(page.Records)
		return page, nil
	}
	var cursors []comms.SearchCursor
	for _, room := range p.later {
		if before := p.ahead[room.Name].From; before != 1 && p.records < q.Limit {
			cursors = append(cursors, comms.SearchCursor{Room: room.Name, Before: before})
		}
	}
	q.Also = comms.JoinSearchCursors(cursors)
	page, err := p.session.Search(ctx, q)
	for _, also := range page.Also {
		p.records += len(also.Records)
		also.Records = append(p.ahead[also.Room].Records, also.Records...)
		p.ahead[also.Room] = also
	}
	return page, err
}
