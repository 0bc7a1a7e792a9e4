package chat

import (
	"errors"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

// Some input lines must wait for data that is already on its way, such as the room list; see pending.Lookup.IsWait. This
// file decides when such a wait is over.

// maxWaits limits the lines that a device can make its server hold.
const maxWaits = 256

// wait is a lookup that ends with a change of the state.
type wait struct {
	lookup pending.Lookup
	room   string
	then   func(error)
}

func (q *Input) await(w wait) {
	if len(q.waits) >= maxWaits {
		q.effects.After(0, func() { w.then(errors.New("too many of your commands are waiting; try again later")) })
		return
	}
	q.waits = append(q.waits, w)
	if w.lookup.Kind == pending.AwaitChangeable {
		*q.st = q.st.AwaitChange(w.room, w.lookup.Name)
	}
}

func (q *Input) isOver(w wait) bool {
	switch r := q.st.Room(w.room); w.lookup.Kind {
	case pending.AwaitOwnRooms:
		return !q.isLoadingRooms() || !q.CanQuery("")
	case pending.AwaitHistory:
		return r == nil || (!q.lacksHistory(r) && !q.lacksThread(r))
	default:
		return !r.Delays(w.lookup)
	}
}

// wake continues the lines whose wait is over, oldest first.
func (q *Input) wake() {
	waits := q.waits
	q.waits = nil
	for _, w := range waits {
		if q.isOver(w) {
			w.then(nil)
		} else {
			q.waits = append(q.waits, w)
		}
	}
}

// maintain notices the waits that have ended without an event of the session.
func (q *Input) maintain() {
	if !q.CanQuery("") {
		q.rooms.giveUpAt = time.Now().Add(PageTimeout)
	} else if !q.isLoadingRooms() { // Later joins cause no wait.
		q.rooms.giveUpAt = time.Time{}
	}
	if slices.ContainsFunc(q.waits, q.isOver) || slices.ContainsFunc(q.owner.leaving, q.st.MayLeave) {
		q.effects.After(0, q.owner.step) // The front end draws again after a result.
	}
}

// lacksHistory reports whether a room's newest messages are on their way. During an outage, cached ones count.
func (q *Input) lacksHistory(r *state.Room) bool {
	isLoading := r.Joining || (!r.HasLoaded && q.owner.history.fillingHole[r.Name])
	isReachable := r.Link.State != client.LinkReconnecting && q.CanQuery(r.Name)
	return isLoading && (isReachable || len(r.Lines) == 0)
}

// lacksThread reports whether the first message of a room's open thread is on its way.
func (q *Input) lacksThread(r *state.Room) bool {
	isDisplayed := r.Name == q.st.Active && r.Thread.Root != 0 && r.Thread.Root == q.st.Current().Thread.Root
	if !isDisplayed || r.Thread.Failure != "" {
		return false
	}
	_, hasAddress := q.st.ThreadAddress(r)
	_, isIncomplete := r.MissingReplies(r.Thread.Root)
	return !hasAddress && isIncomplete
}

// roomListLoading tracks whether the user's rooms are known. After a login or an outage, the user may be in rooms that
// this client has yet to hear of.
type roomListLoading struct {
	giveUpAt time.Time // zero once the rooms have loaded
	personal personalLink
}

// personalLink is the state of the connection to the personal room.
type personalLink int

const (
	personalCurrent    personalLink = iota
	personalCutOff                  // the room is reconnecting
	personalCatchingUp              // the records up to the head of its join are on their way
)

// observeLink follows the connection to the personal room.
func (q *Input) observeLink(e client.Event) {
	switch link, _ := e.(client.RoomLink); {
	case !comms.IsPersonal(link.Room):
	case link.State == client.LinkReconnecting:
		q.rooms.personal = personalCutOff
	case q.rooms.personal == personalCutOff:
		q.rooms.personal = personalCatchingUp
		q.queue.queueChange(link.Room, PageTimeout, nil, func(error) {
			if q.rooms.personal == personalCatchingUp {
				q.rooms.personal = personalCurrent
			}
		})
	}
}

// isLoadingRooms reports whether the client has yet to list and join the user's rooms, which also provides their titles.
// Rooms that are down do not count.
func (q *Input) isLoadingRooms() bool {
	if q.session == nil || !time.Now().Before(q.rooms.giveUpAt) {
		return false
	}
	awaitsList := q.session.Own() && !q.st.Personal.Known && !q.owner.login.newName
	return awaitsList || q.rooms.personal != personalCurrent || slices.ContainsFunc(q.st.Rooms, func(r *state.Room) bool {
		return r.Joining && r.Link.State != client.LinkReconnecting
	})
}

// IsCatchingUp reports whether the state may still lack some of the user's rooms, or their unread items.
func (c *Controller) IsCatchingUp() bool {
	return c.input.isLoadingRooms() || c.checks.isScheduled || len(c.checks.busyShards) > 0
}

// HasChanges reports whether an action or a change of a room has yet to end.
func (c *Controller) HasChanges() bool {
	return len(c.st.Pending.Actions()) > 0 || len(c.queue.changes) > 0
}

// Progress is how far the screen is behind the user's last keys.
type Progress int

// The stages of Progress, from the least to the most behind.
const (
	UpToDate     Progress = iota
	Requesting            // a response may change a list or a description
	LoadingPlace          // the open room, thread or search lacks its first rows
	OpeningPlace          // the room that the user has asked for is not known yet
)

// Progress returns what the screen is waiting for. Offline, it returns only OpeningPlace or UpToDate.
func (q *Input) Progress() Progress {
	r, search := q.st.Current(), &q.owner.search
	isSearching := search.isListed() && search.Active() && (search.matches.isDebouncing || search.Results().Pending)
	switch {
	case q.st.Pending.Destination().IsOpening() || q.skipped.IsOpening():
		return OpeningPlace
	case !q.CanQuery(""):
		return UpToDate
	case q.lacksHistory(r), q.lacksThread(r), isSearching && len(search.matches.Found) == 0:
		return LoadingPlace
	case r.Loading, q.owner.history.fillingHole[r.Name], isSearching, q.effects.awaited.Load() > 0:
		return Requesting
	}
	return UpToDate
}
