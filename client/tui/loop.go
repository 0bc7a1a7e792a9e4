package tui

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
)

const (
	frameTime = 16 * time.Millisecond  // between two drawings at least: 60 a second
	tickTime  = 250 * time.Millisecond // how often the program looks at the clock
)

// run is the UI goroutine. Whatever happens changes the state, then the state is drawn.
func (a *app) run(ctx context.Context) error {
	input := make(chan tcell.Event, 64)
	a.effects.Go(func() { a.screen.ChannelEvents(input, ctx.Done()) })
	tick := time.NewTicker(tickTime)
	defer tick.Stop()
	var drawnAt time.Time
	frame := time.NewTimer(0) // the next drawing
	defer frame.Stop()
	framePlanned, inTurn := false, false // the next drawing is planned, and shows only what others have done
	for !a.ends() {
		byOthers := false
		select {
		case <-ctx.Done():
			return ctx.Err()
		case e, ok := <-input:
			if _, broken := e.(*tcell.EventError); !ok || broken && a.opts.Terminal != nil {
				return cmp.Or(ctx.Err(), errors.New("the terminal has gone away")) // input ends with ctx too
			}
			a.input(e)
		case e, ok := <-a.events:
			if !ok {
				return client.ErrClosed
			}
			a.apply(e)
			for len(a.events) > 0 { // to draw once for all that are there already
				a.apply(<-a.events)
			}
			byOthers = a.opts.Terminal != nil && a.opts.Now().Sub(a.attention.keyAt) > time.Second // else the user may wait for it
		case <-a.continued: // it was stopped without being asked, and others wrote on the terminal
			if !a.editor.open {
				a.leaveTerminal(func() {})
			}
		case result := <-a.effects.results:
			result()
		case <-tick.C:
			a.guessFocus()
			a.fadeNotice()
			a.st.Now = a.opts.Now()
			if a.timedText() == a.drawn.timedText { // nothing to draw: each drawing costs a laptop's battery
				a.afterDraw()
				continue
			}
		case <-frame.C:
			if inTurn && !a.opts.Terminal.takeTurn() {
				frame.Reset(rand.N(a.opts.Terminal.round() / 4))
				continue
			}
			framePlanned = false
			a.st.Now = a.opts.Now()
			if !a.editor.open {
				a.draw()
				a.noteFrame()
			}
			if inTurn {
				a.opts.Terminal.endTurn()
			}
			a.drawn.timedText = a.timedText()
			a.afterDraw()
			drawnAt = time.Now()
			continue
		}
		a.st.Now = a.opts.Now()
		if !framePlanned || inTurn && !byOthers {
			pause := frameTime
			if byOthers {
				pause = a.opts.Terminal.round()
			}
			framePlanned, inTurn = true, byOthers
			frame.Reset(max(0, pause-time.Since(drawnAt)))
		}
	}
	return nil
}

// afterDraw does what can wait until the picture is on the screen.
func (a *app) afterDraw() {
	if title := oneLine(a.st.Title()); title != a.drawn.title && !a.editor.open {
		a.drawn.title = title
		a.screen.SetTitle(title)
	}
	a.setEscapeDelay()
	a.fillHole()
	a.loadToFill()
	a.loadAnswered()
	a.askRole()
	a.tellWhole()
	a.shareRead()
	a.requestReceipt()
	a.save(false) //nolint:errcheck // it says so itself
	a.storeVisit()
}

// answerWithin is how long a person waits for the answer to a command.
const answerWithin = 5 * time.Second

// effects are the goroutines that wait for a server, a clock or an editor, so that the UI
// goroutine never does. Each hands back a function, which the UI goroutine runs.
type effects struct {
	sync.WaitGroup                 // counts the goroutines
	ctx            context.Context // ends the goroutines
	results        chan func()     // functions that the UI goroutine is to run. It has no buffer: a session in one that is not run would stay open
	patience       time.Duration   // Options.Patience
}

// start runs wait in a goroutine, and then what it returns in the UI goroutine.
func (e *effects) start(wait func(ctx context.Context) (then func())) {
	e.Go(func() { e.deliver(wait(e.ctx)) })
}

// ask is start for a question that a person waits for.
func (e *effects) ask(question func(ctx context.Context) (then func())) {
	e.askWithin(answerWithin, question)
}

// askWithin is ask for a question whose answer may take another time.
func (e *effects) askWithin(within time.Duration, question func(ctx context.Context) (then func())) {
	e.start(func(ctx context.Context) func() {
		ctx, cancel := context.WithTimeout(ctx, max(e.patience, within))
		defer cancel()
		return question(ctx)
	})
}

// after runs then in the UI goroutine once a time has passed.
func (e *effects) after(d time.Duration, then func()) {
	time.AfterFunc(d, func() { e.deliver(then) })
}

// deliver has the UI goroutine run a function. It reports false if that has ended.
func (e *effects) deliver(then func()) bool {
	select {
	case e.results <- then:
		return true
	case <-e.ctx.Done():
		return false
	}
}
