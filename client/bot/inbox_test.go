package bot

import (
	"errors"
	"testing"

	"positivity-exchange/comms"
)

func TestRecordIsAcknowledgedOnlyAfterItsLastEvent(t *testing.T) {
	for failsAt, want := range map[uint64]uint64{1: 0, 2: 0, 3: 9} {
		in := &inbox{opts: InboxOptions{All: true}, rooms: map[string]*place{"ops": {}}}
		in.handle = func(e Event) error {
			if e.Seq == failsAt {
				return errors.New("the connection has ended")
			}
			return nil
		}
		in.deliver("ops", comms.Position{Seq: 9}, Event{Message: Message{Seq: 1}}, Event{Message: Message{Seq: 2}}) //nolint:errcheck // the handler's error
		if got := in.rooms["ops"].done.Seq; got != want {
			t.Errorf("after a failure at event %d: got position %d, want %d", failsAt, got, want)
		}
	}
}
