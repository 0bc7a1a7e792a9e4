package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// ErrClosed is returned by calls on a closed Session, and by calls that Close interrupts.
var ErrClosed = errors.New("the session is closed")

// ErrNotJoined is returned by Leave, Post and similar methods for a room that has not been joined.
var ErrNotJoined = errors.New("not in the room: join it first")

// ErrLeft is returned by Join if Leave is called before the join completes.
var ErrLeft = errors.New("you left the room before the join completed")

// ErrAnotherCluster is reported in a RouterLink if the router belongs to a different cluster than the session. The
// session does not reveal its rooms to that router or post through it.
var ErrAnotherCluster = errors.New("found a different cluster")

// ErrSignOnExpired matches the error of a login whose single sign-on has expired. Connect fails with such an
// error. An existing session reports it in a RouterLink, keeps its rooms and unsent messages, and resumes once the user
// has signed in again.
var ErrSignOnExpired = errors.New("your sign-in has expired")

// ErrUnread is wrapped in a call's error if its context ended while the session had stopped reading from its servers
// because too many events were unread. This happens only if the application has never read an event. To discard
// events, set Options.EventBuffer to -1.
var ErrUnread = errors.New("the application is not reading Session.Events, so no responses can arrive")

// These errors match the most common kinds of RefusedError when used with errors.Is. For other kinds, check
// RefusedError.Code.
var (
	ErrNoRoom     = errors.New("the room does not exist")   // matches the error code comms.CodeNoRoom
	ErrRoomExists = errors.New("the room already exists")   // matches the error code comms.CodeRoomExists
	ErrBadName    = errors.New("invalid user or room name") // matches the error codes comms.CodeBadUser and comms.CodeBadRoom
	ErrNotAllowed = errors.New("permission denied")         // matches the error code comms.CodeNotAllowed
)

// RefusedError is a rejection by a server. It is final when returned by a call or reported in
// SendFailed, Left or RouterLink: the session does not retry. In RoomLink and Held, or wrapped
// together with a context's error, it is the reason why the session is or was waiting, and
// comms.Retryable is true for its code.
//
//	err := session.Join(ctx, "general", nil)
//	if errors.Is(err, client.ErrNoRoom) {
//		err = session.Create(ctx, "general", "") // then join it
//	}
type RefusedError struct {
	Code    string // a comms.Code… constant, such as comms.CodeNoRoom
	Message string // one human-readable line
	// Retry is the server's hint for how long to wait before retrying, for example after a rate limit. Zero means
	// that a retry would be rejected too.
	Retry  time.Duration
	Reason string // a comms.Reason… constant, such as comms.ReasonPrivate; empty for most rejections
}

// refusedBy converts a server's error event to a RefusedError.
func refusedBy(e comms.Error) *RefusedError {
	if e.Code == comms.CodeUnknownType {
		e.Message = "the server is older than this client; upgrade the server"
	}
	return &RefusedError{Code: e.Code, Message: e.Message, Retry: milliseconds(e.Retry), Reason: e.Reason}
}

// Error returns the server's message.
func (e *RefusedError) Error() string { return e.Message }

// Is reports whether target is this package's sentinel error for e.Code.
func (e *RefusedError) Is(target error) bool {
	switch e.Code {
	case comms.CodeNoRoom:
		return target == ErrNoRoom
	case comms.CodeRoomExists:
		return target == ErrRoomExists
	case comms.CodeBadUser, comms.CodeBadRoom:
		return target == ErrBadName
	case comms.CodeNotAllowed:
		return target == ErrNotAllowed
	case comms.CodeNameBlocked:
		return target == ErrSignOnExpired && e.Retry > 0
	}
	return false
}

// expiredError is a server's message for ErrSignOnExpired. It is no RefusedError, because that is final in a RouterLink.
type expiredError string

func (e expiredError) Error() string { return string(e) }

func (expiredError) Unwrap() error { return ErrSignOnExpired }

// LoginError is returned by Connect if a router permanently rejects the login, for example because the name is
// registered to someone else. It wraps a RefusedError.
type LoginError struct {
	Router  string        // address of the router
	Cluster string        // the router's cluster ID (see Session.Cluster); empty if not reported
	Refused *RefusedError // reason for the rejection
}

// Error returns the router's address and the reason.
func (e *LoginError) Error() string { return "router " + e.Router + ": " + e.Refused.Message }

// Unwrap returns e.Refused.
func (e *LoginError) Unwrap() error { return e.Refused }

// asRefusal converts a validation error from package comms to the RefusedError that a server would send. It returns
// nil if err is nil.
func asRefusal(err error) error {
	if err == nil {
		return nil
	}
	return &RefusedError{Code: comms.AsError(err).Code, Message: err.Error()}
}

// UnreachableError is returned by Connect if no router responded before the context ended. It wraps
// the context's error.
//
//	session, err := client.Connect(ctx, opts)
//	var unreachable *client.UnreachableError
//	if errors.As(err, &unreachable) {
//		log.Printf("is the cluster up? Tried %q", unreachable.Routers)
//	}
type UnreachableError struct {
	Routers []string // the addresses from Options.Routers
	Err     error    // the context's error, joined with that of the last failed attempt
	reasons []string // why each router was unreachable, in the order of Routers
}

// Error returns one line with the root cause for each router. Routers with the same cause are grouped.
func (e *UnreachableError) Error() string {
	if e.reasons == nil { // The error was constructed outside this package.
		return fmt.Sprintf("could not reach %s: %s", strings.Join(e.Routers, ","), dialFailureReason(e.Err))
	}
	var parts []string
	for i, why := range e.reasons {
		if slices.Index(e.reasons, why) < i {
			continue // Already grouped with an earlier router.
		}
		var addrs []string
		for j, addr := range e.Routers {
			if e.reasons[j] == why {
				addrs = append(addrs, addr)
			}
		}
		parts = append(parts, strings.Join(addrs, ",")+": "+why)
	}
	return "could not reach " + strings.Join(parts, "; ")
}

// Unwrap returns e.Err.
func (e *UnreachableError) Unwrap() error { return e.Err }

// dialFailureReason summarizes the error of a dial or first read. It omits the router's address, which the caller adds.
func dialFailureReason(err error) string {
	var name *net.DNSError
	var slow net.Error
	var call *os.SyscallError
	var op *net.OpError
	var line *comms.Error
	switch {
	case errors.As(err, &line) && (line.Code == comms.CodeNotJSON || line.Code == comms.CodeNotUTF8):
		return "the server is not a px router"
	case errors.As(err, &name) && !name.IsTimeout:
		return name.Err
	case err == nil, err == errSilentRouter, err == errNoAnswer, errors.Is(err, context.DeadlineExceeded), errors.As(err, &slow) && slow.Timeout():
		return "no response"
	case errors.Is(err, io.EOF):
		return "the server closed the connection"
	case errors.As(err, &call):
		return call.Err.Error()
	case errors.As(err, &op):
		return op.Err.Error()
	}
	return err.Error()
}

// errSilentRouter is the reason for abandoning an unresponsive connection or slow dial to a router.
var errSilentRouter = errors.New("the router is not responding")

// errNoAnswer is the reason for abandoning an unresponsive connection to a shard.
var errNoAnswer = errors.New("the shard is not responding")

// errSeatEnded fails the unacknowledged records of a relayed client that does its own retries, once its room
// membership (seat) has ended because the room moved or the client joined over another connection.
var errSeatEnded = errors.New("the room subscription has ended")
