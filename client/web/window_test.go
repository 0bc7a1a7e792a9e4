package web

import (
	"context"
	"fmt"
	"hash/maphash"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// pageRows are the rows of a page: their IDs and their HTML.
type pageRows [][2]string

// apply changes the rows as static/rows.js does.
func (p pageRows) apply(t *testing.T, f frame) pageRows {
	p = slices.DeleteFunc(p, func(row [2]string) bool { return f.Reset || slices.Contains(f.Gone, row[0]) })
	for _, row := range f.Rows {
		p = slices.DeleteFunc(p, func(old [2]string) bool { return old[0] == row[0] })
		above := slices.IndexFunc(p, func(old [2]string) bool { return old[0] == row[1] })
		if above < 0 && row[1] != "" {
			t.Fatalf("row %s belongs below %s, which the page does not have", row[0], row[1])
		}
		p = slices.Insert(p, above+1, [2]string{row[0], row[2]})
	}
	return p
}

// randomRoom changes a session's only room at random.
type randomRoom struct {
	*session
	random  *rand.Rand
	records []comms.Record
}

// store adds a record to the room's log, and returns its event.
func (r *randomRoom) store(content string, fields comms.Fields) client.Message {
	seq, user := uint64(len(r.records)+1), []string{"ada", "bob", "eve"}[r.random.IntN(3)]
	r.records = append(r.records, comms.Record{
		Kind: comms.KindMessage, Seq: seq, User: user, ID: fmt.Sprint("id", seq), Content: content, Fields: fields,
		Time: 1_700_000_000_000 + int64(seq)*400_000, Own: r.random.IntN(20) > 0,
	})
	return client.Message{Room: "go", Record: r.records[seq-1]}
}

// oneProfile is a directory with one account.
type oneProfile comms.Profile

func (p oneProfile) People(context.Context, comms.ListPeople) (comms.PeopleList, error) {
	return comms.PeopleList{People: []comms.Profile{comms.Profile(p)}}, nil
}

func (s *session) rename(user, name string) {
	s.st.Profiles.Fetch(context.Background(), oneProfile{User: user, Name: name}, user) //nolint:errcheck // cannot fail
}

func TestOtherUsersLoginWalksNoRows(t *testing.T) {
	t.Parallel()
	s := &session{handler: newLoginHandler(t, Options{}).Handler}
	s.opts = chat.Options{Now: time.Now, Remote: true, Logger: slog.New(slog.DiscardHandler)}
	s.chat = chat.New(&s.st, &s.effects, &s.opts)
	s.st.User, s.st.Page, s.st.Profiles = "ada", state.PageChat, &people.Cache{}
	message := comms.Record{Kind: comms.KindMessage, Seq: 1, User: "bob", Own: true, Content: "ask @eve", Time: 1}
	s.st = s.st.Open("go").Apply(client.Joined{Room: "go"}).Apply(client.Message{Room: "go", Record: message})
	s.renderRows()
	for _, step := range []struct {
		user  string
		walks uint32
	}{{"kim", 1}, {"bob", 2}, {"lee", 2}, {"eve", 3}} {
		s.rename(step.user, "Name of "+step.user)
		s.st = s.st.WithAccounts(step.user)
		s.renderRows()
		if got := s.sent.window.walks; got != step.walks {
			t.Errorf("after the profile of %s: %d walks, want %d", step.user, got, step.walks)
		}
	}
}

func (r *randomRoom) change() {
	recent := uint64(len(r.records) - r.random.IntN(min(len(r.records), 90)))
	st := &r.st
	switch r.random.IntN(40) {
	case 0:
		*st = st.Apply(r.store("edited", comms.ChangeOf(recent, "another *text*").Fields()))
	case 1:
		*st = st.Apply(r.store("deleted", comms.DeletionOf(recent).Fields()))
	case 2, 3:
		*st = st.Apply(r.store("reacted", comms.Reaction{Seq: recent, Emoji: "👍", Back: r.random.IntN(3) == 0}.Fact().Fields()))
	case 4:
		to := comms.Answer{User: r.records[recent-1].User, Seq: recent}
		*st = st.Apply(r.store(to.Content("yes"), to.Fields()))
	case 5:
		*st = st.Apply(client.Cut{Room: "go", At: recent / 2, Removed: true})
	case 6:
		r.store("missed", "") // leaves a gap
	case 7, 8:
		*st = st.WithHistory("go", comms.HistoryPage{Room: "go", Records: r.records[recent-1:], First: st.Current().First})
	case 9:
		*st = st.Update("go", func(room *state.Room) { room.ScrollTo(recent, 0) })
	case 10, 11, 12:
		*st = st.Update("go", (*state.Room).ToEnd)
	case 13:
		*st = st.Tell("go", "output")
	case 14:
		*st = st.Focus(r.random.IntN(2) == 0)
	case 15:
		*st = st.WithAccounts([]string{"bob", "eve", "kim"}[r.random.IntN(3)])
	case 16:
		r.viewport.expanded = recent
	case 17:
		*st = st.OpenThread(recent + uint64(r.random.IntN(2)))
	case 18:
		if to, isOpen := st.ThreadAddress(st.Current()); isOpen {
			*st = st.Apply(r.store(to.Content("in the thread"), to.Fields()))
		}
	case 19:
		if room := st.Current(); room.AtEnd() && len(room.Lines) > 100 {
			r.openThread(action{}) // closes it
			*st = st.Update("go", func(room *state.Room) { room.Unload(100, 150) })
		}
	case 20, 21:
		r.rename([]string{"ada", "bob", "eve", "kim"}[r.random.IntN(4)], []string{"", "Sam One", "Sam Two"}[r.random.IntN(3)])
	default:
		*st = st.Apply(r.store([]string{"hello", "@ada look", strings.Repeat("line\n", 30)}[r.random.IntN(3)], ""))
	}
}

// renderAgain renders the lines of the session's window from nothing.
func renderAgain(t *testing.T, s *session) pageRows {
	w := s.sent.window
	fresh := &session{handler: s.handler, st: s.st, chat: s.chat, viewport: s.viewport}
	fresh.sent.window = sentWindow{rows: map[rowKey]sentRow{}, inputs: w.inputs}
	for i := w.first; i <= w.last; i++ {
		fresh.renderRow(s.st.Current(), i)
	}
	return pageRows{}.apply(t, fresh.next)
}

// renderThreadAgain renders the session's open thread from nothing.
func renderThreadAgain(s *session) string {
	fresh := &session{handler: s.handler, st: s.st, chat: s.chat, viewport: s.viewport}
	fresh.renderThread()
	return fresh.sent.thread
}

func TestThreadOffersFollowOnceTheAccountSettingsAreLoaded(t *testing.T) {
	t.Parallel()
	templates, err := parseTemplates()
	if err != nil {
		t.Fatal(err)
	}
	handler := &Handler{templates: templates, seed: maphash.MakeSeed()}
	s := &session{handler: handler, opts: chat.Options{Now: time.Now, Remote: true, Logger: slog.New(slog.DiscardHandler)}}
	s.chat = chat.New(&s.st, &s.effects, &s.opts)
	s.st.User, s.st.Page, s.st.Profiles = "ada", state.PageChat, &people.Cache{}
	root := comms.Record{Kind: comms.KindMessage, Seq: 1, User: "bob", Content: "the plan"}
	s.st = s.st.Open("go").Apply(client.Joined{Room: "go"}).Apply(client.Message{Room: "go", Record: root}).OpenThread(1)
	s.renderRows()
	s.renderThread()

	s.st = s.st.WithPersonal(nil)
	s.renderRows()
	s.renderThread()
	if !strings.Contains(s.sent.thread, "/follow") {
		t.Errorf("the thread has no Follow button:\n%s", s.sent.thread)
	}
}

func TestIncrementalRenderingEqualsFullRendering(t *testing.T) {
	t.Parallel()
	templates, err := parseTemplates()
	if err != nil {
		t.Fatal(err)
	}
	const frames = 300
	seeds := testlevel.Size(t, 1, 8)
	if testing.Short() {
		seeds = 2
	}
	handler, walks := &Handler{templates: templates, seed: maphash.MakeSeed()}, 0
	for seed := range uint64(seeds) {
		s := &session{handler: handler, opts: chat.Options{Now: time.Now, Remote: true, Logger: slog.New(slog.DiscardHandler)}}
		s.chat = chat.New(&s.st, &s.effects, &s.opts)
		s.st.User, s.st.Page, s.st.HasNames = "ada", state.PageChat, true
		s.st.Profiles = &people.Cache{}
		room := &randomRoom{session: s, random: rand.New(rand.NewPCG(seed, 0))}
		s.st = s.st.Open("go").Apply(client.Joined{Room: "go"}).Apply(room.store("first", ""))
		var page pageRows
		for step := range frames {
			for range 1 + room.random.IntN(2) {
				room.change()
			}
			s.renderRows()
			s.renderThread()
			if got, want := s.sent.thread, renderThreadAgain(s); got != want {
				t.Fatalf("seed %d, frame %d: the thread is\n%s\nwant\n%s", seed, step, got, want)
			}
			page, s.next = page.apply(t, s.next), frame{}
			if want := renderAgain(t, s); !slices.Equal(page, want) {
				t.Fatalf("seed %d, frame %d:\n got %q\nwant %q", seed, step, page, want)
			}
			first, last, _ := s.window()
			if w := s.sent.window; w.first > first || w.last != last {
				t.Fatalf("seed %d, frame %d: the page has lines %d to %d, want at least %d to %d", seed, step, w.first, w.last, first, last)
			}
		}
		walks += int(s.sent.window.walks)
	}
	if walks > seeds*frames*9/10 {
		t.Errorf("%d of %d frames walked all rows, want more of them to only add rows", walks, seeds*frames)
	}
}

func TestPace(t *testing.T) {
	const long = time.Minute
	for name, test := range map[string]struct {
		activity
		delay, period time.Duration
	}{
		"a response":            {activity{urgent: true, hidden: true, sinceInput: long}, quickFrame, idleTick},
		"typing":                {activity{}, quickFrame, tick},
		"a quiet room":          {activity{sinceInput: long, sinceFrame: long}, quickFrame, passiveTick},
		"a busy room":           {activity{sinceInput: long}, slowFrame, passiveTick},
		"a hidden tab":          {activity{hidden: true, sinceInput: long, sinceFrame: time.Second}, hiddenFrame - time.Second, idleTick},
		"a hidden tab's login":  {activity{unattended: true}, quickFrame, idleTick},
		"a connection problem":  {activity{unsettled: true, sinceInput: long}, slowFrame, tick},
		"nothing has happened ": {activity{sinceInput: long, sinceChange: long, sinceFrame: long}, quickFrame, idleTick},
	} {
		if delay, period := test.frameDelay(), test.tickPeriod(); delay != test.delay || period != test.period {
			t.Errorf("%s: delay %v and period %v, want %v and %v", name, delay, period, test.delay, test.period)
		}
	}
}
