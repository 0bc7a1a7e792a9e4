package top

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/gdamore/tcell/v2"
	"github.com/rivo/uniseg"

	"positivity-exchange/comms"
)

// Options say how the cluster is reached, and what is shown first.
type Options struct {
	// Look returns a report with an Activity. It is called by one goroutine at a time.
	Look func(context.Context, comms.Focus) (comms.StatusReport, error)
	// Drain returns once a shard of a report has left. nil: the operator may not drain.
	Drain func(ctx context.Context, report comms.StatusReport, shard comms.MemberStatus) error

	// NewScreen opens the terminal. Only Run calls it.
	NewScreen func() (tcell.Screen, error)

	Open string // room, shard or @person; "": the whole cluster
}

// First returns the first report, and the focus that Open stands for.
func First(ctx context.Context, opts Options) (comms.StatusReport, comms.Focus, error) {
	report, err := opts.Look(ctx, *limited(comms.Focus{}))
	if err != nil || opts.Open == "" {
		return report, comms.Focus{}, err
	}
	var p picture
	p.take(report, comms.Focus{}, time.Now())
	focus, err := p.meaning(opts.Open)
	if err == nil {
		report, err = opts.Look(ctx, *limited(focus))
	}
	return report, focus, err
}

// Pause is the time between two reports of a cluster. Each asks all shards, so it is longer where there are many.
func Pause(report comms.StatusReport) time.Duration {
	return max(time.Second, time.Duration(len(report.Members))*time.Second/30)
}

// Follow calls take with the first report, and with one after each Pause, until it returns an error or ctx ends.
func Follow(ctx context.Context, opts Options, take func(comms.StatusReport, error) error) error {
	report, focus, err := First(ctx, opts)
	if err != nil {
		return err
	}
	for ctx.Err() == nil {
		if err := take(report, err); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
		case <-time.After(Pause(report)):
			report, err = opts.Look(ctx, *limited(focus))
		}
	}
	return ctx.Err()
}

// Print writes the page once, whole, as text of a width.
func Print(ctx context.Context, opts Options, to io.Writer, width int) error {
	report, focus, err := First(ctx, opts)
	if err != nil {
		return err
	}
	var p picture
	p.take(report, focus, time.Now())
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

// Run shows the cluster on the terminal until the operator quits or ctx ends. It fails at once if there is no first report.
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
		return fmt.Errorf("terminal: %w", err)
	}
	defer screen.Fini()
	s := shell{opts: opts, screen: screen, changes: make(chan func())}
	s.view.mayDrain, s.view.open = opts.Drain != nil, focus
	s.view.take(report, focus, time.Now())
	return s.run(ctx)
}

// shell has the terminal and the goroutines around a view. Only run's goroutine uses the view.
type shell struct {
	opts    Options
	screen  tcell.Screen
	view    view
	changes chan func() // to the view, from other goroutines
	wg      sync.WaitGroup

	asking bool        // a report is asked for
	due    *time.Timer // says when the next one is
}

// run draws, and waits for what changes the view.
func (s *shell) run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer s.wg.Wait()
	defer cancel()
	events := make(chan tcell.Event)
	s.wg.Go(func() { s.screen.ChannelEvents(events, ctx.Done()) })
	s.due = time.NewTimer(Pause(s.view.report))
	defer s.due.Stop()
	for {
		s.view.width, s.view.height = s.screen.Size()
		draw(s.screen, s.view.lines())
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-s.due.C:
			s.ask(ctx)
		case change := <-s.changes:
			change()
		case e := <-events:
			switch e := e.(type) {
			case *tcell.EventKey:
				if quit := s.key(ctx, e); quit {
					return nil
				}
			case *tcell.EventError:
				return errors.New("the terminal is gone")
			}
		}
	}
}

// key gives a key to the view, and does what that asks for.
func (s *shell) key(ctx context.Context, e *tcell.EventKey) (quit bool) {
	open := s.view.open
	wish := s.view.key(e)
	if wish.drain != "" {
		s.drain(ctx, wish.drain)
	}
	if s.view.open != open {
		s.ask(ctx)
	}
	return wish.quit
}

// aside has a goroutine do work that waits, and then run's goroutine make the change that it returns.
func (s *shell) aside(ctx context.Context, work func() (change func())) {
	s.wg.Go(func() {
		select {
		case s.changes <- work():
		case <-ctx.Done():
		}
	})
}

// ask asks for a report for the open page, unless one is on its way.
func (s *shell) ask(ctx context.Context) {
	if s.asking {
		return
	}
	s.asking = true
	v, focus, began := &s.view, s.view.open, time.Now()
	s.aside(ctx, func() func() {
		report, err := s.opts.Look(ctx, *limited(focus))
		return func() {
			if s.asking, v.outage = false, err; err == nil {
				v.take(report, focus, time.Now())
			}
			s.due.Reset(Pause(v.report) - time.Since(began))
			if v.open != focus {
				s.ask(ctx)
			}
		}
	})
}

// drain has a shard drained. The shard goes on with that if the operator quits.
func (s *shell) drain(ctx context.Context, name string) {
	v := &s.view
	m, isMember := v.member(name)
	if !isMember {
		v.notice = plain(name + " has left already.")
		return
	}
	report := v.report
	v.notice = plain("Draining " + name + "…")
	s.aside(ctx, func() func() {
		err := s.opts.Drain(ctx, report, m)
		return func() {
			v.drained(name, err)
			s.ask(ctx)
		}
	})
}

// draw puts lines on the screen. The library sends only what has changed.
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
