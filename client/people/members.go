package people

import (
	"context"

	"positivity-exchange/comms"
)

// Members returns the first page of the members of a public room whose names match text. It stores the first profiles.
func (c *Cache) Members(ctx context.Context, directory Directory, room, text string) (users []string, list comms.PeopleList, err error) {
	list, err = directory.People(ctx, comms.ListPeople{In: room, Query: asQuery(text)})
	for _, p := range list.People {
		users = append(users, p.User)
	}
	c.store(users[:min(len(users), MaxFound)], list.People)
	return users, list, err
}
