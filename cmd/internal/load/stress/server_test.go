package stress

import (
	"net"
	"slices"
	"sync"
	"testing"

	"positivity-exchange/comms"
)

// server is a minimal router and shard in one. Tests inject errors through deliver, which sees every message.
type server struct {
	ln net.Listener
	wg sync.WaitGroup

	mu      sync.Mutex
	conns   []net.Conn
	rooms   map[string]*fakeRoom
	deliver func(m delivery) [][]byte // returns the lines to send for it
	refuse  func(c comms.Command) comms.Event
}

// fakeRoom is a room on the fake server.
type fakeRoom struct {
	seq     uint64
	members []net.Conn
}

// delivery is a message for one of a room's members.
type delivery struct {
	member int // index, in join order
	sender int // index of the sending member
	line   comms.UserMessage
}

func (d delivery) bytes() []byte { return comms.AppendEvent(nil, d.line) }

// deliverUnchanged delivers messages unchanged.
func deliverUnchanged(d delivery) [][]byte { return [][]byte{d.bytes()} }

func serve(t *testing.T, ln net.Listener, deliver func(delivery) [][]byte) *server {
	s := &server{ln: ln, rooms: map[string]*fakeRoom{}, deliver: deliver}
	s.wg.Go(func() {
		for {
			nc, err := ln.Accept()
			if err != nil {
				return
			}
			s.mu.Lock()
			s.conns = append(s.conns, nc)
			s.mu.Unlock()
			s.wg.Go(func() { s.handle(nc) })
		}
	})
	t.Cleanup(func() {
		ln.Close()
		s.mu.Lock()
		for _, nc := range s.conns {
			nc.Close()
		}
		s.mu.Unlock()
		s.wg.Wait()
	})
	return s
}

func (s *server) addr() string { return s.ln.Addr().String() }

func (s *server) handle(nc net.Conn) {
	defer nc.Close()
	conn := comms.NewServerConn(nc, 0)
	for {
		c, err := conn.ReadCommand()
		if err != nil {
			return
		}
		s.mu.Lock()
		if s.refuse != nil {
			if e := s.refuse(c); e != nil {
				conn.WriteEvent(e)
				s.mu.Unlock()
				continue
			}
		}
		switch c := c.(type) {
		case comms.Quit:
			s.mu.Unlock()
			return
		case comms.Hello:
			conn.WriteEvent(comms.Welcome{Version: 1, User: c.User, Ticket: "t", Role: "shard"})
		case comms.Locate:
			conn.WriteEvent(comms.Located{Room: c.Room, Addr: s.addr()})
		case comms.CreateRoom:
			s.rooms[c.Room] = &fakeRoom{seq: 7} // the room has messages already
			conn.WriteEvent(comms.RoomCreated{Room: c.Room, Epoch: 1})
		case comms.JoinRoom:
			r := s.rooms[c.Room]
			r.members = append(r.members, nc)
			conn.WriteEvent(comms.UserJoinedRoom{Room: c.Room, Users: []string{"x"}, Head: r.seq, Epoch: 1})
		case comms.LeaveRoom:
			r := s.rooms[c.Room]
			for i, member := range r.members {
				if member == nc {
					r.members[i] = nil
				}
			}
			conn.WriteEvent(comms.RoomLeft{Room: c.Room})
		case comms.SendMessage:
			r := s.rooms[c.Room]
			r.seq++
			sender := slices.Index(r.members, nc)
			for i, member := range r.members {
				if member == nil {
					continue
				}
				m := comms.UserMessage{Room: c.Room, User: "u", Content: c.Content, ID: c.ID, Seq: r.seq, Epoch: 1, Time: 1}
				for _, line := range s.deliver(delivery{i, sender, m}) {
					member.Write(line)
				}
			}
		}
		s.mu.Unlock()
	}
}

func listen(t *testing.T) net.Listener {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return ln
}
