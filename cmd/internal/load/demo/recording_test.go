//go:build unix

package demo

import (
	"encoding/json"
	"flag"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
)

var record = flag.Bool("record", false, "run a demo, and record it for the README's moving picture")

// recordingFile is the input from which client/tui renders the README's animation.
const recordingFile = "../../../../client/tui/testdata/demo.json"

// recording is what ada did and saw in a real demo.
type recording struct {
	Topic   string   `json:"topic"`
	Keeps   int64    `json:"keeps"` // retention in milliseconds
	People  []string `json:"people"`
	Rooms   int      `json:"rooms"`
	Moments []moment `json:"moments"`
}

// moment is a message that ada posted or received, or a change in the state of her link to the room.
type moment struct {
	At      int64    `json:"at"` // milliseconds since ada joined
	Posts   string   `json:"posts,omitempty"`
	User    string   `json:"user,omitempty"`
	Text    string   `json:"text,omitempty"`
	Link    string   `json:"link,omitempty"`
	Outcome *outcome `json:"outcome,omitempty"` // the outcome that the host's message describes
}

// TestRecordingIsUpToDate ensures that the README's animation shows the demo's current text. Run
// scripts/picture to record it again.
func TestRecordingIsUpToDate(t *testing.T) {
	if *record {
		text, err := json.MarshalIndent(recordDemo(t), "", "\t")
		if err == nil {
			err = os.WriteFile(recordingFile, append(text, '\n'), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	var r recording
	text, err := os.ReadFile(recordingFile)
	if err == nil {
		err = json.Unmarshal(text, &r)
	}
	if err != nil {
		t.Fatal(err)
	}
	people := slices.Sorted(slices.Values(append(senderNames(), readerName, HostName, "ada")))
	if r.Topic != topic || r.Rooms != roomCount || r.Keeps != retention.Milliseconds() || !slices.Equal(r.People, people) {
		t.Errorf("the room has changed: run scripts/picture")
	}
	greeting := helpText(placedOn(t, "s1", "s2", "s3", "s4", "s5").shardOf(Room))
	for _, m := range r.Moments {
		isPresent := true
		switch {
		case m.Outcome != nil:
			isPresent = m.Text == m.Outcome.text()
		case m.User == HostName:
			isPresent = m.Text == greeting
		case strings.HasPrefix(m.User, simulatedPrefix):
			isPresent = slices.Contains(phrases(), m.Text)
		}
		if !isPresent {
			t.Errorf("%s does not say %q any more: run scripts/picture", m.User, m.Text)
		}
	}
}

// recordDemo has ada kill, drain and freeze the room's shard, and post while it is frozen. Pauses in between keep the
// animation readable.
func recordDemo(t *testing.T) recording {
	outcomes := make(chan outcome, 10)
	r := startDemo(t, Options{onOutcome: func(o outcome) { outcomes <- o }})
	rec, began := recording{Rooms: roomCount}, time.Now()
	here := r.host.users.placement().shardOf(Room)
	note := func(m moment) {
		m.At = time.Since(began).Milliseconds()
		rec.Moments = append(rec.Moments, m)
	}
	// watch records events for d or, if d is 0, until the host replies.
	watch := func(d time.Duration) {
		var over <-chan time.Time
		if d > 0 {
			over = time.After(d)
		}
		for {
			var event client.Event
			select {
			case <-over:
				return
			case event = <-r.ada.Events():
			}
			switch e := event.(type) {
			case client.Joined:
				rec.Topic, rec.Keeps, rec.People = e.Description, e.Keeps.Milliseconds(), slices.Sorted(slices.Values(e.Users))
			case client.RoomLink:
				note(moment{Link: e.State})
			case client.Message:
				m := moment{User: e.User, Text: e.Content}
				if e.User == HostName && e.Seq > 1 {
					m.Outcome = new(<-outcomes)
					here = m.Outcome.Shards.Here
				}
				if note(m); m.Outcome != nil && d == 0 {
					return
				}
			}
		}
	}
	says := func(text string, then time.Duration) {
		note(moment{Posts: text})
		r.post(t, text)
		watch(then)
	}
	watch(3 * time.Second)
	says("kill "+here, 0)
	watch(4 * time.Second)
	says("drain "+here, 0)
	watch(4 * time.Second)
	says("freeze "+here, time.Second)
	says("hello?", 0)
	return rec
}
