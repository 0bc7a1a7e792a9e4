package tui

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/textio"
	"positivity-exchange/client/tui/term"
	"positivity-exchange/resources/contain"
)

const (
	frameTime = 16 * time.Millisecond  // minimum interval between frames (60 per second)
	tickTime  = 250 * time.Millisecond // interval for time-dependent updates
)

// run is the UI goroutine's event loop. It applies each event to the state and schedules a frame.
func (a *app) run(ctx context.Context) (err error) {
	typed := "" // the input line, while a terminal event is being handled
	defer contain.Recover(func() {
		err = contain.ErrPanic
		a.keepDraftAfterPanic(typed)
	})
	handle := func(e tcell.Event) {
		typed = a.st.Draft().Own()
		a.handleTerminalEvent(e)
		contain.Inject("event", typed)
		typed = ""
	}
	input := make(chan tcell.Event, 64)
	a.effects.Go(func() { a.screen.ChannelEvents(input, ctx.Done()) })
	tick := time.NewTicker(tickTime)
	defer tick.Stop()
	var drawnAt time.Time
	frame := time.NewTimer(0) // fires when the next frame is due
	defer frame.Stop()
	framePlanned, throttled := false, false // throttled: the planned frame shows only other users' activity, so Terminal.TakeTurn may delay it
	for !a.shouldQuit() {
		byOthers := false
		select {
		case <-ctx.Done():
			return ctx.Err()
		case e, ok := <-input:
			_, broken := e.(*tcell.EventError)
			if broken && term.HasPanicked(a.screen) {
				return contain.ErrPanic
			}
			if !ok || broken && a.opts.Terminal != nil {
				return cmp.Or(ctx.Err(), errors.New("the terminal was disconnected")) // prefer ctx.Err, because cancellation also closes the input channel
			}
			a.receive(e)
			a.runWaitingInput(handle)
			if _, isResize := e.(*tcell.EventResize); !isResize && a.st.Paste.Arriving {
				continue // Nothing visible has changed, and frames would slow down a long paste.
			}
		case e, ok := <-a.chat.SessionEvents():
			if !ok {
				return client.ErrClosed
			}
			a.applySessionEvent(e)
			for len(a.chat.SessionEvents()) > 0 { // drain the pending events, to draw them in one frame
				a.applySessionEvent(<-a.chat.SessionEvents())
			}
			// Only frames caused by other users' activity are throttled. An event within a second of a key press may be
			// the response to that key, so it does not count as such activity.
			byOthers = a.opts.Terminal != nil && a.chat.Idle() > time.Second
		case <-a.resumeSignals: // resumed after an external stop: redraw, as other programs may have written to the terminal
			if !a.editor.open { // This is no action of the user: a terminal that hangs up sends the signal too.
				a.suspendScreenDuring(func() {})
			}
		case result := <-a.effects.Results:
			result()
			a.handleControllerEvents()
		case <-tick.C:
			a.chat.Tick()
			a.expireNotice()
			a.st.Now = a.opts.Now()
			if a.timeDependentText() == a.drawn.timeDependentText { // skip unchanged frames to save power
				a.afterDraw()
				continue
			}
		case <-frame.C:
			if throttled && !a.opts.Terminal.TakeTurn() {
				frame.Reset(rand.N(a.opts.Terminal.Round(frameTime) / 4))
				continue
			}
			framePlanned = false
			a.st.Now = a.opts.Now()
			if !a.editor.open {
				a.draw()
				a.chat.FrameSent()
			}
			if throttled {
				a.opts.Terminal.EndTurn()
			}
			a.drawn.timeDependentText = a.timeDependentText()
			a.afterDraw()
			drawnAt, a.ahead.isDrawn = time.Now(), true
			if !a.runWaitingInput(handle) {
				continue
			}
		}
		a.st.Now = a.opts.Now()
		a.ahead.isDrawn = a.ahead.isDrawn && byOthers
		if !framePlanned || throttled && !byOthers {
			pause := frameTime
			if byOthers {
				pause = a.opts.Terminal.Round(frameTime)
			}
			framePlanned, throttled = true, byOthers
			frame.Reset(max(0, pause-time.Since(drawnAt)))
		}
	}
	a.finishActions()
	return nil
}

// afterDraw does the work that can wait until the frame is on the screen.
func (a *app) afterDraw() {
	if title := textio.OneLine(a.st.Title()); title != a.drawn.title && !a.editor.open {
		a.drawn.title = title
		a.screen.SetTitle(title)
	}
	a.configureKeyboard()
	a.chat.Maintain()
	a.noteWaitForCluster()
}
