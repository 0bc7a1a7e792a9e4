package top

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"sync"
	"time"

	"github.com/gdamore/tcell/v2"
	"github.com/rivo/uniseg"

	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
)

// Options configures access to the cluster, and the first page.
type Options struct {
	// Fetch fetches a report, which must have an Activity. It is never called concurrently.
	Fetch func(context.Context, comms.Focus) (comms.StatusReport, error)
	// Rooms returns the partition of every public room. Run calls it after Fetch, at the start and whenever the partition
	// table has changed. If it is nil, the events for such changes name no rooms.
	Rooms func(context.Context) (map[string]int, error)
	// Drain drains shard, which is one of the nodes in report, and returns once the shard has left the cluster. It is
	// nil if the operator may not drain.
	Drain func(ctx context.Context, report comms.StatusReport, shard comms.MemberStatus) error

	// NewScreen opens the terminal. Only Run calls it.
	NewScreen func() (tcell.Screen, error)

	Open string // first page: a room, shard or @user; empty: the whole cluster
	// Window is how long Print measures the load. With 0, it omits the columns SHARE and LOAD.
	Window time.Duration
}

// First fetches the first report, and returns it with the room, user or shard that opts.Open selects.
func First(ctx context.Context, opts Options) (comms.StatusReport, comms.Focus, error) {
	report, err := opts.Fetch(ctx, *withLimit(comms.Focus{}))
	if err != nil || opts.Open == "" {
		return report, comms.Focus{}, err
	}
	var p model
	p.update(report, comms.Focus{}, time.Now())
	focus, err := p.parseFocus(opts.Open)
	if err == nil {
		report, err = opts.Fetch(ctx, *withLimit(focus))
	}
	return report, focus, err
}

// RefreshInterval returns the interval between two reports. Each report queries all shards, so the interval grows with the
// cluster.
func RefreshInterval(report comms.StatusReport) time.Duration {
	return max(time.Second, time.Duration(len(report.Members))*time.Second/30)
}

// Follow polls the cluster. It calls handle with the first report, and with a new report or error after each
// RefreshInterval. It stops when handle returns an error or ctx is cancelled.
func Follow(ctx context.Context, opts Options, handle func(comms.StatusReport, error) error) error {
	report, focus, err := First(ctx, opts)
	if err != nil {
		return err
	}
	for ctx.Err() == nil {
		if err := handle(report, err); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
		case <-time.After(RefreshInterval(report)):
			report, err = opts.Fetch(ctx, *withLimit(focus))
		}
	}
	return ctx.Err()
}

// Print writes the whole page once, as plain text of the given width.
func Print(ctx context.Context, opts Options, to io.Writer, width int) error {
	report, focus, err := First(ctx, opts)
	if err != nil {
		return err
	}
	p := model{printed: true, hasMeasured: opts.Window > 0}
	p.update(report, focus, time.Now())
	if p.hasMeasured {
		if err := ctxtime.Sleep(ctx, opts.Window); err != nil {
			return err
		}
		if report, err = opts.Fetch(ctx, *withLimit(focus)); err != nil {
			return err
		}
		p.update(report, focus, time.Now())
	}
	text := p.title(width).String() + "\n"
	for _, s := range p.page(focus, width) {
		if len(s.rows) > 0 {
			text += "\n" + s.heading.String() + "\n"
		}
		for _, r := range s.rows {
			text += r.line.String() + "\n"
		}
	}
	_, err = io.WriteString(to, text)
	return err
}

// Run shows the cluster on the terminal until the operator quits or ctx is cancelled. It fails immediately if the
// first report cannot be fetched.
func Run(ctx context.Context, opts Options) error {
	report, focus, err := First(ctx, opts)
	if err != nil {
		return err
	}
	screen, err := opts.NewScreen()
	if err == nil {
		err = screen.Init()
	}
	if err != nil {
		return fmt.Errorf("cannot open the terminal: %w", err)
	}
	defer screen.Fini()
	s := eventLoop{opts: opts, screen: screen, changes: make(chan func())}
	s.view.mayDrain, s.view.open = opts.Drain != nil, focus
	s.view.update(report, focus, time.Now())
	return s.run(ctx)
}

