package client

import (
	"context"

	"positivity-exchange/comms"
)

// People looks up accounts by username, or returns one page of the accounts that match a query; see comms.ListPeople.
// Older routers reject the request with comms.CodeUnknownType.
func (s *Session) People(ctx context.Context, q comms.ListPeople) (comms.PeopleList, error) {
	q.Tag = newTag()
	list, err := ask[comms.PeopleList](ctx, s, &query{request: request{command: q, tag: q.Tag}})
	if err == nil && list.In != q.In {
		const why = "the server runs an older version of px, which cannot list the members of a public room"
		return comms.PeopleList{}, refusedBy(comms.Error{Code: comms.CodeUnknownType, Message: why})
	}
	return list, err
}
