package comms

import (
	"errors"
	"fmt"
)

// Error rejects a command. The connection stays open unless Goodbye follows.
type Error struct {
	Code    string `json:"code"`            // one of the Code constants
	Message string `json:"m"`               // one sentence for users: what went wrong and how to fix it
	Room    string `json:"r,omitempty"`     // room of the rejected command
	ID      string `json:"id,omitempty"`    // ID of the rejected message
	Tag     string `json:"tag,omitempty"`   // tag of the rejected request
	Retry   int64  `json:"retry,omitempty"` // milliseconds to wait before retrying; 0 means do not retry
	// Seat is set if a router relayed the command, and identifies the user's membership of the room; see Person. An
	// Error with CodeReplaced and no ID ends that membership.
	Seat    uint64 `json:"seat,omitempty"`
	Cluster string `json:"cluster,omitempty"` // the cluster's name; set when a router rejects a login
	Reason  string `json:"reason,omitempty"`  // one of the Reason constants, or empty
}

// Reasons tell apart rejections that share a code. Reasons may be added,
// so treat an unknown one as none.
const (
	ReasonPrivate    = "private"    // the server is private; the login requires a valid invitation or device code
	ReasonInvitation = "invitation" // the name is available, but registration requires an invitation
	ReasonSignOn     = "sign_on"    // a new device requires a code from single sign-on
	ReasonExpired    = "expired"    // the account's required sign-in has expired
	ReasonUnlinked   = "unlinked"   // the account has expired, and is not linked to single sign-on
	ReasonBanned     = "banned"     // the user is banned from the public room
	ReasonClosed     = "closed"     // the room was closed, which deletes it; see FactClosed
	ReasonExternal   = "external"   // the user has an external account, and the room is public
)

// Codes used in Error and Goodbye. Codes may be added, but their meanings never change. The code "slow" is reserved.
const (
	CodeFrameTooLong = "frame_too_long" // the line exceeds the size limit; the connection is closed
	CodeFrameTimeout = "frame_timeout"  // a partial line was not completed in time; the connection is closed
	CodeNotJSON      = "not_json"       // the line is not one JSON object
	CodeNotUTF8      = "not_utf8"       // the line is not valid UTF-8, or has a lone surrogate
	CodeUnknownType  = "unknown_type"   // "_ct" is missing or not supported by this server
	CodeBadField     = "bad_field"      // a field is missing, of the wrong type, or out of its range
	CodeBadRoom      = "bad_room_name"  // the room name is not 1 to 64 characters from a-z, 0-9 and '-'
	CodeBadUser      = "bad_user_name"  // the username is not 1 to 32 characters from a-z, 0-9 and '-'
	CodeBadContent   = "bad_content"    // the text is empty or contains control characters
	CodeTooLong      = "content_too_long"
	CodeBadID        = "bad_id"
	CodeBadRange     = "bad_range"   // invalid range, page size or resume position
	CodeVersion      = "version"     // incompatible protocol versions
	CodeHelloFirst   = "hello_first" // a command was sent before Hello
	CodeHelloTwice   = "hello_twice"
	CodeBadTicket    = "bad_ticket"     // the ticket is forged, malformed, or for another user or role
	CodeExpired      = "ticket_expired" // the access ticket has expired; get a new one from a router
	CodeNotAllowed   = "not_allowed"    // the role does not permit the command
	CodeNoRoom       = "no_room"        // the room does not exist
	CodeRoomExists   = "room_exists"
	CodeJoined       = "already_joined"
	CodeNotJoined    = "not_joined"
	CodeEmailPending = "email_pending"   // the email is being sent; repeat the request for its outcome
	CodeEmailFailed  = "email_failed"    // the mail server is unavailable, or rejects the sender
	CodeConflict     = "id_conflict"     // the client message ID was already used for different content
	CodeEditConflict = "edit_conflict"   // the message does not have the text that the edit replaces; see SetFact.Replaces
	CodeOutOfOrder   = "out_of_order"    // an earlier rejected message must be resent first
	CodePending      = "pending"         // a message with this ID is in flight; wait for its result. Never sent by shards
	CodeNoShard      = "no_shard"        // no shard is available; retry
	CodeNotReady     = "not_ready"       // the server is starting, or the room is moving; retry
	CodeStorage      = "storage"         // storage rejected the write (disk full, read-only); retry
	CodeUnknownFate  = "unknown_outcome" // storage did not respond; resend with the same ID
	CodeShutdown     = "shutdown"        // the server is shutting down
	CodeIdle         = "idle"            // the connection was idle for too long
	CodeInternal     = "internal"
	CodeTooMany      = "too_many" // a limit on rooms, sessions or requests was reached
	CodeNoSuchMember = "no_such_member"
	CodeUnreadable   = "unreadable"   // the next records cannot be read from storage; the client has left the room and may rejoin later
	CodeReplaced     = "replaced"     // the client has joined the room on another connection, so this connection is no longer in the room
	CodeTLS          = "tls"          // only one end uses TLS; the connection is closed
	CodeNameTaken    = "name_taken"   // the name, or a lookalike, is registered to another user
	CodeNameBlocked  = "name_blocked" // an operator has blocked the name
	CodeBadKey       = "bad_key"      // the login's key or signature is wrong
	CodeBadCode      = "bad_code"     // the device code is wrong, used or expired
	CodeQuit         = "quit"         // in Goodbye: the client sent Quit or closed the connection
)

// Retryable reports whether a command that failed with this code may succeed if it is resent unchanged.
func Retryable(code string) bool {
	switch code {
	case CodeNoShard, CodeNotReady, CodeStorage, CodeUnknownFate, CodeOutOfOrder, CodePending, CodeShutdown:
		return true
	}
	return false
}

// Error implements the error interface. Use Code, not the message, to identify an error.
func (e *Error) Error() string { return e.Message }

// AsError returns the *Error that err wraps. For any other error it returns a generic CodeInternal error that reveals
// no details.
func AsError(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	return &Error{Code: CodeInternal, Message: "internal server error; try again", Retry: 1000}
}

func errorf(code, format string, args ...any) *Error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

func truncateForError(s string) string {
	if len(s) > 40 {
		return s[:40] + "..."
	}
	return s
}
