package web

import "time"

const (
	// quickFrame is the delay of a frame. Changes within the delay share the frame.
	quickFrame = 2 * time.Millisecond
	// Frames that show only other users' activity are at least slowFrame apart, or more if the user is elsewhere.
	slowFrame      = 100 * time.Millisecond
	unfocusedFrame = 2 * time.Second
	hiddenFrame    = 5 * time.Second
	// marksFrame is how long read positions wait for another change whose frame they can share.
	marksFrame = time.Second
	// presenceFrame is how long a user's arrival or departure waits while a room of more than largeRoom users is open.
	// After a restart, each page would otherwise get a frame for nearly every user who returns.
	presenceFrame = 2 * time.Second
	largeRoom     = 50

	// A session does its periodic work every tick, every passiveTick while the user only reads, and every idleTick while
	// the user is elsewhere or nothing has happened for that long. That work includes confirming, sharing and saving read
	// positions. passiveTick exceeds reportInterval in scroll.js, so that reports replace those ticks; see handleView.
	tick        = 500 * time.Millisecond
	passiveTick = 4 * time.Second
	idleTick    = 5 * time.Second
)

// activity is what decides how soon a session sends a frame and does its periodic work.
type activity struct {
	urgent      bool          // the page waits for a response, or the user is to be alerted
	unsettled   bool          // the page shows a connection problem, or waits for its first rows
	hidden      bool          // the page is not on the screen
	unattended  bool          // it has been hidden since it connected, so its login was not the user's input
	unfocused   bool          // the user works in another window
	sinceInput  time.Duration // by the user
	sinceChange time.Duration // of the state
	sinceFrame  time.Duration // since the last frame that changed the page
}

// isInteractive reports whether the user may be waiting for the result of an action.
func (a activity) isInteractive() bool { return a.urgent || a.sinceInput < time.Second }

// frameDelay returns how long a change waits for further ones. The first change after a pause is sent at once.
func (a activity) frameDelay() time.Duration {
	switch {
	case a.isInteractive():
		return quickFrame
	case a.hidden:
		return max(quickFrame, hiddenFrame-a.sinceFrame)
	case a.unfocused && a.sinceInput > idleTick:
		return max(quickFrame, unfocusedFrame-a.sinceFrame)
	}
	return max(quickFrame, slowFrame-a.sinceFrame)
}

// tickPeriod returns the interval of the periodic work.
func (a activity) tickPeriod() time.Duration {
	switch {
	case a.sinceChange > idleTick:
		return idleTick
	case a.unsettled, a.sinceInput < idleTick && !a.unattended:
		return tick
	case a.hidden, a.unattended, a.unfocused:
		return idleTick
	}
	return passiveTick
}

// awaitsRows reports whether the page's first rows wait for something that ends without an event of this session.
func (s *session) awaitsRows() bool {
	awaitsNames := len(s.sent.sums) > 0 && !s.sent.namesDue.IsZero()
	return awaitsNames || !s.viewport.resumeUntil.IsZero()
}

func (s *session) activity() activity {
	return activity{
		urgent: s.respond || s.alert.Ring, unsettled: s.sent.page.Status != "" || s.awaitsRows(),
		hidden: s.viewport.hidden, unfocused: s.st.Blurred && !s.viewport.isAway && s.panel.Name == "",
		unattended: s.viewport.unattended,
		sinceInput: s.chat.Idle(), sinceChange: s.st.Now.Sub(s.changedAt), sinceFrame: s.st.Now.Sub(s.framedAt),
	}
}
