//go:build unix

package tui

import (
	"context"
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

func BenchmarkDraw(b *testing.B) {
	a, s := newTestApp(b, 80, 24, chatState())
	defer s.Fini()
	for b.Loop() {
		a.draw()
	}
}

// full is a state of 200 joined rooms with a page of 100 messages each.
func full() state.State {
	st := state.State{Page: state.PageChat, User: "ada", Now: noon, Login: state.Login{Since: noon, Router: client.RouterLink{Up: true}}}
	for i := range 200 {
		name := fmt.Sprintf("room-%03d", i)
		st = st.Apply(client.Joined{Room: name, Head: comms.Position{Seq: 100}})
		p := comms.HistoryPage{Room: name, Head: 100}
		for seq := uint64(1); seq <= 100; seq++ {
			p.Records = append(p.Records, testMessage(name, "bob", "a message of the usual length, with some words in it", seq).Record)
		}
		st = st.WithHistory(name, p)
	}
	return st.Open("room-000")
}

// BenchmarkSwitchRooms measures the time from the key to the other room's frame.
func BenchmarkSwitchRooms(b *testing.B) {
	a, s := newTestApp(b, 80, 24, full())
	defer s.Fini()
	for b.Loop() {
		a.st = a.st.Open(a.st.Next(1))
		a.draw()
	}
}

// BenchmarkFirstPaint measures the time from opening a profile to drawing its room, before any server has responded.
func BenchmarkFirstPaint(b *testing.B) {
	dir := b.TempDir()
	for _, v := range []string{"XDG_STATE_HOME", "XDG_CACHE_HOME"} {
		b.Setenv(v, filepath.Join(dir, v))
	}
	p, err := profile.Open("ada@bench")
	if err != nil {
		b.Fatal(err)
	}
	st := full()
	if err := p.Save(st.Save()); err != nil {
		b.Fatal(err)
	}
	for _, r := range st.Rooms {
		if err := p.SaveRoom(r.Name, r.Records(len(r.Lines)), r.Last); err != nil {
			b.Fatal(err)
		}
	}
	if err := p.Close(); err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		p, err := profile.Open("ada@bench")
		if err != nil {
			b.Fatal(err)
		}
		saved, err := p.Load()
		if err != nil {
			b.Fatal(err)
		}
		a, s := newTestApp(b, 80, 24, state.State{Page: state.PageChat, User: "ada", Now: noon}.Restore(saved))
		a.st = a.st.Open(saved.Active)
		records, head, _ := p.LoadRoom(saved.Active)
		a.st = a.st.WithHistory(saved.Active, comms.HistoryPage{Records: records, Head: head})
		a.draw()
		s.Fini()
		if err := p.Close(); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkPour delivers 5,000 messages a second for five seconds to the active one of 200 rooms while the user
// types. It reports key latency, CPU time and memory.
func BenchmarkPour(b *testing.B) {
	const perSecond, seconds = 5000, 5
	for b.Loop() {
		a, s := newTestApp(b, 80, 24, full())
		a.opts.Now = time.Now
		a.st.Now = time.Now()
		a.effects.Results = make(chan func(), 256)
		ctx, cancel := context.WithCancel(b.Context())
		a.effects.Ctx = ctx
		var ui sync.WaitGroup
		ui.Go(func() { a.run(ctx) }) //nolint:errcheck // ends with ctx
		var pouring sync.WaitGroup
		cpu := cpuTime(b)
		start := time.Now()
		pouring.Go(func() {
			for seq := uint64(101); seq <= 100+perSecond*seconds; seq++ {
				if due := start.Add(time.Duration(seq-101) * time.Second / perSecond); time.Until(due) > time.Millisecond {
					<-time.After(time.Until(due))
				}
				m := testMessage("room-000", "bob", "a message of the usual length, with some words in it", seq)
				a.effects.Results <- func() { a.chat.Apply(m) }
			}
		})
		var latencies []time.Duration
		for n := 1; time.Since(start) < seconds*time.Second; n++ {
			<-time.After(20 * time.Millisecond)
			pressed := time.Now()
			s.InjectKey(tcell.KeyRune, 'x', tcell.ModNone)
			want := strings.Repeat("x", n%50)
			if n%50 == 0 {
				s.InjectKey(tcell.KeyCtrlU, 0, tcell.ModNone)
			}
			for inputLine(s) != want {
				<-time.After(500 * time.Microsecond)
				if time.Since(pressed) > 5*time.Second {
					b.Fatalf("the line is %q, want %q", inputLine(s), want)
				}
			}
			latencies = append(latencies, time.Since(pressed))
		}
		pouring.Wait()
		used := cpuTime(b) - cpu
		cancel()
		ui.Wait()
		var mem runtime.MemStats
		runtime.ReadMemStats(&mem)
		slices.Sort(latencies)
		b.ReportMetric(float64(latencies[len(latencies)*99/100].Microseconds())/1000, "key-p99-ms")
		b.ReportMetric(used.Seconds()/time.Since(start).Seconds(), "cores")
		b.ReportMetric(float64(mem.Sys)/(1<<20), "MiB")
		s.Fini()
	}
	b.ReportMetric(0, "ns/op")
}

// inputLine returns the text of the input line.
func inputLine(s tcell.SimulationScreen) string {
	cells, w, h := s.GetContents()
	var b strings.Builder
	for x := len(" ada ▸ ") - 2; x < w; x++ {
		b.WriteString(string(cells[(h-2)*w+x].Runes))
	}
	return strings.TrimSpace(b.String())
}

// busyRoomState returns a room of 2,000 messages, optionally with reactions.
func busyRoomState(reacted bool) state.State {
	st := chatState()
	for last := st.Current().Last; st.Current().Last < last+4000; {
		seq := st.Current().Last + 1
		st = st.Apply(testMessage("general", "bob", "a message of the usual length, with some words in it", seq))
		next := testMessage("general", "mia", "another one", seq+1)
		if reacted {
			next.Content, next.Fields = "reacted", comms.Reaction{Seq: seq, Emoji: "👍"}.Fact().Fields()
		}
		st = st.Apply(next)
	}
	return st
}

// BenchmarkDrawReactions draws a large window of a room with and without reactions.
func BenchmarkDrawReactions(b *testing.B) {
	for name, st := range map[string]state.State{"messages": busyRoomState(false), "reactions": busyRoomState(true)} {
		b.Run(name, func(b *testing.B) {
			a, s := newTestApp(b, 200, 50, st)
			defer s.Fini()
			for b.Loop() {
				a.draw()
			}
		})
	}
}

// showExpanded receives a message, expands it and draws it.
func (a *app) showExpanded(text string) {
	a.st = chatState().Apply(testMessage("general", "bob", text, 5))
	a.chat.Selection().Select(5)
	a.chat.Selection().Expand()
	a.draw()
}

func BenchmarkMarkup(b *testing.B) {
	a, s := newTestApp(b, 80, 24, chatState())
	defer s.Fini()
	chattest.BenchmarkMarkup(b, a.showExpanded)
}
