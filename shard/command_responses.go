package shard

import (
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/room"
)

// reply queues a response without flushing it. The session's reader flushes before it waits for the next command, and
// asyncForRouters does after its handler.
func (req request) reply(e comms.Event) {
	b := borrowBuffer()
	defer buffers.Put(b)
	*b = appendReply(*b, e, req.tag)
	req.session.out.Queue(*b)
}

// send writes a response. Any goroutine may call it.
func (req request) send(e comms.Event) { req.session.out.Send(appendReply(nil, e, req.tag)) }

// reject responds to a failed command with an error or a redirect. room is the room that the command refers to.
func (req request) reject(err error, room string) { req.send(errorEvent(err, room, "")) }

// replyToChange responds to a command that changes a room setting. A nil err means that the change is stored. If
// permission was denied but the user has the operator role, the command is retried with operator permissions. The
// response to an audited command is sent after its outcome is recorded.
func (req request) replyToChange(err error, room string) {
	switch {
	case req.audit != nil && req.audit.required:
		req.session.server.wg.Go(func() { // The caller may hold the partition's lock.
			req.audit.finish(err)
			answer := req
			answer.audit = nil
			answer.replyToChange(err, room)
		})
	case err == nil:
		req.send(comms.Done{Room: room, Head: req.head})
	case req.retryAsOperator != nil && comms.AsError(err).Code == comms.CodeNotAllowed:
		req.session.server.wg.Go(req.retryAsOperator)
	default:
		req.reject(err, room)
	}
}

// replyWithHead is replyToChange for a change that was queued in r. The caller holds the partition's lock.
func (req request) replyWithHead(err error, r *openRoom) {
	if err == nil && r.Facts().Allowed(&req.actor.Person, room.ActHistory) == nil {
		req.head = r.Head().Seq
	}
	req.replyToChange(err, r.Name())
}

// reply queues an untagged event without flushing it. Only the session's reader goroutine may call it; the reader
// flushes before it waits.
func (s *session) reply(e comms.Event) { request{session: s}.reply(e) }

// send writes an untagged event. Any goroutine may call it.
func (s *session) send(e comms.Event) { request{session: s}.send(e) }

// send writes an untagged event to the actor. Any goroutine may call it. Errors and redirects carry the ID of the room
// membership (the seat number), so that a router can tell which relayed client they are for.
func (a *actor) send(e comms.Event) {
	switch refused := e.(type) {
	case comms.Error:
		refused.Seat = a.seat
		e = refused
	case comms.Redirect:
		refused.Seat = a.seat
		e = refused
	}
	request{session: a.session}.send(e)
}

// reject tells the actor that the message with the given ID was not stored.
func (a *actor) reject(err error, room, id string) { a.send(errorEvent(err, room, id)) }

// appendReply encodes an event together with the request ID (tag) of the command that it answers, and appends it to
// dst. The tag may be empty. It differs from comms.AppendAnswer only for a comms.Error, which has a Tag field of its
// own. Setting that field keeps the wire encoding of errors unchanged.
func appendReply(dst []byte, e comms.Event, tag string) []byte {
	if refused, is := e.(comms.Error); is && tag != "" {
		refused.Tag = tag
		return comms.AppendEvent(dst, refused)
	}
	return comms.AppendAnswer(dst, e, tag)
}

// buffers pools the buffers in which responses are encoded. They can be large: the response to a join lists the
// room's users.
var buffers = sync.Pool{New: func() any { return new([]byte) }}

// borrowBuffer returns an empty buffer. The caller returns it with buffers.Put.
func borrowBuffer() *[]byte {
	b := buffers.Get().(*[]byte)
	*b = (*b)[:0]
	return b
}

const goodbyeGrace = 2 * time.Second // how long a peer has to read its last events when the shard closes the connection
