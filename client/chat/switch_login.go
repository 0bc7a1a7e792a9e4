package chat

import (
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
)

// endSession ends the session before another login. Unsent messages are kept for the next session.
func (c *Controller) endSession() {
	c.input.failAll()
	c.queue.abandon()
	c.leaving = nil
	c.persist.closeSession()
	c.session, c.sessionEvents = nil, nil
	*c.st = c.st.LoggedOut()
	c.links.reset()
	c.listed = nil
}

// Connect shows the connect page, where the user chooses another name or server. Drafts and unsent messages stay with
// the name and cluster for which they were written.
func (c *Controller) Connect(server string) bool {
	switch {
	case server != "" && c.opts.RunsCluster:
		return c.refuse("cannot switch servers, because this process also runs the cluster; to use another server, run px client in a second terminal")
	case server != "" && c.opts.Remote:
		return c.refuse("cannot switch servers in this session%s", c.st.Advice("; run px client on your own device", ""))
	}
	c.input.failAll()
	c.cancelLogin()
	if c.session != nil {
		c.endSession()
	}
	// No profile is open, as for a guest, so closing one will not clear these rooms. Clear them here.
	if c.persist.saver == nil {
		c.st.RoomList = c.st.Empty()
		c.st.Pending.Discard()
	}
	page := &c.st.Connect
	if c.st.Page, page.Busy, page.Error, page.Taken = state.PageConnect, false, "", ""; server != "" {
		page.Router = lineedit.NewInput(server)
	}
	page.GoTo(state.FieldName)
	return true
}
