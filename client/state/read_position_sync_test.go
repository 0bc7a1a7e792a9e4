package state

import (
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// device is one of ada's devices. Like client/tui, it tells the others what it has displayed.
type device struct {
	on        bool
	state     State
	published comms.Marks     // marks that the other devices have
	shown     map[uint64]bool // messages that this device knows were displayed somewhere
	disk      Saved
	diskShown map[uint64]bool
	since     uint64 // head of the room at the first visit
}

// show displays lines to which the user has scrolled. Without that action, a mention would stay marked on other devices.
func (c *device) show(lines []*Line) {
	c.state = c.state.Acknowledge(loadedSeqs(c.state))
	for _, l := range lines {
		if c.state = c.state.Shown([]uint64{l.Seq}); !c.state.Blurred {
			c.shown[l.Seq] = true
		}
	}
}

// receiveMarks applies the marks that another device has sent or stored.
func (c *device) receiveMarks(t *rapid.T, text string, shown map[uint64]bool, take func(State, comms.Marks) State) {
	marks, err := comms.ParseMarks(text)
	if err != nil {
		t.Fatal(err)
	}
	for room, mark := range marks {
		c.published[room] = c.published[room].With(mark)
	}
	c.state = take(c.state, marks)
	maps.Copy(c.shown, shown)
}

// The devices read, crash and restart in random order. A mention stays on both until it is displayed, and a message
// that one has displayed and reported is not new on the other.
func TestReadMarksSyncBetweenTwoDevices(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var log []comms.Record
		var stored string // the fact FactRead
		storedShown := map[uint64]bool{}
		both := []*device{{}, {}}
		some := func(t *rapid.T, on bool) (c, other *device) {
			i := rapid.IntRange(0, 1).Draw(t, "computer")
			if both[i].on != on {
				t.Skip("the other way round")
			}
			return both[i], both[1-i]
		}
		start := func(t *rapid.T, c *device) {
			c.on, c.published, c.shown = true, comms.Marks{}, maps.Clone(c.diskShown)
			first := c.shown == nil
			if first {
				c.since, c.shown = uint64(len(log)), map[uint64]bool{}
			}
			c.state = State{User: "ada", Now: noon}.Restore(c.disk).Open("go")
			steps := []func(){
				func() {
					c.state = c.state.Apply(client.Joined{Room: "tea", Head: comms.Position{Seq: uint64(len(log))}})
				},
				func() {
					c.state = c.state.WithHistory("tea", comms.HistoryPage{Records: log, Head: uint64(len(log))})
				},
			}
			at := rapid.IntRange(0, 2).Draw(t, "marks come") // always after the disk is read
			for _, step := range slices.Insert(steps, at, func() { c.receiveMarks(t, stored, storedShown, State.ReadBefore) }) {
				step()
			}
		}
		start(t, both[0])
		t.Repeat(map[string]func(*rapid.T){
			"message": func(t *rapid.T) {
				if len(log) == 50 { // more messages could exceed the range limit of a set
					t.Skip("enough")
				}
				m := textMessage("tea", rapid.SampledFrom([]string{"bob", "bob", "ada"}).Draw(t, "user"), rapid.SampledFrom([]string{"hello", "ada: look"}).Draw(t, "text"), uint64(len(log)+1))
				log = append(log, m.Record)
				for _, c := range both {
					if c.on {
						c.state = c.state.Apply(m)
					}
				}
			},
			"open": func(t *rapid.T) {
				c, _ := some(t, true)
				c.state = c.state.Open(rapid.SampledFrom([]string{"go", "tea"}).Draw(t, "room"))
			},
			"look": func(t *rapid.T) {
				c, _ := some(t, true)
				c.state = c.state.Focus(rapid.Bool().Draw(t, "focused"))
			},
			"scroll": func(t *rapid.T) {
				c, _ := some(t, true)
				lines := c.state.Room("tea").Lines
				if c.state.Active != "tea" || len(lines) == 0 {
					t.Skip("nothing to read")
				}
				below := rapid.IntRange(0, len(lines)-1).Draw(t, "lines below")
				c.state = c.state.Update("tea", func(r *Room) { r.Scroll = below })
				c.show(lines[max(0, len(lines)-below-5) : len(lines)-below])
			},
			"tell": func(t *rapid.T) {
				c, other := some(t, true)
				marks := c.state.Marks()
				if c.published["tea"].Covers(marks["tea"]) {
					t.Skip("no news")
				}
				c.published["tea"] = c.published["tea"].With(marks["tea"])
				if other.on {
					other.receiveMarks(t, marks.String(), c.shown, State.ReadElsewhere)
				}
			},
			"store": func(t *rapid.T) {
				c, other := some(t, true)
				c.published["tea"] = c.published["tea"].With(c.state.Marks()["tea"])
				stored = c.published.String()
				maps.Copy(storedShown, c.shown)
				if other.on {
					other.receiveMarks(t, stored, storedShown, State.ReadElsewhere)
				}
			},
			"save": func(t *rapid.T) {
				c, _ := some(t, true)
				c.disk, c.diskShown = c.state.Save(), maps.Clone(c.shown)
			},
			"crash": func(t *rapid.T) {
				c, _ := some(t, true)
				c.on = false
			},
			"start": func(t *rapid.T) {
				c, _ := some(t, false)
				start(t, c)
			},
			"": func(t *rapid.T) {
				for i, c := range both {
					if !c.on {
						continue
					}
					r := c.state.Room("tea")
					for _, rec := range log {
						isNews := rec.User == "bob" && rec.Seq > c.since && !both[0].shown[rec.Seq] && !both[1].shown[rec.Seq]
						isMention := isNews && rec.Content == "ada: look"
						switch unseen, called := r.Unseen().Overlaps(rec.Seq, rec.Seq), hasItem(r, rec.Seq); {
						case c.shown[rec.Seq] && unseen:
							t.Fatalf("#%d was displayed but is unseen on device %d: %+v", rec.Seq, i, r.Tracker)
						case isNews && !unseen, isMention && !called:
							t.Fatalf("#%d was never displayed but is not unseen on device %d: %+v", rec.Seq, i, r.Tracker)
						}
					}
				}
			},
		})
	})
}

