package chat

import (
	"slices"
	"strings"

	"positivity-exchange/client/access"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/comms/wsconn"
)

// An invitation or device link stays in the server field of the connect page until the login succeeds. Its code is
// thus never sent to another server that the user enters.

// moveLinkToServerField moves a link that the user has entered in the name field, unless the server is fixed or the
// user has chosen a router. state.Connect.Who then uses only the link's code.
func (c *Controller) moveLinkToServerField() {
	page := &c.st.Connect
	words, server := strings.Fields(page.Name.String()), page.Router.String()
	i := slices.IndexFunc(words, wsconn.IsURL)
	if i < 0 {
		return
	}
	link, err := access.ParseLink(words[i])
	isDefault := c.opts.RoutersAreDefault && server == strings.Join(c.opts.Routers, ",")
	switch {
	case err != nil:
	case isDefault || server == "" || wsconn.IsURL(server):
		page.Router = lineedit.NewInput(words[i])
		page.Name = lineedit.NewInput(strings.Join(slices.Delete(words, i, i+1), " "))
	case len(words) == 1 && link.User != "":
		page.Name = lineedit.NewInput(link.User + " " + link.Code)
	}
}

// serverLink returns the link in the server field, or the zero Link.
func (c *Controller) serverLink() access.Link {
	link, _ := access.ParseLink(c.st.Connect.Router.String()) // startLogin reports an invalid address.
	return link
}
