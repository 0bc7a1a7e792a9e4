package router

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"positivity-exchange/comms"
)

// fakeShard is a shard that owns all rooms, as seen by the router's relay. Its fields configure its behaviour.
type fakeShard struct {
	idleTimeout    time.Duration                   // read timeout, after which onIdle is called
	onIdle         func(o *fakeShardConn)          // nil: close the connection
	onJoin         func(room string) []comms.Event // reply to the relay's own join, then events sent after the next seat; nil: bob is in the room
	joinDelay      time.Duration                   // delay before a seat is granted
	leaveDelay     time.Duration                   // delay before a leave is confirmed
	onMessage      func(o *fakeShardConn, m comms.SendMessage, user string)
	history        func(o *fakeShardConn, q comms.History) []comms.Record    // records of a page; nil: rooms do not exist until joined
	first          uint64                                                    // oldest retained sequence number; 0: nothing has expired
	search         func(o *fakeShardConn, c comms.SearchRoom) []comms.Record // search results
	ignoreHello    bool                                                      // never respond to hello
	closeAfterJoin bool                                                      // close a connection after its first user joins
	rejectJoins    bool                                                      // reject every user's join
	onLeave        func(room string)                                         // optional; called when the relay leaves a room
}

// fakeShardConn is one connection to a fakeShard.
type fakeShardConn struct {
	nc    net.Conn
	room  string            // most recently joined room
	seq   uint64            // latest sequence number
	seats map[uint64]string // users by seat number
	later []comms.Event     // events to send after the next seat is granted
}

func (o *fakeShardConn) send(events ...comms.Event) {
	var lines []byte
	for _, e := range events {
		lines = comms.AppendEvent(lines, e)
	}
	o.nc.Write(lines)
}

// dial returns a dial function that connects r to the fake shard.
func (w fakeShard) dial(r *Router) func(context.Context, string) (net.Conn, error) {
	return func(context.Context, string) (net.Conn, error) {
		ours, theirs := net.Pipe()
		r.wg.Go(func() { w.serve(r.ctx, theirs) })
		return ours, nil
	}
}

func (w fakeShard) serve(ctx context.Context, nc net.Conn) {
	defer context.AfterFunc(ctx, func() { nc.Close() })()
	defer nc.Close()
	o := &fakeShardConn{nc: nc, seats: map[uint64]string{}}
	reader := comms.NewReader(nc, comms.MaxCommandFrame, w.idleTimeout)
	for {
		line, err := reader.Next()
		if errors.Is(err, os.ErrDeadlineExceeded) && w.onIdle != nil && ctx.Err() == nil {
			w.onIdle(o)
			continue
		}
		if err != nil {
			return
		}
		command, who, tag, err := comms.DecodeRequestFor(line)
		if err != nil {
			panic(err)
		}
		switch command := command.(type) {
		case comms.Hello:
			if !w.ignoreHello {
				o.send(comms.Welcome{Version: 1, Session: "s", User: command.User, Role: "shard", Name: "s1", Boot: "s1-boot"})
			}
		case comms.JoinRoom:
			o.room = command.Room
			switch {
			case who.User != "" && w.rejectJoins:
				refusal := comms.NoRoom(o.room)
				refusal.Room, refusal.Tag = o.room, tag
				o.send(*refusal)
			case who.User != "":
				<-time.After(w.joinDelay)
				number := uint64(len(o.seats) + 1)
				o.seats[number] = who.User
				o.send(append([]comms.Event{comms.UserJoinedRoom{Room: o.room, Epoch: 1, Seat: number}}, o.later...)...)
				o.later = nil
			case w.onJoin != nil:
				events := w.onJoin(o.room)
				o.later = events[1:]
				o.send(events[0])
			default:
				o.send(comms.UserJoinedRoom{Room: o.room, Users: []string{"bob"}, Count: 1, Epoch: 1})
			}
			if w.closeAfterJoin && who.User != "" {
				return
			}
		case comms.History:
			if w.history == nil {
				refusal := comms.NoRoom(command.Room)
				refusal.Room, refusal.Tag = command.Room, command.Tag
				o.send(*refusal)
				continue
			}
			o.send(comms.HistoryPage{Room: command.Room, Tag: command.Tag, First: w.first, Records: w.history(o, command)})
		case comms.SearchRoom:
			page := comms.SearchPage{Room: command.Room, Tag: command.Tag, Records: w.search(o, command)}
			if others, _ := command.Also.Split(); len(others) > 0 { // The results then belong to the first other room.
				page.Records, page.Also = nil, []comms.SearchPage{{Room: others[0].Room, Records: page.Records}}
			}
			o.send(page)
		case comms.SendMessage:
			w.onMessage(o, command, o.seats[who.Seat])
		case comms.LeaveRoom:
			<-time.After(w.leaveDelay)
			o.send(comms.RoomLeft{Room: command.Room})
			if w.onLeave != nil && who.Seat == 0 {
				w.onLeave(command.Room)
			}
		case comms.Quit:
			return
		}
	}
}

// chattyShard is a shard with rooms in which bob sends a message every minute.
var chattyShard = fakeShard{idleTimeout: time.Minute, leaveDelay: time.Second, onIdle: func(o *fakeShardConn) {
	o.seq++
	o.send(comms.UserMessage{Room: o.room, User: "bob", Content: fmt.Sprint("minute ", o.seq), ID: fmt.Sprint("b", o.seq), Seq: o.seq, Epoch: 1, Time: 1})
}}