// The other devices learn that the room was read to its end, but that only the last lines were displayed. Later
// messages are unread.
func TestSkippedMentionStaysOnOtherDevices(t *testing.T) {
	laptop, desktop := stateInRoom("tea"), stateInRoom("tea").Open("go")
	for seq := uint64(1); seq <= 220; seq++ {
		m := textMessage("tea", "bob", "news", seq)
		if seq == 20 {
			m.Content = "ada: look"
		}
		laptop, desktop = laptop.Apply(m), desktop.Apply(m)
	}
	for seq := uint64(200); seq <= 220; seq++ {
		laptop = laptop.Shown([]uint64{seq})
	}
	desktop = desktop.ReadElsewhere(laptop.Marks())
	if r := desktop.Room("tea"); r.Unread() != 0 || r.Badge() != "@1" || desktop.nextUnreadRoom() != "tea" {
		t.Errorf("%d unread, the badge is %q", r.Unread(), r.Badge())
	}
	if r := desktop.Apply(textMessage("tea", "bob", "and on", 221)).Room("tea"); r.Unread() != 1 {
		t.Errorf("%d unread after another message", r.Unread())
	}
	laptop = laptop.Acknowledge(loadedSeqs(laptop)).Shown([]uint64{20})
	if r := desktop.ReadElsewhere(laptop.Marks()).Room("tea"); r.Badge() != "↑" {
		t.Errorf("once the laptop has shown it, the badge is %q", r.Badge())
	}
}

// Marks exclude messages sent before the client joined or rejoined, and messages that an older version skipped
// without recording it.
func TestMarksCoverOnlyDisplayedMessages(t *testing.T) {
	joined := client.Joined{Room: "go", Head: comms.Position{Seq: 50}}
	visited := stateInRoom("tea").Apply(joined)
	again := visited.Apply(textMessage("go", "bob", "hi", 51)).Leave("go").Apply(client.Left{Room: "go"})
	joined.Head.Seq = 51
	again = again.Apply(joined)
	earlier := Saved{User: "ada", Rooms: map[string]SavedRoom{"go": {Joined: true, Visited: true, Read: 50}}}
	for name, s := range map[string]State{
		"a first visit": visited, "another join": again, "an earlier version": State{User: "ada", Now: noon}.Restore(earlier).Apply(joined),
	} {
		if marks := s.Marks(); len(marks) > 0 {
			t.Errorf("%s: got marks %v, want none", name, marks)
		}
		s = s.Open("go").WithHistory("go", pageOf("go", 51, 40, 51)).Shown([]uint64{40, 51})
		if got := s.Marks().String(); got != "go:51!1-39!41-50" {
			t.Errorf("%s: got marks %q", name, got)
		}
	}
}

// Each mention counts once, even with other messages in between.
func TestManyMentionsAreCounted(t *testing.T) {
	s := stateInRoom("go").Apply(client.Joined{Room: "tea"})
	for seq := uint64(1); seq <= 400; seq++ {
		text := "news"
		if seq%10 == 0 {
			text = "ada: look"
		}
		s = s.Apply(textMessage("tea", "bob", text, seq))
	}
	if got := s.Room("tea").Badge(); got != "@40" {
		t.Errorf("the badge is %q", got)
	}
}

func hasItem(r *Room, seq uint64) bool {
	return slices.ContainsFunc(r.Items(), func(item comms.UnreadItem) bool { return item.Seq == seq })
}
