package faulttest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/comms"
)

// sendProbe is a raw connection to a room that reveals the response to a single message. It neither follows redirects nor
// retries.
type sendProbe struct {
	load       *Load
	room, user string
	ids        *comms.IDSource
	conn       *comms.Conn
}

// openProbe opens a probe at the shard that serves a room.
func (l *Load) openProbe(ctx context.Context, room string) (*sendProbe, error) {
	l.mu.Lock()
	l.probes++
	p := &sendProbe{load: l, room: room, user: fmt.Sprint("probe-", l.probes), ids: comms.NewIDSource()}
	l.mu.Unlock()
	r := &rawReader{load: l, room: room, user: p.user}
	var err error
	p.conn, _, err = r.enter(ctx)
	return p, err
}

func (p *sendProbe) close() { p.conn.Close() }

// send sends one message and returns the response: "" for an acknowledgement, otherwise an error code or the kind of
// the event that redirected or closed the probe. A message that storage rejected must not be in the room; any other
// unacknowledged message may be.
func (p *sendProbe) send(ctx context.Context) (code string, err error) {
	stop := context.AfterFunc(ctx, func() { p.conn.Close() })
	defer stop()
	// The message is long, so that on a full disk it quickly uses up the unused space inside the storage files.
	content := "probe at " + time.Now().Format(time.RFC3339Nano) + strings.Repeat(".", comms.MaxContent-100)
	id := p.ids.Next()
	event := func(kind checker.Kind, e checker.Event) {
		e.Kind, e.Room, e.Who, e.ID = kind, p.room, p.user, id
		p.load.history.Add(e)
	}
	event(checker.Send, checker.Event{Hash: checker.Hash(content)})
	defer func() {
		switch {
		case code == comms.CodeStorage: // definitely not stored
			event(checker.Error, checker.Event{Code: code})
		case code != "" || err != nil:
			event(checker.Unknown, checker.Event{})
		}
	}()
	if err := p.conn.WriteCommand(comms.SendMessage{Room: p.room, Content: content, ID: id}); err != nil {
		return "", err
	}
	for {
		e, err := p.conn.ReadEvent()
		if err != nil {
			return "", err
		}
		switch e := e.(type) {
		case comms.UserMessage:
			if e.ID == id && e.User == p.user {
				event(checker.Ack, checker.Event{Seq: e.Seq, Epoch: e.Epoch, Hash: checker.Hash(e.Content)})
				return "", nil
			}
		case comms.Error:
			return e.Code, nil
		case comms.Redirect:
			return "redirect", nil
		case comms.RoomMoved:
			return "room_moved", nil
		case comms.Goodbye:
			return "goodbye", nil
		}
	}
}

// sendOnce opens a probe, sends one message, and closes the probe.
func (l *Load) sendOnce(ctx context.Context, room string, timeout time.Duration) (code string, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	p, err := l.openProbe(ctx, room)
	if refused, ok := errors.AsType[*comms.Error](err); ok {
		return refused.Code, nil
	} else if err != nil {
		return "", err
	}
	defer p.close()
	return p.send(ctx)
}
