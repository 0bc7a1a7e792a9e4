package sim

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/state"
)

// screenLines is the number of messages that fit on a device's screen.
const screenLines = 6

// Kinds of devices.
const (
	terminal = "terminal" // saves its state on disk
	ssh      = "ssh"      // saves its state in the cluster
	browser  = "browser"  // like ssh, and shows a thread beside its room
)

// device is a front end as client/chat describes it. It tells the model what its screen displays.
type device struct {
	*chat.Controller // nil while the device is off

	team       *team
	user, kind string
	home       string // the directory with the saved state of a terminal

	st           state.State
	effects      *chat.Effects
	cancel       context.CancelFunc
	drawnAt      time.Time
	isUnattended bool
	threadLines  int              // how many lines of the open thread the user has scrolled through
	stored       []client.Message // the records that have arrived since team.write began

	inRoom, inThread []uint64 // the records in the last frame, so that only changes are logged
}

func (d *device) String() string { return d.user + "'s " + d.kind }

// useHome points client/profile at the device's directory. Only one device runs at a time.
func (d *device) useHome() {
	d.team.t.Setenv("XDG_STATE_HOME", filepath.Join(d.home, "state"))
	d.team.t.Setenv("XDG_CACHE_HOME", filepath.Join(d.home, "cache"))
}

// start starts the client, in a window without focus. resumed is the room of a page that reconnects, or "".
func (d *device) start(resumed string) {
	c, host := d.team.cluster, d.team.cluster.network.Host()
	seed := sha256.Sum256([]byte(d.user))
	opts := &chat.Options{
		Routers: []string{c.current["r1"].addr, c.current["r2"].addr}, Dial: host.Dial, User: d.user,
		Remote: d.kind != terminal, Browser: d.kind == browser, ReportsFocus: true, OpensAtUnread: true,
		Room: resumed, RoomIsResumed: resumed != "", Now: time.Now, Logger: c.logger,
		LogIn: func(ctx context.Context, opts client.Options) (*client.Session, error) {
			opts.Key = ed25519.NewKeyFromSeed(seed[:])
			return client.Connect(ctx, opts)
		},
	}
	if opts.Remote {
		opts.Ping = func() error { return nil }
	}
	var ctx context.Context
	ctx, d.cancel = context.WithCancel(context.Background())
	d.effects = &chat.Effects{Ctx: ctx, Results: make(chan func()), MinTimeout: patience}
	d.useHome()
	d.Controller = chat.New(&d.st, d.effects, opts)
	d.SetFocus(false)
	d.Start()
}

func (d *device) stop() {
	d.Stop(d.cancel)
	if _, err := d.Close(); err != nil {
		d.team.t.Errorf("%s: %v", d, err)
	}
	d.Controller = nil
}

// step handles the pending events, and draws a frame if one is due.
func (d *device) step() {
	for isDue := time.Since(d.drawnAt) >= time.Second/2; ; isDue = true {
		if d.Session() == nil {
			d.useHome() // The login opens the profile.
		}
		select {
		case result := <-d.effects.Results:
			result()
		case e := <-d.SessionEvents():
			if m, ok := e.(client.Message); ok {
				d.stored = append(d.stored, m)
			}
			d.Apply(e)
		default:
			if isDue {
				d.draw()
			}
			return
		}
	}
}

// do performs an action of the user.
func (d *device) do(action func()) {
	d.RecordActivity()
	d.ResumeInput()
	d.draw() // A key press brings the window into focus.
	action()
	d.draw()
}

// focus brings the window into focus. The controller then counts the last frame as displayed, so that must be current.
func (d *device) focus() {
	d.draw()
	d.SetFocus(true)
	d.draw()
}

// acknowledge presses a key if the user is looking. Until then, the mentions that have arrived on the screen
// stay marked on the others.
func (d *device) acknowledge() {
	if !d.st.Blurred {
		d.do(func() {})
	}
}

// lookAway takes the focus from the window. Front ends draw after that event, which shares the last read positions.
func (d *device) lookAway() {
	d.acknowledge()
	d.SetFocus(false)
	d.draw()
}

// run runs a slash command, and confirms it if its message is not on the screen.
func (d *device) run(format string, args ...any) {
	d.do(func() {
		d.Input().Cancel() // Esc frees the input, which is held if the user has left the open room on another device.
		if line := fmt.Sprintf(format, args...); !d.Run(line, nil) {
			d.team.t.Fatalf("%s: %s: %s", d, line, d.st.Notice)
		}
	})
	d.team.await("the lookup for "+d.String(), func() bool {
		if d.Input().Pick(1) {
			d.Input().Answer()
		}
		return d.st.Pending.Destination() == nil
	})
}

