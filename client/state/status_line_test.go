package state

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/comms"
)

// The next session displays the same records from the cache, including topics and kinds from newer versions.
func TestAllRecordKindsAreCached(t *testing.T) {
	p := pageOf("go", 4, 1, 2, 3, 4)
	p.Records[1].Kind, p.Records[1].Content = comms.KindTopic, "Tea at four"
	p.Records[2].Kind, p.Records[2].Content = "poll", "tea or coffee?"
	s := stateInRoom("go").WithHistory("go", p)
	again := stateInRoom("go").WithHistory("go", comms.HistoryPage{Head: 4, Records: s.Room("go").Records(10)})
	for name, s := range map[string]State{"this visit": s, "the next": again} {
		if got := s.Room("go").Records(10); !slices.Equal(got, p.Records) {
			t.Errorf("%s keeps\n%+v\nwant\n%+v", name, got, p.Records)
		}
		if got := s.Room("go").Lines[1].DisplayText(); got != "bob set the topic: Tea at four" {
			t.Errorf("%s shows %q", name, got)
		}
	}
	if got := len(s.Room("go").Records(2)); got != 2 {
		t.Errorf("%d records, want 2", got)
	}
}

// The status says that messages are being requested only when the client is online.
func TestStatusReportsMissingMessages(t *testing.T) {
	s := stateInRoom("go").Apply(client.RoomLink{Room: "go", State: client.LinkUp})
	offline := s
	offline.Offline = "no server at r:1"
	offline = offline.Update("go", func(r *Room) { r.Joined = false })
	for name, c := range map[string]struct {
		state State
		seqs  []uint64
		want  string
	}{
		"between":                 {s, []uint64{8, 9, 10, 12, 13}, "1 message missing, loading"},
		"before the newest":       {s, []uint64{8, 9, 10, 13}, "2 messages missing, loading"},
		"the newest":              {s, []uint64{8, 9, 10}, "3 messages missing, loading"},
		"nobody can be asked":     {offline, []uint64{8, 9, 10, 12, 13}, "1 message not loaded · offline: no server at r:1"},
		"not asked, nothing lost": {offline, []uint64{12, 13}, "offline: no server at r:1"},
	} {
		s := c.state.WithHistory("go", pageOf("go", 13, c.seqs...)).ReadAll()
		if got := s.Status(s.Room("go"), 200, false); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
	s = offline.WithHistory("go", pageOf("go", 13, 10, 13))
	if got, want := s.Status(s.Room("go"), 40, true), "2 not loaded · offline"; got != want {
		t.Errorf("narrow: %q, want %q", got, want)
	}
}

// The room with the mentions may not be visible.
func TestStatusCountsMentionsInOtherRooms(t *testing.T) {
	s := stateInRoom("go").Apply(client.Joined{Room: "tea"}).Apply(client.Joined{Room: "jazz"})
	s = s.Apply(textMessage("tea", "bob", "ada: look", 1)).Apply(textMessage("tea", "bob", "@ada", 2)).Apply(textMessage("jazz", "bob", "hello", 1))
	if got := s.Status(s.Room("go"), 200, false); got != "Activity 2 · 3 unread in 2 rooms" {
		t.Errorf("got %q", got)
	}
	s = s.Open("jazz").Update("tea", func(r *Room) { r.Level = NotifyNone })
	if got := s.Status(s.Room("go"), 200, false); got != "Activity 2" {
		t.Errorf("muted, but mentioned: got %q", got)
	}
}

// The router text comes last because it may be truncated. "trying the next" appears only if there is another router.
func TestStatusListsPendingMessagesBeforeRouter(t *testing.T) {
	s := stateInRoom("go").Queue(client.Pending{Room: "go", ID: "1", Content: "hi"}).Queue(client.Pending{Room: "go", ID: "2", Content: "hi"}).Apply(client.RouterLink{Addr: "localhost:8080"})
	s.Now = s.Now.Add(time.Second)
	for routers, want := range map[string]string{
		"localhost:8080":                 "2 waiting to be sent · cannot reach router localhost:8080",
		"localhost:8080, localhost:8081": "2 waiting to be sent · cannot reach router localhost:8080, trying the next",
	} {
		s.Connect.Router = lineedit.NewInput(routers)
		if got := s.Status(s.Room("go"), 200, false); got != want {
			t.Errorf("%s: %q, want %q", routers, got, want)
		}
	}
}

// A closed connection is usually reopened immediately, or the router reports that the user's name is registered.
func TestStatusHidesBriefRouterOutage(t *testing.T) {
	s := stateInRoom("go").Apply(client.RouterLink{Addr: "r:1", Up: true})
	const gone = "cannot reach router r:1"
	for i, step := range []struct {
		event client.RouterLink
		after time.Duration
		want  string
	}{
		{client.RouterLink{Addr: "r:1"}, time.Second / 2, ""},
		{client.RouterLink{Addr: "r:1", Up: true}, time.Minute, ""},
		{client.RouterLink{Addr: "r:1"}, time.Second / 2, ""},
		{client.RouterLink{Addr: "r:1"}, time.Second / 2, gone},
		{client.RouterLink{Addr: "r:1"}, 0, gone},
	} {
		s = s.Apply(step.event)
		s.Now = s.Now.Add(step.after)
		if got := s.Status(s.Room("go"), 200, false); got != step.want {
			t.Errorf("step %d: %q, want %q", i, got, step.want)
		}
	}
}

// The most important items remain, and no word or number is truncated.
func TestStatusDropsLeastImportantWhenNarrow(t *testing.T) {
	lost := stateInRoom("go").WithHistory("go", pageOf("go", 2000, 1, 2000)).ReadAll().Apply(client.RoomLink{Room: "go", State: client.LinkReconnecting})
	lost = lost.Queue(client.Pending{Room: "go", ID: "1", Content: "hi"}).Queue(client.Pending{Room: "go", ID: "2", Content: "hi"}).Apply(client.RouterLink{Addr: "127.0.0.1:8080"}).Apply(textMessage("tea", "bob", "@ada", 1))
	lost.Now = lost.Now.Add(5 * time.Second)
	failed := lost.Apply(client.SendFailed{Room: "go", ID: "2", Err: errors.New("too long")})
	for name, c := range map[string]struct {
		state State
		width int
		want  string
	}{
		"wide":             {lost, 200, "1998 messages in between not loaded · reconnecting (5 s) · 2 waiting to be sent · cannot reach router 127.0.0.1:8080 · Activity 1 · 1 unread in 1 room"},
		"80 columns":       {lost, 71, "reconnecting (5 s) · 2 waiting to be sent · no router · Activity 1"},
		"40 columns":       {lost, 31, "reconnecting (5 s) · 2 waiting"},
		"a failed one":     {failed, 46, "reconnecting (5 s) · 1 waiting · 1 failed · @1"},
		"hardly any":       {failed, 12, "1 failed"},
		"none":             {failed, 3, "1 failed"},
		"nothing is amiss": {stateInRoom("go").WithHistory("go", pageOf("go", 1, 1)), 200, ""},
	} {
		if got := c.state.Status(c.state.Room("go"), c.width, false); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// The count includes messages that are not loaded.
func TestStatusCountsMessagesBelow(t *testing.T) {
	s := stateInRoom("go").WithHistory("go", pageOf("go", 2000, 300, 301, 302, 2000)).Apply(client.Presence{Room: "go", Joined: []string{"eve"}})
	for seq, want := range map[uint64]string{300: "1700 messages below", 302: "1698 messages below", 2000: "more below"} {
		s = s.Update("go", func(r *Room) { r.ScrollTo(seq, 0) })
		if got := s.Status(s.Room("go"), 200, false); !strings.Contains(got, want) {
			t.Errorf("at #%d: %q", seq, got)
		}
	}
}

// The cause is listed before its consequences.
func TestStatusReportsAnotherCluster(t *testing.T) {
	s := stateInRoom("go").Apply(client.RoomLink{Room: "go", State: client.LinkReconnecting}).Queue(client.Pending{Room: "go", ID: "1", Content: "hello"})
	s = s.Apply(client.RouterLink{Addr: "r:1", Err: client.ErrAnotherCluster})
	s.Now = s.Now.Add(3 * time.Second)
	for narrow, want := range map[bool]string{false: "different cluster at r:1 · 1 waiting to be sent", true: "different cluster · 1 waiting"} {
		if got := s.Status(s.Room("go"), 80, narrow); got != want {
			t.Errorf("narrow %v: %q, want %q", narrow, got, want)
		}
	}
}

func TestStatusShowsWhyMessageIsHeld(t *testing.T) {
	s := stateInRoom("go").Queue(client.Pending{Room: "go", ID: "1", Content: "hi"})
	s.Now = s.Now.Add(time.Minute)
	full := &client.RefusedError{Code: comms.CodeStorage, Message: "the disk is full"}
	s = s.Apply(client.Held{Room: "go", Err: full})
	if got := s.Status(s.Room("go"), 80, false); !strings.Contains(got, "1 waiting: the disk is full") {
		t.Errorf("held: %q", got)
	}
	s = s.Apply(client.Held{Room: "go"})
	if got := s.Status(s.Room("go"), 80, false); !strings.Contains(got, "1 waiting to be sent") {
		t.Errorf("taken again: %q", got)
	}
}

func TestStatusShowsTheRestOfASlowModePause(t *testing.T) {
	paused := stateInRoom("go").Queue(client.Pending{Room: "go", ID: "1", Content: "hi"})
	paused = paused.Update("go", func(r *Room) { r.Slow.Every = time.Hour }).PauseForSlowMode("go", 10*time.Minute)
	for passed, want := range map[time.Duration]string{
		time.Second:      "1 waiting: slow mode, 10 min left",
		9 * time.Minute:  "1 waiting: slow mode, 60 s left",
		11 * time.Minute: "1 waiting: slow mode, 1 s left",
	} {
		s := paused
		s.Now = s.Now.Add(passed)
		if got := s.Status(s.Room("go"), 40, true); got != want {
			t.Errorf("after %v: got %q, want %q", passed, got, want)
		}
	}
}
