package chat

import (
	"context"
	"time"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

const (
	// resumeContext is the number of records that are loaded before the first unread message.
	resumeContext = 20
	// resumeTimeout is how long a room waits for the read positions of the user's other clients.
	resumeTimeout = 2 * time.Second
)

// resumption is the progress of displaying a room at its first unread message.
type resumption struct {
	room      string
	waitUntil time.Time
	requested uint64 // the message whose page was last requested
	isLoading bool
}

// ResumePoint must be called before each frame if Options.OpensAtUnread is set. Once after a room with unread messages
// has been opened, it returns the loaded message that the front end must scroll to the top. Until then, isLoading is true.
func (c *Controller) ResumePoint() (seq uint64, isLoading bool) {
	c.history.loadActive()
	r := c.st.Current()
	if !r.Resumes {
		c.resume = resumption{}
		return 0, false
	}
	if c.resume.room != r.Name {
		c.resume = resumption{room: r.Name, waitUntil: time.Now().Add(resumeTimeout)}
		c.effects.After(resumeTimeout, func() {}) // causes a frame
	}
	seq = r.FirstUnread()
	isPrepared := c.hasPositions() && r.HasLoaded
	switch canLoad := c.CanQuery(r.Name); {
	case seq == 0, !r.AtEnd():
		seq = 0
	case c.resume.isLoading, !isPrepared && canLoad && time.Now().Before(c.resume.waitUntil):
		return 0, true
	case r.Has(seq):
	case canLoad && c.resume.requested != seq: // The page may show that the record is no message.
		c.resume.requested, c.resume.isLoading = seq, true
		q := comms.History{Room: r.Name, From: seq - min(seq-1, resumeContext), Limit: historyPage}
		c.history.loadPage(q, PageTimeout, func(error) { c.resume.isLoading = false })
		return 0, true
	default:
		seq = 0
	}
	*c.st = c.st.Update(r.Name, func(r *state.Room) {
		r.Resumes = false
		r.Marker, r.New = r.Read(), r.Unread()
	})
	if seq == 0 {
		c.ViewChanged()
	}
	return seq, false
}

// NextUnread goes to the next unread item, or else to the next room with unread messages.
func (c *Controller) NextUnread(show ShowFunc) {
	switch room, seq := c.st.NextUnread(); {
	case room == "":
		c.Say("no unread messages")
	case seq != 0 && (c.st.Room(room) == nil || c.st.Room(room).Has(seq) || c.CanQuery(room)):
		c.OpenAt(room, seq, show)
	default:
		c.Open(room)
	}
}

// ReadRoom marks the active room and its threads as read up to record last, and shows its end.
func (c *Controller) ReadRoom(last uint64) {
	*c.st = c.st.ReadUpTo(last)
	c.ShowNewest()
}

// Follow stores the user's choice to follow a thread of the active room, or to stop following it.
func (c *commands) Follow(root uint64, follows bool) bool {
	s := c.session
	if !c.st.Personal.Known || s == nil {
		return c.refuse("following a thread requires an account and a connection")
	}
	facts := c.st.FollowFacts(c.st.Active, root, follows)
	c.effects.Request(func(ctx context.Context) func() {
		var err error
		for i := 0; i < len(facts) && err == nil; i++ {
			err = s.SetFact(ctx, comms.PersonalRoom(s.User()), facts[i])
		}
		return c.orShowError(err, func() {
			for _, fact := range facts {
				*c.st = c.st.WithFact(fact)
			}
			c.checks.schedule()
			if follows {
				c.Say("replies in this thread now appear in Activity")
			} else {
				c.Say("you no longer follow this thread")
			}
		})
	})
	return true
}