func (d *device) draw() {
	d.st.Now, d.drawnAt = time.Now(), time.Now()
	d.TakeEvents()
	if d.st.Page != state.PageChat {
		return
	}
	view := chat.View{Room: d.st.Active, Height: screenLines}
	if r := d.st.Current(); r.Thread.Root != 0 && !d.st.Blurred {
		lines := d.st.ThreadLines(r)
		view.Messages = d.display(lines[:min(len(lines), d.threadLines)], &d.inThread)
		d.st = d.st.ShownInThread(view.Messages)
	}
	if !d.st.Covered() {
		d.drawRoom(&view)
	}
	d.SetView(view)
	if !d.st.Blurred && !d.isUnattended { // The model counts what is on the screen as seen.
		d.RecordPresence()
	}
	d.FrameSent()
	d.Maintain()
}

// drawRoom displays the lines of the active room that end at its scroll position.
func (d *device) drawRoom(view *chat.View) {
	seq, isLoading := d.ResumePoint()
	if isLoading {
		return
	}
	if seq != 0 {
		d.st = d.st.Update(d.st.Active, func(r *state.Room) { r.ScrollTo(seq, screenLines-1) })
	}
	r := d.st.Current()
	var lines []state.Line
	for i := len(r.Lines) - 1 - r.Scroll; i >= 0 && len(lines) < screenLines; i-- {
		view.Lines++
		if l, ok := d.st.Displayed(r, i); ok {
			lines = slices.Insert(lines, 0, l)
		}
	}
	view.Records, view.HasSpace = d.display(lines, &d.inRoom), len(lines) < screenLines
	d.st = d.st.Shown(view.Records)
	if m := d.member(); m != nil && len(view.Records) > 0 {
		m.position = max(m.position, slices.Max(view.Records))
	}
}

// member returns the user's part of the model of the active room, or nil if the screen counts for nothing.
func (d *device) member() *member {
	if r := d.team.room(d.st.Active); r != nil && !d.st.Blurred && !r.isMarkedBy(d.user) {
		return r.members[d.user]
	}
	return nil
}

// display tells the model that lines are on the screen, and returns their sequence numbers.
func (d *device) display(lines []state.Line, last *[]uint64) (records []uint64) {
	for _, l := range lines {
		if l.Seq == 0 {
			continue
		}
		records = append(records, l.Seq)
		if m := d.member(); m != nil {
			r := d.st.Current()
			m.display(l.Seq, strings.Count(l.Content, editMark), r.IsChecked())
		}
	}
	if d.member() != nil && !slices.Equal(records, *last) {
		*last = records
		d.team.t.Logf("%s displays %s %v", d, d.st.Active, records[:min(len(records), 2*screenLines)])
	}
	return records
}

// scroll scrolls the active room by some lines; positive is towards older ones. It stops at a gap.
func (d *device) scroll(by int) {
	d.st = d.st.Update(d.st.Active, func(r *state.Room) {
		newest := len(r.Lines) - 1
		first, last := r.Stretch(newest - r.Scroll)
		r.Scroll = newest - max(first, min(newest-r.Scroll-by, last))
	})
	d.LoadAround(by > 0)
	d.ViewChanged()
}

// difference describes how the device's badges for a room differ from the model, or returns "" if they agree.
func (d *device) difference(model *modelRoom) string {
	r, want := d.st.Room(model.name), badges{}
	if model.members[d.user] != nil {
		want = model.badges(d.user)
	}
	if r == nil {
		r = &state.Room{}
	}
	var activity []uint64
	items := slices.Collect(r.Activity)
	for _, item := range items {
		p := model.post(item.Message)
		if p != nil && p.inThread && item.Root != p.root().seq {
			return fmt.Sprintf("reply %d has the root %d, want %d", p.seq, item.Root, p.root().seq)
		}
		if !slices.Contains(want.optional, item.Message) {
			activity = append(activity, item.Message)
		}
	}
	slices.Sort(activity)
	if r.Unread() == want.unread && r.ForUser() == len(items) && slices.Equal(activity, want.activity) {
		return ""
	}
	return fmt.Sprintf("got %d unread and Activity %v (badge %d), want %d and %v; read up to %d, unchecked %v, %+v",
		r.Unread(), activity, r.ForUser(), want.unread, want.activity, r.Read(), r.Unchecked(), r.Membership)
}
