package people

import (
	"context"
	"errors"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// MaxFound is how many users a search returns.
const MaxFound = 100

// Found is the result of a search.
type Found struct {
	Users     []string // sorted
	More      bool     // more than MaxFound accounts match
	ExactOnly bool     // the user may not search the directory, so only a complete username is found
}

// Search finds the users whose username or display name matches text, and stores their profiles. It omits blocked
// accounts and bots, which cannot read messages.
func (c *Cache) Search(ctx context.Context, directory Directory, text string) (found Found, err error) {
	text = strings.ToValidUTF8(text[:min(len(text), comms.MaxDescription)], "")
	list, err := directory.People(ctx, comms.ListPeople{Query: strings.Join(strings.Fields(text), " "), Limit: MaxFound})
	if hasCode(err, comms.CodeNotAllowed) {
		found.ExactOnly, err = true, nil
		if user := strings.ToLower(strings.TrimPrefix(strings.TrimSpace(text), "@")); comms.CheckOwnName(user) == nil {
			list, err = directory.People(ctx, comms.ListPeople{Users: []string{user}})
		}
	}
	if hasCode(err, comms.CodeUnknownType) {
		return Found{ExactOnly: true}, nil
	}
	for _, p := range list.People {
		if !p.Blocked && !p.Bot {
			found.Users = append(found.Users, p.User)
		}
	}
	found.More = list.Next != ""
	c.store(found.Users, list.People)
	return found, err
}

// hasCode reports whether err is a server's refusal with the code.
func hasCode(err error, code string) bool {
	refused, ok := errors.AsType[*client.RefusedError](err)
	return ok && refused.Code == code
}
