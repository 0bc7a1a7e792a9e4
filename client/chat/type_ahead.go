package chat

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// This file serves a terminal whose keys arrive faster than the cluster responds.

// AwaitsResponse reports whether a response of the cluster is about to change the screen.
func (c *Controller) AwaitsResponse() bool {
	if !c.CanQuery("") {
		return false
	}
	r := c.st.Current()
	isOpening := r.Joining || c.st.Destination.IsOpening()
	isLoading := r.Loading || c.history.fillingHole[r.Name]
	return isOpening || isLoading || c.isSearching() || c.st.HasPending() || c.effects.awaited.Load() > 0
}

// AwaitsNames reports whether the name before the cursor may complete differently once the cluster has responded. It
// repeats a search that has timed out.
func (c *Controller) AwaitsNames() bool {
	typed, results := command.TypedUser(c.st.Draft().Before()), c.peopleSearches.results
	if typed == "" {
		return false
	}
	if errors.Is(results[typed].Err, context.DeadlineExceeded) {
		delete(results, typed)
	}
	if _, isKnown := results[typed]; !isKnown && !c.CanQuery("") {
		return true
	}
	mayGainMembers := comms.IsPrivate(c.st.Active) && c.effects.awaited.Load() > 0 // The request may be an /invite.
	return c.FindPeople(typed).Pending || c.FindTeams(c.st.Draft().String()) || mayGainMembers
}

// AwaitsOwnChange reports whether a message, topic, edit or deletion of the user is on its way to the active room.
func (c *Controller) AwaitsOwnChange() bool {
	return c.st.Current().HasPending() || slices.ContainsFunc(c.ownChanges, func(one *ownChange) bool { return one.room == c.st.Active })
}

// ownChange is an edit or a deletion whose record this client has yet to apply.
type ownChange struct {
	room, key string
	report    func() // tells the device the outcome; nil until the response has arrived
}

// noteOwnChange ends the oldest change of which e is the record.
func (c *Controller) noteOwnChange(e client.Event) {
	m, isRecord := e.(client.Message)
	if !isRecord || len(c.ownChanges) == 0 || m.User != c.st.User {
		return
	}
	fact, _ := m.Fields.Fact()
	if i := slices.IndexFunc(c.ownChanges, func(one *ownChange) bool { return one.room == m.Room && one.key == fact.Key }); i >= 0 {
		if report := c.ownChanges[i].report; report != nil {
			report()
		}
		c.ownChanges = slices.Delete(c.ownChanges, i, i+1)
	}
}

// endOwnChange handles the response to a change, and calls report once the state shows its result. The response can
// overtake the record, but a change without effect has none.
func (c *Controller) endOwnChange(change *ownChange, err error, report func()) {
	change.report = sync.OnceFunc(report)
	end := func() {
		c.ownChanges = slices.DeleteFunc(c.ownChanges, func(one *ownChange) bool { return one == change })
		change.report()
	}
	if err == nil && slices.Contains(c.ownChanges, change) {
		c.effects.After(time.Second, end)
	} else {
		end()
	}
}

// AwaitsPlace reports whether a place that the user has chosen is still opening.
func (c *Controller) AwaitsPlace() bool {
	return slices.ContainsFunc(c.st.Destinations, (*state.Destination).IsOpening)
}

// AwaitsRoom reports whether the screen has yet to show the place that has the input, with its newest messages and the
// lines that the user has entered there.
func (c *Controller) AwaitsRoom() bool {
	if d := c.st.Destination; d != nil {
		_, isAsking := d.Question()
		return !isAsking && d.Phase() != state.PhaseFailed
	}
	r := c.st.Current()
	isLoading := r.Joining || (!r.HasLoaded && c.history.fillingHole[r.Name])
	return isLoading || c.AwaitsThread()
}

// AwaitsThread reports whether the open thread lacks its first message, without which a reply is rejected.
func (c *Controller) AwaitsThread() bool {
	r := c.st.Current()
	if r.Thread.Root == 0 || r.Thread.Failure != "" || c.st.Destination != nil {
		return false
	}
	_, hasAddress := c.st.ThreadAddress(r)
	_, isIncomplete := r.MissingReplies(r.Thread.Root)
	return !hasAddress && isIncomplete
}

// AwaitsMatch reports whether a search is running that has found nothing yet. It repeats one that has timed out.
func (c *Controller) AwaitsMatch() bool {
	m := c.search.matches
	if m == nil || len(m.Found) > 0 {
		return false
	}
	if len(m.timedOut) > 0 && !c.isSearching() {
		c.search.Retry("")
	}
	return c.isSearching()
}

func (c *Controller) isSearching() bool {
	return c.search.isListed() && c.search.Active() && (c.search.matches.isDebouncing || c.search.Results().Pending)
}

// Withhold lists lines as not sent. The destination fails, because the lines may have been meant to change it.
func (c *Controller) Withhold(lines []string) {
	d := c.depart("a room")
	*c.st = c.st.WithNotSent(d.Label, lines...)
	c.fail(d, "you cancelled the question")
}
