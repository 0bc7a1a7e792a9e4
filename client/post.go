package client

import (
	"context"
	"fmt"
	"slices"

	"positivity-exchange/comms"
)

// PostRecord queues a record for a joined room and immediately returns its ID. The session sends it, and resends it
// after moves and crashes, until it emits a Message with Mine set or a SendFailed with that ID. A record that is
// unacknowledged at Close may or may not be stored; Unacknowledged lists such records. The queue is unbounded, so
// bulk senders should periodically wait for acknowledgements.
//
// Leave p.ID empty for a new record. To retry a record from an earlier session of the same user, set p.ID to its ID;
// the record is then stored only once. The shard searches for a duplicate only after sequence number p.Seen. Set
// p.Seen to the newest sequence number known when the record was first posted; a later one is safe only if the record
// was not stored up to there. If the ID is already pending in this session, PostRecord fails with comms.CodePending.
func (s *Session) PostRecord(p Pending) (id string, err error) {
	o, err := s.enqueue(p, nil)
	if err != nil {
		return "", err
	}
	return o.ID, nil
}

// Post queues a new message for the named room and returns its ID. See [Session.PostRecord].
func (s *Session) Post(name, content string) (id string, err error) {
	return s.PostRecord(Pending{Room: name, Content: content})
}

// Answer is like Post, but posts a reply to the given message. Recipients use Message.Answer to recognize a reply and
// extract its text.
func (s *Session) Answer(to Message, text string) (id string, err error) {
	return s.PostRecord(Pending{Room: to.Room, Content: comms.Answer{User: to.User, Seq: to.Seq}.Content(text), Answers: to.Seq})
}

// PostTopic queues a change of the named room's topic and returns its ID. See [Session.PostRecord].
func (s *Session) PostTopic(name, topic string) (id string, err error) {
	return s.PostRecord(Pending{Room: name, Content: topic, Kind: comms.KindTopic})
}

// Repost posts a message idempotently: it is stored only once, even if an earlier session of the same user posted it
// with the same ID. See [Session.PostRecord] for the meaning of seen.
func (s *Session) Repost(name, content, id string, seen uint64) error {
	return s.repost(Pending{Room: name, Content: content, ID: id, Seen: seen})
}

// RepostTopic is like Repost, for a topic change.
func (s *Session) RepostTopic(name, topic, id string, seen uint64) error {
	return s.repost(Pending{Room: name, Content: topic, ID: id, Seen: seen, Kind: comms.KindTopic})
}

// repost is like PostRecord, but requires an ID.
func (s *Session) repost(p Pending) error {
	if err := asRefusal(comms.CheckID(p.ID)); err != nil {
		return err
	}
	_, err := s.PostRecord(p)
	return err
}

// enqueue validates a record and adds it to its room's outbox. If caller is not nil, it receives the outcome.
func (s *Session) enqueue(p Pending, caller chan outcome) (*outgoing, error) {
	if p.Kind == "" {
		p.Kind = comms.KindMessage
		if p.Topic {
			p.Kind = comms.KindTopic
		}
	}
	p.Topic = p.Kind == comms.KindTopic
	repeat := p.ID != "" && !p.IsNew
	p.IsNew = false // Unacknowledged returns the record for a retry.
	if !repeat {
		p.Seen = 0 // Seen is filled in when the record is first sent.
	}
	command := p.command(repeat)
	switch {
	case command == nil:
		return nil, &RefusedError{Code: comms.CodeBadField, Message: fmt.Sprintf("cannot post a record of kind %q", p.Kind)}
	case comms.CheckRoomName(p.Room) != nil:
		return nil, ErrNotJoined
	}
	if err := asRefusal(comms.CheckCommand(command)); err != nil {
		return nil, err
	}
	o := &outgoing{Pending: p, sentBefore: repeat, caller: caller}
	return o, s.runOnLoop(context.Background(), func() error {
		r := s.joinedRoom(o.Room)
		switch {
		case r == nil:
			return ErrNotJoined
		case o.ID == "":
			o.ID = s.ids.Next()
		case r.outbox.find(o.ID) >= 0:
			return &RefusedError{Code: comms.CodePending, Message: "the message is already being sent; wait for its acknowledgement"}
		}
		o.afterChange = s.changes.count
		r.outbox.records = append(r.outbox.records, o)
		return nil
	})
}

// Unacknowledged returns the posted records whose Message or SendFailed is not yet in the Events channel, oldest
// first within each room. After Close, pass them to PostRecord in a new session; those already stored are not
// duplicated.
func (s *Session) Unacknowledged() (list []Pending) {
	s.inspect(func() {
		for _, e := range s.events.waiting {
			if e.outcomeOf != nil && e.outcomeOf.caller == nil {
				list = append(list, e.outcomeOf.Pending)
			}
		}
		for _, r := range s.rooms {
			for ; r != nil; r = r.leave.next {
				for _, o := range r.outbox.records {
					p := o.Pending
					if !o.sentBefore { // The record was never sent, so the room cannot contain it yet.
						p.Seen = r.position.last.Seq
					}
					list = append(list, p)
				}
			}
		}
	})
	return list
}

// Send posts a message to the named room, waits until it is stored, and returns the stored message.
//
// If ctx ends before the message was sent, it is discarded and the returned Message is empty. If ctx ends later, the
// returned Message has an ID: the message may be stored, and the session keeps retrying as for Post until Events
// reports the outcome. To retry in a later session, call Repost with that ID, not Send. The same applies when Send
// returns ErrClosed.
func (s *Session) Send(ctx context.Context, name, content string) (Message, error) {
	return s.SendRecord(ctx, Pending{Room: name, Content: content})
}

// SendRecord is like Send, for any record that PostRecord accepts.
func (s *Session) SendRecord(ctx context.Context, p Pending) (Message, error) {
	s.waitingCalls.Add(1)
	defer s.waitingCalls.Add(-1)
	caller := make(chan outcome, 1)
	o, err := s.enqueue(p, caller)
	if err != nil {
		return Message{}, err
	}
	var result outcome
	select {
	case result = <-caller:
	case <-ctx.Done():
		result = s.stopWaiting(o, caller, ctx.Err())
	case <-s.ctx.Done():
		result = s.stopWaiting(o, caller, ErrClosed)
	}
	return result.message, result.err
}

// stopWaiting returns the result of a Send that is interrupted before its outcome is known. If the record was never
// sent, it is removed from the outbox and the returned message is empty.
func (s *Session) stopWaiting(o *outgoing, caller chan outcome, cause error) outcome {
	result := outcome{message: Message{Room: o.Room, Record: comms.Record{Kind: o.Kind, ID: o.ID, Content: o.Content}}, err: cause}
	s.runOnLoop(context.Background(), func() error { //nolint:errcheck // if the session is closed, Unacknowledged lists the record
		o.caller = nil
		r := s.joinedRoom(o.Room)
		if r == nil {
			return nil
		}
		result.err = s.timeoutError(cause, r.lastErr)
		if i := slices.Index(r.outbox.records, o); i >= 0 && !o.sentBefore {
			r.outbox.take(i)
			result.message = Message{}
		}
		return nil
	})
	select {
	case result = <-caller: // The outcome arrived at the last moment.
	default:
	}
	return result
}
