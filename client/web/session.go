package web

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

const (
	// reattachWindow is how long a session outlives its connection. Phones disconnect whenever they lock.
	reattachWindow = time.Minute
	// saveTimeout limits saving the user's state after the session has ended.
	saveTimeout = 5 * time.Second
	// eventBuffer is smaller than the default, because every page allocates it.
	eventBuffer = 32
)

// welcome is the local line of a user who has just registered. The template "welcome" displays it.
const welcome = "Welcome!"

// received is an action, or the error that ended the connection.
type received struct {
	conn *websocket.Conn
	action
	err error
}

// session runs the client for one page. Outside the steps of its eventLoop, goroutines may use only conn,
// files, stop, deliver and endAfterPanic.
type session struct {
	handler *Handler
	key     string // the browser's device key

	ctx      context.Context
	stop     context.CancelFunc
	received chan received
	conn     atomic.Pointer[websocket.Conn] // the page's newest connection
	attached *websocket.Conn                // the connection that frames go to; nil while the page is disconnected
	frames   int                            // how many have been written to attached

	files fileAccess

	st      state.State
	opts    chat.Options
	effects chat.Effects
	chat    *chat.Controller

	next       frame      // one-time content of the next frame
	respond    bool       // the page is waiting for a frame, even an empty one
	alert      chat.Alert // for the next frame
	sent       sentState
	viewport   viewport
	panel      panel
	loadsPanel int // how many requests of loadPanel are in progress
	switcher   switcher
	pins       pins
	sites      sitePreviews
	choice     int                     // see pageState.Choice
	link       uint64                  // the message that is being opened; see frame.Link
	opening    map[string]comms.Answer // by ID of a command whose room the page waits for: the root of its thread, if any
	signIn     signIn
	describing chat.Outgoing // the text in the page's input, if the page wants its description
	tab        earlyTab      // the "tab" action without a response
	completing string        // the text whose completions wait for the directory or the room list
	asked      int           // the last action.Ask, until it is answered
	marks      string        // read positions from the page that have not been applied yet

	firstRun     *firstRun // nil until the user submits the first-run page
	firstRunDone bool      // the user has left that page
	device       ownDevice

	describingWaits  bool // the description needs a lookup
	localeHas12Hours bool // see action.Hour12

	// When the state last changed, when it was last rendered, and when that last changed the page.
	changedAt, renderedAt, framedAt time.Time
}

func newSession(h *Handler, browser Browser, origin string, hello action) *session {
	s := &session{handler: h, key: browser.Key, received: make(chan received), opening: map[string]comms.Answer{}}
	s.device = ownDevice{name: browser.Device, origin: origin}
	s.localeHas12Hours = hello.Hour12
	s.ctx, s.stop = context.WithCancel(contain.WithSession(h.ctx, s.endAfterPanic))
	s.opts = chat.Options{
		Routers: h.opts.Routers, Remote: true, Browser: true, ShowConnectPage: true, Config: profile.Defaults(), TZ: hello.Zone,
		Web: cmp.Or(h.opts.URL, origin), Welcome: []string{welcome},
		OpensAtUnread: true,
		ClockLayout:   s.clockLayout,
		OmitJoins:     true, // phones cause joins and leaves all day
		ReportsFocus:  true, Ping: s.ping, Now: time.Now, Logger: h.opts.Logger, Profiles: &h.profiles,
		LogIn: func(ctx context.Context, opts client.Options) (*client.Session, error) {
			opts.EventBuffer = eventBuffer
			return h.opts.LogIn(ctx, browser, opts)
		},
		RunDetached: func(work func(context.Context)) {
			h.wg.Go(func() {
				defer contain.Guard(s.ctx)
				ctx, cancel := context.WithTimeout(context.Background(), saveTimeout)
				defer cancel()
				work(ctx)
			})
		},
	}
	return s
}

// deliver passes a received action to the event loop. It reports false if the session has ended.
func (s *session) deliver(r received) bool {
	select {
	case s.received <- r:
		return true
	case <-s.ctx.Done():
		return false
	}
}

// ping returns once the browser has received all frames; see chat.Options.Ping.
func (s *session) ping() error {
	conn := s.conn.Load()
	if conn == nil {
		return errors.New("the browser tab is not connected")
	}
	return ping(conn)
}

// run runs the session until the page is gone, and then saves the user's state.
func (s *session) run() {
	defer contain.Guard(s.ctx)
	ctx, cancel := context.WithCancel(context.WithoutCancel(s.ctx))
	defer cancel()
	s.effects.Ctx, s.effects.Results = ctx, make(chan func())
	s.chat = chat.New(&s.st, &s.effects, &s.opts)
	s.loop()
	s.stop()
	s.disconnect()
	s.chat.Finish()
	s.chat.Stop(cancel)
	if _, err := s.chat.Close(); err != nil {
		s.opts.Logger.Debug("cannot save a web user's state", "user", s.st.User, "err", err)
	}
}

