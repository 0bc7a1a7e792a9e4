package rightstest

import (
	"net"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// client is one user's connection to a shard. It has one command in flight at a time.
type client struct {
	t          *testing.T
	conn       *comms.Conn
	role       string
	user       string
	ownSeqs    []uint64 // sequences of the user's own messages in the room where guests may not post
	othersSeqs []uint64 // sequences of another user's messages, for this user to change
	seq        uint64   // sequence of the user's newest record
}

// connect logs in to the shard at addr as the user with a role.
func (p *People) connect(addr, role string) *client {
	p.t.Helper()
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		p.t.Fatal(err)
	}
	by := &client{t: p.t, conn: comms.NewClientConn(nc), role: role, user: users[role]}
	by.conn.SetIdle(time.Minute)
	p.t.Cleanup(func() { by.conn.Close() })
	hello := comms.Hello{Version: comms.Version, User: by.user, Ticket: p.keys.IssueOwner(by.user, accountKey(by.user), time.Now()).Ticket}
	if role == "operator" {
		hello.As = comms.AsOperator
		hello.Ticket, _ = p.keys.Issue(comms.AsOperator, by.user, time.Now())
	}
	if code := by.do(hello); code != "" {
		p.t.Fatalf("%s cannot log in: %s", role, code)
	}
	return by
}

// targetUser returns the name of the user to whom this client tries to give a role.
func (by *client) targetUser(role string) string { return "x" + role + "-by-" + by.role }

// tryJoin tries to join a room, and ignores the result. It does nothing if room is empty.
func (by *client) tryJoin(room string) {
	by.t.Helper()
	if room != "" {
		by.do(comms.JoinRoom{Room: room})
	}
}

// post sends a message to the room where guests may not post, and returns its sequence.
func (by *client) post() uint64 {
	by.t.Helper()
	if code := by.do(comms.SendMessage{Room: quiet, ID: comms.NewSessionID(), Content: "hi"}); code != "" {
		by.t.Fatalf("%s cannot post: %s", by.role, code)
	}
	return by.seq
}

// do sends a command and returns its error code, or "" on success. It retries while the shard is still opening the
// room.
func (by *client) do(command comms.Command) (code string) {
	by.t.Helper()
	for deadline := time.Now().Add(20 * time.Second); ; time.Sleep(50 * time.Millisecond) {
		by.send(command)
		if code = by.awaitResponse(command); code != comms.CodeNotReady || time.Now().After(deadline) {
			return code
		}
	}
}

// queue sends a command that stores a record, and returns once the shard has queued the record.
func (by *client) queue(command comms.Command) {
	by.t.Helper()
	by.send(command, comms.Ping{N: 1})
	for {
		if _, queued := by.next().(comms.PongEvent); queued {
			return
		}
	}
}

func (by *client) send(commands ...comms.Command) {
	by.t.Helper()
	if err := by.conn.WriteCommand(commands...); err != nil {
		by.t.Fatal(err)
	}
}

// next returns the next event.
func (by *client) next() comms.Event {
	by.t.Helper()
	e, err := by.conn.ReadEvent()
	if err != nil {
		by.t.Fatalf("%s: %v", by.role, err)
	}
	return e
}

// awaitResponse waits for the response to a command, and returns its error code, or "" on success.
func (by *client) awaitResponse(command comms.Command) (code string) {
	by.t.Helper()
	var id string // ID of the record that acknowledges the command
	switch c := command.(type) {
	case comms.SendMessage:
		id = c.ID
	case comms.SetTopic:
		id = c.ID
	}
	for {
		switch e := by.next().(type) {
		case comms.Error:
			switch e.Code {
			case comms.CodeReplaced: // not a response: the user was removed from a room
			case comms.CodeJoined: // already in the room, which counts as success
				return ""
			default:
				return e.Code
			}
		case comms.UserMessage:
			if by.seq = e.Seq; e.ID == id {
				return ""
			}
		case comms.TopicChanged:
			if e.ID == id {
				return ""
			}
		case comms.Presence, comms.PresenceList, comms.FactTold, comms.PingEvent:
		default:
			return ""
		}
	}
}
