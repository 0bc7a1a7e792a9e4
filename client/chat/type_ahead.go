package chat

import (
	"context"
	"errors"
	"slices"

	"positivity-exchange/client/command"
	"positivity-exchange/client/state"
)

// This file serves a terminal whose keys arrive faster than the cluster responds.

// AwaitsResponse reports whether a response of the cluster is about to change the screen.
func (c *Controller) AwaitsResponse() bool {
	if !c.CanQuery("") {
		return false
	}
	r, d := c.st.Current(), c.st.Destination
	_, isAsking := d.Question()
	isOpening := r.Joining || (d.Phase() == state.PhaseOpening && !isAsking)
	isSearching := c.search.isListed() && c.search.Active() && (c.search.matches.isDebouncing || c.search.Results().Pending)
	isLoading := r.Loading || c.history.fillingHole[r.Name]
	return isOpening || isLoading || isSearching || c.st.HasPending() || c.effects.awaited.Load() > 0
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
	return c.FindPeople(typed).Pending || c.FindTeams(c.st.Draft().String())
}

// AwaitsOwnChange reports whether a message, topic, edit or deletion of the user is on its way to the active room.
func (c *Controller) AwaitsOwnChange() bool {
	return c.st.Current().HasPending() || slices.Contains(c.changedRooms, c.st.Active)
}

// AwaitsPlace reports whether a place that the user has chosen is still opening.
func (c *Controller) AwaitsPlace() bool {
	return slices.ContainsFunc(c.st.Destinations, func(d *state.Destination) bool {
		_, isAsking := d.Question()
		return d.Phase() == state.PhaseOpening && !isAsking
	})
}

// Withhold lists lines as not sent. The destination fails, because the lines may have been meant to change it.
func (c *Controller) Withhold(lines []string) {
	d := c.depart("a room")
	*c.st = c.st.WithNotSent(d.Label, lines...)
	c.fail(d, "you cancelled the question")
}