// disconnect closes the page's connection, if it has one.
func (s *session) disconnect() {
	if conn := s.conn.Swap(nil); conn != nil {
		conn.CloseNow()
	}
}

// updatePage sends a frame, and then does the work that depends on what the page displays.
func (s *session) updatePage(now activity) {
	walks := s.sent.window.walks
	s.sendFrame()
	if s.signIn.waiting {
		return
	}
	// A frame that only adds rows without links leaves this to the next tick.
	if now.isInteractive() || s.sent.window.walks != walks || s.sent.window.bottom.MayHaveLinks() {
		s.chat.Maintain()
	}
}

// attach starts sending frames to a new connection, whose first action was hello.
func (s *session) attach(conn *websocket.Conn, hello action) {
	s.attached, s.respond, s.sent, s.choice = conn, true, sentState{sums: hello.Sums, sumsRoom: hello.Room}, hello.Choice
	s.frames, s.asked = 0, 0
	s.viewport.reconnect(hello)
	s.chat.ResetDevice()
	if hello.Panel != s.panel.Name {
		s.closePanel()
	}
	s.cancelLink()
	s.st = s.st.CloseThread()                               // The page opens it again.
	if s.st.LoggedIn && !hello.Resume && hello.Room != "" { // the user chose another room while offline
		s.chat.Open(hello.Room)
	}
	if s.st.Page == state.PageChat {
		return
	}
	s.marks = hello.Marks
	s.viewport.resumeAt(hello.Room, hello.Seq, hello.Rows)
	s.identify(hello)
}

// keepMarks exchanges read positions with the page, which keeps them in case this process is killed.
func (s *session) keepMarks() {
	if !s.st.Personal.Known || s.attached == nil {
		return
	}
	if marks := s.chat.KeptMarks(); marks != s.sent.marks {
		s.sent.marks, s.next.Marks = marks, marks
	}
}

// sendFrame sends the changes since the last frame, if there are any.
func (s *session) sendFrame() {
	if s.st.SignOnExpired() {
		s.files.cluster.Store(nil) // Some pictures are served without asking the cluster.
	} else {
		s.files.cluster.Store(s.chat.Session())
	}
	if s.marks != "" && s.st.Personal.Known {
		s.chat.RestoreMarks(s.marks)
		s.marks = ""
	}
	s.takeEvents()
	if s.attached == nil {
		s.next = frame{} // the page resends what it has no outcome for
		return
	}
	s.render()
	if s.respond || !s.next.isEmpty() {
		s.frames++
		if s.handler.writeFrame(s.attached, &s.next) != nil {
			s.attached.CloseNow() // its reader then reports the end of the connection
		}
	}
	if s.next.Rows != nil || s.next.Parts != nil || s.next.Rooms != nil || s.next.Page != nil || s.next.Title != "" {
		s.framedAt = s.st.Now
	}
	s.next, s.respond, s.renderedAt = frame{}, false, s.st.Now
	s.chat.FrameSent()
}

// takeEvents moves the controller's one-time output into the next frame.
func (s *session) takeEvents() {
	s.answerQueries()
	s.answerTab()
	s.completeAgain()
	s.describe()
	s.takeOutcomes()
	s.takeAlerts()
	if a := s.alert; a.Show {
		sound := a.Ring && s.chat.Config().Bell
		s.next.Alert, s.alert = &alert{s.roomLink(a.Room), a.Seq, oneLine(a.Title), a.Body(), sound, a.Due}, chat.Alert{}
	}
	if d := s.st.Pending.Destination(); d.Phase() == pending.PhaseFailed { // The page has the destination.
		s.next.Lost = oneLine(d.Failure)
		s.chat.Input().Return()
	}
	if s.st.Pending.Destination() == nil {
		s.next.Link, s.link = s.link, 0
	}
	s.next.Notice = oneLine(s.st.Notice)
	s.next.Failed = s.next.Failed && s.st.Notice != ""
	s.chat.ResumeInput() // also clears the notice
}

// takeAlerts keeps the controller's newest alert for the next frame, and prefers that of a mention or direct message.
// It also notes whether the notice is an error.
func (s *session) takeAlerts() {
	for _, e := range s.chat.TakeEvents() {
		takesQuietOne := !s.alert.Ring && !s.viewport.silent
		if a, is := e.(chat.Alert); is && a.Show && (a.Ring || takesQuietOne) {
			s.alert = a
		}
		if notice, is := e.(chat.NoticeChanged); is {
			s.next.Failed = notice.IsError
		}
	}
}
