package router

import (
	"context"
	"errors"
	"net"
	"os"
	"time"

	"positivity-exchange/comms"
)

// owner is a shard that owns all rooms, as seen by the router's relay. Its fields configure its behaviour.
type owner struct {
	idle    time.Duration                   // read timeout, after which onIdle is called
	silent  func(o *ownerConn)              // nil: close the connection
	joined  func(room string) []comms.Event // reply to the relay's own join, then events sent after the next seat; nil: bob is in the room
	seats   time.Duration                   // delay before a seat is granted
	leaves  time.Duration                   // delay before a leave is confirmed
	says    func(o *ownerConn, m comms.SendMessage, user string)
	history func(o *ownerConn, q comms.History) []comms.Record    // records of a page; nil: rooms do not exist until joined
	first   uint64                                                // oldest retained sequence number; 0: nothing has expired
	search  func(o *ownerConn, c comms.SearchRoom) []comms.Record // search results
	older   bool                                                  // act as an old version that rejects routers
	deaf    bool                                                  // never respond to hello
	hangsUp bool                                                  // close a connection after its first user joins
	refuses bool                                                  // reject every user's join
	left    func(room string)                                     // optional; called when the relay leaves a room
}

// ownerConn is one connection to a fakeShard.
type ownerConn struct {
	nc    net.Conn
	room  string            // most recently joined room
	seq   uint64            // latest sequence number
	seats map[uint64]string // users by seat number
	later []comms.Event     // events to send after the next seat is granted
}

func (o *ownerConn) send(events ...comms.Event) {
	var lines []byte
	for _, e := range events {
		lines = comms.AppendEvent(lines, e)
	}
	o.nc.Write(lines)
}

// dial returns a dial function that connects r to the fake shard.
func (w owner) dial(r *Router) func(context.Context, string) (net.Conn, error) {
	return func(context.Context, string) (net.Conn, error) {
		ours, theirs := net.Pipe()
		r.wg.Go(func() { w.serve(r.ctx, theirs) })
		return ours, nil
	}
}

func (w owner) serve(ctx context.Context, nc net.Conn) {
	defer context.AfterFunc(ctx, func() { nc.Close() })()
	defer nc.Close()
	o := &ownerConn{nc: nc, seats: map[uint64]string{}}
	reader := comms.NewReader(nc, comms.MaxCommandFrame, w.idle)
	for {
		line, err := reader.Next()
		if errors.Is(err, os.ErrDeadlineExceeded) && w.silent != nil && ctx.Err() == nil {
			w.silent(o)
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
			if w.older {
				o.send(comms.Error{Code: comms.CodeBadField, Message: "field \"as\" must be \"client\", \"member\" or \"operator\""}, comms.Goodbye{Reason: comms.CodeBadField})
				return
			}
			if !w.deaf {
				o.send(comms.Welcome{Version: 1, Session: "s", User: command.User, Role: "shard", Name: "s1", Boot: "s1-boot"})
			}
		case comms.JoinRoom:
			o.room = command.Room
			switch {
			case who.User != "" && w.refuses:
				refusal := comms.NoRoom(o.room)
				refusal.Room, refusal.Tag = o.room, tag
				o.send(*refusal)
			case who.User != "":
				<-time.After(w.seats)
				number := uint64(len(o.seats) + 1)
				o.seats[number] = who.User
				o.send(append([]comms.Event{comms.UserJoinedRoom{Room: o.room, Epoch: 1, Seat: number}}, o.later...)...)
				o.later = nil
			case w.joined != nil:
				events := w.joined(o.room)
				o.later = events[1:]
				o.send(events[0])
			default:
				o.send(comms.UserJoinedRoom{Room: o.room, Users: []string{"bob"}, Count: 1, Epoch: 1})
			}
			if w.hangsUp && who.User != "" {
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
			o.send(comms.SearchPage{Room: command.Room, Tag: command.Tag, Records: w.search(o, command)})
		case comms.SendMessage:
			w.says(o, command, o.seats[who.Seat])
		case comms.LeaveRoom:
			<-time.After(w.leaves)
			o.send(comms.RoomLeft{Room: command.Room})
			if w.left != nil && who.Seat == 0 {
				w.left(command.Room)
			}
		case comms.Quit:
			return
		}
	}
}
