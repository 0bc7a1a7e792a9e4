package shard

import (
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// TestMessagesAreAcknowledgedBeforeLeave sends a message and leaves immediately, while another session's batch is
// being stored. The acknowledgement must precede the response to the leave, or the client would assume that the
// message was lost. A history page must include the message too.
func TestMessagesAreAcknowledgedBeforeLeave(t *testing.T) {
	for name, c := range map[string]struct {
		last     comms.Command
		farewell func(comms.Event) bool
	}{
		"leave": {comms.LeaveRoom{Room: "go"}, func(e comms.Event) bool { return e == comms.Event(comms.RoomLeft{Room: "go"}) }},
		"ask what was said": {comms.History{Room: "go", Limit: 10}, func(e comms.Event) bool {
			page, is := e.(comms.HistoryPage)
			return is && len(page.Records) == 2
		}},
		"quit": {comms.Quit{}, func(e comms.Event) bool { _, is := e.(comms.Goodbye); return is }},
	} {
		t.Run(name, func(t *testing.T) {
			log := newGatedAppendLog()
			server := serverOn(t, log, noTimeouts)
			ada, bob := login(t, server.opts.Listener.Addr().String(), "ada"), login(t, server.opts.Listener.Addr().String(), "bob")
			ada.join("go", nil)
			bob.join("go", nil)
			log.armed.Store(true)
			bob.send(newMessage("b1"))
			<-log.begun
			ada.send(newMessage("a1"), c.last)
			p := server.findPartition(membership.Partition("go"))
			await(t, "ada's message waits", func() bool {
				p.mu.Lock()
				defer p.mu.Unlock()
				return len(p.commits.waiting) == 1
			})
			log.finish(nil)
			_, asks := c.last.(comms.History)
			for want, answered := []string{"b1", "a1"}, false; len(want) > 0 || !answered; {
				e := ada.next()
				switch m, said := e.(comms.UserMessage); {
				case said && len(want) > 0 && m.ID == want[0]:
					want = want[1:]
				case !answered && (asks || len(want) == 0) && c.farewell(e): // a page may precede the messages that it contains
					answered = true
				default:
					t.Fatalf("ada got %+v, and %q have not come", e, want)
				}
			}
		})
	}
}

func TestLeaveDoesNotWaitForStuckAppend(t *testing.T) {
	t.Parallel()
	log := newGatedAppendLog()
	ada, bob := queueAfterAnother(t, log, serveOn(t, log))
	ada.send(comms.LeaveRoom{Room: "go"})
	if e := ada.next(); e != comms.Event(comms.RoomLeft{Room: "go"}) {
		t.Errorf("ada got %+v", e)
	}
	log.finish(nil)
	bob.awaitMessages("b1", "i1")
}

// TestLeavingDoesNotWaitForTheSessionsOwnCommit sends a message and two leave_room commands in one write, and blocks
// the message's append.
func TestLeavingDoesNotWaitForTheSessionsOwnCommit(t *testing.T) {
	t.Parallel()
	log := newGatedAppendLog()
	ada := login(t, serveOn(t, log), "ada")
	rooms := []string{"go", "tea"}
	for _, room := range rooms {
		ada.join(room, nil)
	}
	log.armed.Store(true)
	said := []comms.Command{newMessage("a1")}
	for _, room := range rooms {
		said = append(said, comms.LeaveRoom{Room: room})
	}
	ada.send(said...)
	<-log.begun
	for _, room := range rooms {
		if e, ok := ada.next().(comms.RoomLeft); !ok || e.Room != room {
			t.Errorf("got %+v, want to have left #%s", e, room)
		}
	}
	log.finish(nil)
}
