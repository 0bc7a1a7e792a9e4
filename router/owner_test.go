package router

import (
	"context"
	"errors"
	"net"
	"os"
	"time"

	"positivity-exchange/comms"
)

// owner is the shard that owns all rooms, as the router's relay sees it. A test says what is
// different about it.
type owner struct {
	idle    time.Duration                   // of its connections; then silent is called
	silent  func(o *ownerConn)              // nil: the connection ends
	joined  func(room string) []comms.Event // the answer when the relay itself joins a room, and what follows once somebody has a seat there; nil: bob is in it
	seats   time.Duration                   // time that it takes to give a seat
	leaves  time.Duration                   // time that it takes to let somebody leave
	says    func(o *ownerConn, m comms.SendMessage, user string)
	history func(o *ownerConn, q comms.History) []comms.Record    // what a page has; nil: no room is there before somebody joins
	first   uint64                                                // sequence of the oldest record that it has; 0: none was removed
	search  func(o *ownerConn, c comms.SearchRoom) []comms.Record // what is found
	older   bool                                                  // it is of a version that takes no routers
	deaf    bool                                                  // it answers no hello
	hangsUp bool                                                  // it ends a connection after the first join on it
	refuses bool                                                  // it gives nobody a seat
	left    func(room string)                                     // the relay leaves a room; nil: nothing is done
}

// ownerConn is one connection to an owner.
type ownerConn struct {
	nc    net.Conn
	room  string            // joined last
	seq   uint64            // newest sequence
	seats map[uint64]string // users by the numbers of their seats
	later []comms.Event     // what follows the next seat
}

func (o *ownerConn) send(events ...comms.Event) {
	var lines []byte
	for _, e := range events {
		lines = comms.AppendEvent(lines, e)
	}
	o.nc.Write(lines)
}

// dial returns what connects a router to the owner.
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
