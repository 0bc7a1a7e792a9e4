package faulttest

import (
	"context"
	"errors"
	"fmt"
	"time"

	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/comms"
)

// shardPinnedSession is a session that stays on one shard until that shard redirects or disconnects it. It uses no router
// and has no timeout. Its records go into the history.
type shardPinnedSession struct {
	load *Load
	room string
	user string
	conn *comms.Conn
	done chan struct{} // closed once the shard has redirected or disconnected the session
	err  error         // why the session ended; set before done is closed
}

// openPinned opens a shardPinnedSession on the shard that serves a room.
func openPinned(ctx context.Context, l *Load, room, user string) (*shardPinnedSession, error) {
	r := &rawReader{load: l, room: room, user: user}
	addr := ""
	for range 5 {
		located, ticket, err := r.locate(ctx)
		if err != nil {
			return nil, err
		}
		if addr == "" {
			addr = located
		}
		conn, welcome, err := rawDial(ctx, addr, comms.Hello{Version: comms.Version, User: user, Ticket: ticket})
		if err != nil {
			return nil, err
		}
		conn.SetIdle(0)
		err = conn.WriteCommand(comms.JoinRoom{Room: room})
		for err == nil {
			var e comms.Event
			if e, err = conn.ReadEvent(); err != nil {
				break
			}
			switch e := e.(type) {
			case comms.UserJoinedRoom:
				r.record(checker.Joined, checker.Event{Seq: e.Head, Epoch: e.Epoch, Owner: welcome.Name + "@" + addr})
				w := &shardPinnedSession{load: l, room: room, user: user, conn: conn, done: make(chan struct{})}
				go w.watch()
				return w, nil
			case comms.Redirect:
				addr, err = e.Addr, movedError{addr: e.Addr}
			case comms.Error:
				err = &e
			}
		}
		conn.Close()
		if _, ok := errors.AsType[movedError](err); !ok {
			return nil, err
		}
	}
	return nil, fmt.Errorf("#%s is not found", room)
}

func (w *shardPinnedSession) watch() {
	defer close(w.done)
	for {
		e, err := w.conn.ReadEvent()
		if err != nil {
			w.err = err
			return
		}
		switch e := e.(type) {
		case comms.UserMessage:
			w.load.history.Add(checker.Event{Kind: checker.Deliver, Room: w.room, Who: w.user, Seq: e.Seq, Epoch: e.Epoch, Author: e.User, ID: e.ID, Hash: checker.Hash(e.Content)})
		case comms.RoomMoved:
			w.load.history.Add(checker.Event{Kind: checker.Redirect, Room: w.room, Who: w.user, Owner: e.Addr})
			w.err = movedError{addr: e.Addr}
			return
		case comms.PingEvent:
			w.conn.WriteCommand(comms.Pong(e)) //nolint:errcheck // the next read reports a broken connection
		}
	}
}

// leave closes the session.
func (w *shardPinnedSession) leave() {
	w.conn.Close()
	<-w.done
}

// endedWithin waits for up to d and reports whether the shard has ended the session.
func (w *shardPinnedSession) endedWithin(d time.Duration) bool {
	select {
	case <-w.done:
		return true
	case <-time.After(d):
		return false
	}
}
