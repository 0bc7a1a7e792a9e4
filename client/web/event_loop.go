package web

import (
	"time"

	"github.com/coder/websocket"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/resources/contain"
)

// eventLoop applies each event of a session to its state, and schedules a frame.
type eventLoop struct {
	*session
	ticker, frame *time.Timer
	expiry        *time.Timer   // ends a session without a connection
	period        time.Duration // of ticker
	frameDue      time.Time     // zero if no frame is scheduled
	done          chan struct{} // receives when a step has ended
}

// loop runs the event loop until the session is stopped.
func (s *session) loop() {
	l := &eventLoop{
		session: s, ticker: time.NewTimer(tick), period: tick, frame: time.NewTimer(time.Hour),
		expiry: time.AfterFunc(reattachWindow, s.stop), done: make(chan struct{}, 1),
	}
	defer l.expiry.Stop()
	l.do(s.chat.Start)
	for s.ctx.Err() == nil {
		select {
		case <-s.ctx.Done():
		case r := <-s.received:
			l.do(func() { l.handleAction(r) })
		case e, ok := <-s.chat.SessionEvents():
			if !ok {
				return
			}
			l.do(func() { l.handleEvent(e) })
		case result := <-s.effects.Results:
			l.do(func() {
				result()
				s.keepMarks()
				l.scheduleFrame(false)
			})
		case <-l.ticker.C:
			l.do(l.handleTick)
		case <-l.frame.C:
			l.frameDue = time.Time{}
			l.do(func() { s.updatePage(s.activity()) })
		}
	}
}

// do runs a step on a worker, and waits for it.
func (l *eventLoop) do(step func()) {
	l.st.Now = time.Now()
	l.handler.workers.start(func() {
		defer func() { l.done <- struct{}{} }()
		defer contain.Guard(l.ctx)
		step()
	})
	<-l.done
}

func (l *eventLoop) handleAction(r received) {
	switch {
	case r.conn != l.conn.Load():
		return
	case r.err != nil && (websocket.CloseStatus(r.err) == websocket.StatusGoingAway || !l.st.LoggedIn):
		l.stop() // The page was closed or reloaded, or has nothing to come back to.
		return
	case r.err != nil:
		l.attached = nil
		l.chat.ResetDevice()
		l.expiry.Reset(reattachWindow)
	case r.conn != l.attached:
		l.expiry.Stop()
		l.attach(r.conn, r.action)
	case r.Do == "view":
		l.handleView(r.action)
		return
	default:
		contain.Inject("action", r.Text)
		l.act(r.action)
	}
	if r.err == nil && !r.CanWait {
		l.hurryTurn()
	}
	l.scheduleFrame(false)
}

// handleView applies a report. That of a user who only reads may be seconds old, so it is shared without further delay.
func (l *eventLoop) handleView(a action) {
	regainsFocus := a.Focused && l.st.Blurred // A frame may be waiting for unfocusedFrame.
	if l.applyView(a) || regainsFocus {
		l.scheduleFrame(false)
	}
	if l.period == tick || l.st.Blurred {
		return
	}
	hasAllFrames := a.Frames == l.frames && !l.changedAt.After(l.renderedAt)
	if hasAllFrames && l.chat.ConfirmFrames() {
		l.handleTick()
		return
	}
	l.period = tick
	l.ticker.Reset(tick)
}

func (l *eventLoop) handleEvent(e client.Event) {
	l.chat.Apply(e)
	l.takeAlerts()
	if told, is := e.(client.FactTold); is && told.Fact.TellsRead() {
		l.scheduleMarks()
		return
	}
	if _, is := e.(client.Presence); is && l.panel.Name == "" && l.st.Current().Count > largeRoom {
		l.sendFrameWithin(max(presenceFrame, l.activity().frameDelay()))
		return
	}
	m, isRecord := e.(client.Message)
	l.scheduleFrame(isRecord && !state.Line{Record: m.Record}.IsPart() && len(l.chat.SessionEvents()) == 0)
}

func (l *eventLoop) handleTick() {
	if l.signIn.waiting {
		l.period = idleTick // The login's first frame restores the normal period.
		l.ticker.Reset(l.period)
		return
	}
	l.chat.Maintain()
	l.keepMarks()
	l.shareUserLists()
	isTyping := l.completing != "" || l.tab.text != "" || l.describing.Line != ""
	if l.panel.Name == "" && len(l.switcher.waiting) == 0 && !isTyping {
		l.chat.ForgetRoomList()
	}
	l.period = l.activity().tickPeriod()
	l.ticker.Reset(l.period)
	hasSameTexts := l.status() == l.sent.page.Status && l.silencedUntil() == l.sent.page.Silenced
	isCurrent := hasSameTexts && l.sent.profiles == l.st.Profiles.Version()
	awaitsList := l.sent.rooms == nil && l.st.LoggedIn && l.st.Active != "" // see titleWait
	if !isCurrent || awaitsList || l.awaitsRows() {
		l.scheduleFrame(false)
	} else if l.next.Marks != "" {
		l.scheduleMarks()
	}
}

// scheduleMarks follows a change of read positions.
func (l *eventLoop) scheduleMarks() {
	if l.period == passiveTick {
		l.sendFrameWithin(marksFrame)
	} else {
		l.scheduleFrame(false)
	}
}

// scheduleFrame follows a change of the state. isComplete means that no further event belongs to that change.
func (l *eventLoop) scheduleFrame(isComplete bool) {
	l.changedAt = l.st.Now
	now := l.activity()
	if now.tickPeriod() < l.period {
		l.period = now.tickPeriod()
		l.ticker.Reset(tick)
	}
	delay := now.frameDelay()
	if isComplete && delay == quickFrame && !now.isInteractive() {
		l.frameDue = time.Time{}
		l.frame.Stop()
		l.updatePage(now) // The session's data is still in the processor's cache.
		return
	}
	l.sendFrameWithin(delay)
}

func (l *eventLoop) sendFrameWithin(delay time.Duration) {
	if due := l.st.Now.Add(delay); l.frameDue.IsZero() || due.Before(l.frameDue) {
		l.frameDue = due
		l.frame.Reset(delay)
	}
}