// eventLoop connects a view to the terminal and to background requests. Only the goroutine that calls run uses the
// view.
type eventLoop struct {
	opts    Options
	screen  tcell.Screen
	view    view
	changes chan func() // view updates from other goroutines
	wg      sync.WaitGroup

	fetching bool        // a report request is in flight
	due      *time.Timer // fires when the next report is due
}

// run redraws the screen after every key, report and timer event.
func (s *eventLoop) run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer s.wg.Wait()
	defer cancel()
	events := make(chan tcell.Event)
	s.wg.Go(func() { s.screen.ChannelEvents(events, ctx.Done()) })
	s.due = time.NewTimer(0) // The first refresh lists the rooms, which must happen before they move.
	defer s.due.Stop()
	for {
		s.view.width, s.view.height = s.screen.Size()
		draw(s.screen, s.view.lines())
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-s.due.C:
			s.refresh(ctx)
		case change := <-s.changes:
			change()
		case e := <-events:
			switch e := e.(type) {
			case *tcell.EventKey:
				if quit := s.handleKey(ctx, e); quit {
					return nil
				}
			case *tcell.EventError:
				return errors.New("the terminal was closed")
			}
		}
	}
}

// handleKey passes a key to the view, and performs the resulting action.
func (s *eventLoop) handleKey(ctx context.Context, e *tcell.EventKey) (quit bool) {
	open := s.view.open
	act := s.view.handleKey(e)
	if act.drain != "" {
		s.drain(ctx, act.drain)
	}
	if s.view.open != open {
		s.refresh(ctx)
	}
	return act.quit
}

// async runs blocking work in a goroutine. The event loop then applies the change that work returns.
func (s *eventLoop) async(ctx context.Context, work func() (change func())) {
	s.wg.Go(func() {
		select {
		case s.changes <- work():
		case <-ctx.Done():
		}
	})
}

// refresh requests a report for the open page, unless a request is in flight.
func (s *eventLoop) refresh(ctx context.Context) {
	if s.fetching {
		return
	}
	s.fetching = true
	v, focus, began := &s.view, s.view.open, time.Now()
	table, isFirst := v.report.Table, v.rooms == nil
	s.async(ctx, func() func() {
		report, err := s.opts.Fetch(ctx, *withLimit(focus))
		var rooms map[string]int
		if err == nil && (isFirst || report.Table != table) && s.opts.Rooms != nil {
			rooms, _ = s.opts.Rooms(ctx) // The next Fetch reports a lasting failure.
		}
		return func() {
			if s.fetching, v.outage = false, err; err == nil {
				v.addRooms(rooms)
				v.update(report, focus, time.Now())
			}
			s.due.Reset(RefreshInterval(v.report) - time.Since(began))
			if v.open != focus {
				s.refresh(ctx)
			}
		}
	})
}

// addRooms keeps the earlier rooms, because a router can omit those that are just changing shards.
func (v *view) addRooms(rooms map[string]int) {
	if v.rooms == nil {
		v.rooms = map[string]int{}
	}
	maps.Copy(v.rooms, rooms)
}

// drain starts draining a shard. The drain continues if the operator quits.
func (s *eventLoop) drain(ctx context.Context, name string) {
	v := &s.view
	m, isMember := v.member(name)
	if !isMember {
		v.notice = plain(name + " has already left.")
		return
	}
	report := v.report
	v.notice = plain("Draining " + name + "…")
	s.async(ctx, func() func() {
		err := s.opts.Drain(ctx, report, m)
		return func() {
			v.showDrainResult(name, err)
			s.refresh(ctx)
		}
	})
}

// draw puts lines on the screen. tcell only sends the cells that have changed.
func draw(screen tcell.Screen, lines []line) {
	width, _ := screen.Size()
	for y, l := range lines {
		x := 0
		for _, s := range append(l, blanks(width-l.width())) {
			for clusters := uniseg.NewGraphemes(s.text); clusters.Next(); x += clusters.Width() {
				screen.Put(x, y, clusters.Str(), s.style)
			}
		}
	}
	screen.Show()
}
