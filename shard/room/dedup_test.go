package room

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// TestIdleRoomShrinksDedupWindow covers a room that still has members.
func TestIdleRoomShrinksDedupWindow(t *testing.T) {
	r, effects, ada := Open("go", InitialState{}, Limits{}), Effects{}, &Person{User: "ada"}
	r.Enter(&effects, ada)
	r.Trim(epoch)
	for i := range DedupWindowSize + 100 {
		r.Submit(&effects, ada, roomlog.Record{User: "ada", ID: fmt.Sprint(i)}, Attempt{}, 0)
		r.EndBatch(&effects, r.BeginBatch(&effects, nil, 1, 1, 0), nil, nil)
	}
	for _, want := range []int{DedupWindowSize, TailRecords} {
		r.Trim(epoch)
		if got := len(r.dedup.byID); got != want {
			t.Errorf("%d messages are known, want %d", got, want)
		}
	}
}

// TestDedupHashesLongTexts checks that a hash is enough to recognize a resend, and that the resend is still
// acknowledged.
func TestDedupHashesLongTexts(t *testing.T) {
	s := newScenario(t, Limits{})
	long := "a" + strings.Repeat("1", 2*maxKeptText)
	s.play(long + " store")
	for i := range TailRecords {
		s.play(fmt.Sprint("a", i, " store"))
	}
	if text := s.room.dedup.stored[0].Record.Content; text != "" {
		t.Errorf("%d bytes are kept", len(text))
	}
	if got, want := s.play(long+"+ "+long+"*"), "a="+long[1:]+" a!"+long[1:]; got != want {
		t.Errorf("got %s", got)
	}
}

func TestResendMayDifferInLiteralField(t *testing.T) {
	reply := comms.Answer{Seq: 1}.Fields().WithInThread()
	for _, text := range []string{"short", strings.Repeat("long", maxKeptText)} {
		for _, fields := range []comms.Fields{"", reply} {
			formatted := joinMessage(roomlog.Record{Seq: 2}, text, fields)
			literal := joinMessage(roomlog.Record{Seq: 2}, text, fields.WithLiteral(true))
			for _, pair := range [][2]roomlog.Record{{formatted, literal}, {literal, formatted}, {literal, literal}} {
				stored, resent := pair[0], pair[1]
				m := &Message{Record: stored}
				m.dropText()
				if !m.matches(&resent) || *m.ackFor(&resent) != stored {
					t.Errorf("%.60q is not acknowledged as %.60q", resent.Content, stored.Content)
				}
				if other := joinMessage(resent, text+"!", fields.WithLiteral(true)); m.matches(&other) {
					t.Errorf("%.60q is a duplicate of %.60q", other.Content, stored.Content)
				}
			}
		}
	}
}
