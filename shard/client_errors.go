package shard

import (
	"errors"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/contain"
	"positivity-exchange/shard/ownership"
	"positivity-exchange/shard/roomlog"
)

// errStopping rejects a command because the shard is shutting down.
var errStopping = &comms.Error{Code: comms.CodeShutdown, Message: "the server is stopping; try again", Retry: 200}

// errPartitionEnded means that the shard no longer owns the partition.
var errPartitionEnded = errors.New("this shard no longer owns the room's partition")

// errorEvent returns the response to a failed command: a redirect or an error.
func errorEvent(err error, room, id string) comms.Event {
	if to, ok := errors.AsType[*ownership.RedirectError](err); ok {
		return redirectTo(to.Where, room, membership.Partition(room), id)
	}
	e := *comms.AsError(err)
	if e.Room == "" {
		e.Room = room
	}
	if e.ID == "" {
		e.ID = id
	}
	return e
}

// redirectTo returns the event that redirects a client to a room's shard. id is the ID of the affected message, if
// any.
func redirectTo(w ownership.Where, room string, partition int, id string) comms.Redirect {
	r := comms.Redirect{Room: room, Partition: partition, Shard: w.Name, Addr: w.Addr, Epoch: w.Epoch, ID: id}
	if w.Addr == "" {
		r.Retry = 200
	}
	return r
}

// storageError translates a storage error into an error for the client.
func storageError(err error, room string) error {
	switch {
	case errors.Is(err, roomlog.ErrNoRoom):
		return comms.NoRoom(room)
	case errors.Is(err, contain.ErrPanic):
		return &comms.Error{Code: comms.CodeBadField, Message: err.Error()} // A retry would fail too.
	case errors.Is(err, roomlog.ErrRoomExists):
		return &comms.Error{Code: comms.CodeRoomExists, Message: "the room #" + room + " already exists; join it"}
	case errors.Is(err, roomlog.ErrUnknown):
		return &comms.Error{Code: comms.CodeUnknownFate, Message: "storage did not respond; resend the message with the same ID", Retry: 200}
	case errors.Is(err, roomlog.ErrFenced):
		return &comms.Error{Code: comms.CodeNotReady, Message: "the room has moved to another server; try again", Retry: 50}
	}
	return &comms.Error{Code: comms.CodeStorage, Message: "storage rejected the request (px status may show why); try again", Retry: 500}
}

// clientError translates storage errors for the client. It returns nil, protocol errors and redirects unchanged.
func clientError(err error, name string) error {
	_, refused := errors.AsType[*comms.Error](err)
	_, redirected := errors.AsType[*ownership.RedirectError](err)
	if err == nil || refused || redirected {
		return err
	}
	return storageError(err, name)
}
