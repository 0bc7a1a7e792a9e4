package chat

import (
	"context"
	"errors"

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

// AwaitsNames reports whether the name before the cursor may complete differently once the cluster has responded.
func (c *Controller) AwaitsNames() bool {
	typed := command.TypedUser(c.st.Draft().Before())
	if typed == "" {
		return false
	}
	result := c.FindPeople(typed)
	isCutOff := errors.Is(result.Err, context.DeadlineExceeded) || (result.Err != nil && c.peopleSearches.running)
	return result.Pending || isCutOff || c.FindTeams(c.st.Draft().String())
}

// Withhold lists lines as not sent. The destination fails, because the lines may have been meant to change it.
func (c *Controller) Withhold(lines []string) {
	d := c.depart("a room")
	*c.st = c.st.WithNotSent(d.Label, lines...)
	c.fail(d, "you cancelled the question")
}
