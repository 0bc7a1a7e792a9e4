package tui

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/internal/canvas"
	"positivity-exchange/comms"
)

const (
	filmWidth, filmHeight = 84, 21
	keyEvery              = 90   // milliseconds between ada's keys
	clockEvery            = 250  // milliseconds between checks for time-dependent changes
	lastStays             = 6000 // milliseconds until the animation repeats
)

// demoRecording is ada's input and events in a real px demo. The tests of cmd/internal/load/demo write it.
type demoRecording struct {
	Topic   string
	Keeps   int64
	People  []string
	Rooms   int
	Moments []moment
}

// moment is a change of the screen, timed in milliseconds since ada's login.
type moment struct {
	At         int64
	Posts      string // ada presses Enter after this text
	User, Text string // a message arrives
	Link       string // the state of the room's link changes
	typed      string // ada's input line so far
}

// frame is the client's state from a time on.
type frame struct {
	at int64
	st state.State
}

// frames plays a recording. It adds ada's typing, which ends when she has posted.
func (r demoRecording) frames() (frames []frame) {
	moments := slices.Clone(r.Moments)
	for _, m := range r.Moments {
		for n := range len(m.Posts) {
			moments = append(moments, moment{At: m.At - int64(len(m.Posts)-n+2)*keyEvery, typed: m.Posts[:n+1]})
		}
	}
	for at := int64(0); at < r.Moments[len(r.Moments)-1].At; at += clockEvery {
		moments = append(moments, moment{At: at})
	}
	slices.SortStableFunc(moments, func(a, b moment) int { return cmp.Compare(a.At, b.At) })

	st := state.State{Page: state.PageChat, User: "ada", Now: noon, Login: state.Login{Since: noon, Router: client.RouterLink{Up: true}}}
	var others []comms.Room
	for n := range r.Rooms - 1 {
		others = append(others, comms.Room{Name: fmt.Sprint("room-", n)})
	}
	st = st.Apply(client.Joined{Room: "demo", Users: r.People, Count: len(r.People), Description: r.Topic, Keeps: time.Duration(r.Keeps) * time.Millisecond})
	st = st.WithRooms(others).Open("demo")
	for _, m := range moments {
		st.Now = noon.Add(time.Duration(m.At) * time.Millisecond)
		st = seen(m.change(st))
		frames = append(frames, frame{m.At, st})
	}
	return frames
}

// change returns the state after the moment. A message's text is its id.
func (m moment) change(st state.State) state.State {
	types := func(text string) state.State {
		return st.Edit(func(in lineedit.Input) lineedit.Input { return in.Set(text) })
	}
	switch {
	case m.typed != "":
		return types(m.typed)
	case m.Posts != "":
		return types("").Posted(client.Pending{Room: "demo", ID: m.Posts, Content: m.Posts})
	case m.Link != "":
		return st.Apply(client.RoomLink{Room: "demo", State: m.Link})
	case m.User != "":
		record := comms.Record{Kind: comms.KindMessage, Seq: st.Room("demo").Last + 1, User: m.User, Own: true, ID: m.Text, Time: st.Now.UnixMilli(), Content: m.Text}
		return st.Apply(client.Message{Room: "demo", Record: record, Mine: m.User == "ada"})
	}
	return st
}

// TestMovingPicture compares the README's animation with the client's rendering of the recording. The flag -update
// regenerates it; scripts/picture records a new demo first.
func TestMovingPicture(t *testing.T) {
	var r demoRecording
	text, err := os.ReadFile("testdata/demo.json")
	if err == nil {
		err = json.Unmarshal(text, &r)
	}
	if err != nil {
		t.Fatal(err)
	}
	for look, background := range backgrounds {
		f := animation{background: background, parts: map[string]int{}}
		a, s := newTestApp(t, filmWidth, filmHeight, r.frames()[0].st)
		a.theme = canvas.NewTheme("auto", 256, background)
		for _, frame := range r.frames() {
			a.st, a.opts.Now = frame.st, func() time.Time { return frame.st.Now }
			a.draw()
			f.add(frame.at, s)
		}
		s.Fini()
		golden(t, "testdata/demo-"+look+".svg", f.svg())
	}
}

// animation builds an animated SVG. The screens are stacked vertically and a style sheet shifts them, because code forges
// run no scripts. Rows, and the conversation as a whole, are written once however many screens contain them.
type animation struct {
	background tcell.Color
	parts      map[string]int // number of each part, by its SVG
	defs       strings.Builder
	screens    []string
	times      []int64 // start of each screen, in milliseconds
}

// use returns an element that shows a part, shifted down by rows.
func (f *animation) use(part string, rows int) string {
	if f.parts[part] == 0 {
		f.parts[part] = len(f.parts) + 1
		fmt.Fprintf(&f.defs, "<g id=\"p%d\">%s</g>\n", f.parts[part], strings.ReplaceAll(part, "\n", ""))
	}
	return fmt.Sprintf("<use href=\"#p%d\" y=\"%d\"/>", f.parts[part], rows*cellHeight)
}

// add adds a screen, unless it is the same as the last.
func (f *animation) add(at int64, s tcell.SimulationScreen) {
	rows := func(from, to int) (svg string) {
		for y := from; y < to; y++ {
			svg += f.use(pictureRow(s, y, 0, f.background), y)
		}
		return svg
	}
	const input = filmHeight - 2
	screen := f.use(rows(0, input), 0) + rows(input, filmHeight) + pictureCursor(s, f.background)
	if n := len(f.screens); n == 0 || screen != f.screens[n-1] {
		f.screens, f.times = append(f.screens, screen), append(f.times, at)
	}
}

// svg returns the animation. If animations are disabled, it shows the last screen.
func (f *animation) svg() string {
	const height = (filmHeight + 1) * cellHeight
	last := len(f.screens) - 1
	length := f.times[last] + lastStays
	var keyframes, screens strings.Builder
	for i, screen := range f.screens {
		fmt.Fprintf(&keyframes, "%.3f%%{transform:translateY(%dpx)}\n", 100*float64(f.times[i])/float64(length), (last-i)*height)
		fmt.Fprintf(&screens, "<g transform=\"translate(0 %d)\">%s</g>\n", (i-last)*height, strings.TrimSpace(screen))
	}
	return pictureHead(filmWidth, filmHeight, f.background) +
		fmt.Sprintf("<style>\n@media (prefers-reduced-motion:no-preference){#film{animation:play %dms step-end infinite}}\n@keyframes play{\n%s}\n</style>\n", length, &keyframes) +
		fmt.Sprintf("<defs>\n%s</defs>\n<svg width=\"100%%\" height=\"%d\"><g id=\"film\">\n%s</g></svg>\n</svg>\n", &f.defs, height, &screens)
}
