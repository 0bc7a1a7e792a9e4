package comms

import "time"

// Version is the protocol version exchanged in Hello and Welcome. A server that does not support the client's version
// responds with CodeVersion.
const Version = 1

// Protocol limits. Sizes are in bytes.
const (
	MaxCommandFrame = 128 << 10 // one command line, line end included
	MaxEventFrame   = 1 << 20   // one event line, line end included
	MaxHelloFrame   = 4 << 10   // the Hello line sent to a shard, line end included
	MaxRoomName     = 64        // 1 to 64 of a-z, 0-9 and '-'
	MaxUserName     = 32        // 1 to 32 of a-z, 0-9 and '-'
	MaxOwnName      = 31        // an account name
	MaxDeviceName   = 24        // 1 to 24 of a-z, 0-9 and '-'
	MaxContent      = 16 << 10  // 1 byte to 16 KiB of valid UTF-8, see CheckContent
	MaxDescription  = 512       // 0 to 512 bytes, same alphabet as content but on one line
	MaxClientID     = 64        // client message id: 1 to 64 of A-Z a-z 0-9 '-' '_' '.'
	MaxAddr         = 64        // host:port
	MaxPage         = 500       // records in a history page, or rooms in a list page
	MaxSearchText   = 512       // 1 to 512 bytes, same alphabet as content
	MaxSeq          = 1 << 53   // keeps sequence numbers and epochs exact in every JSON parser
	GreetingRooms   = 500       // rooms in LoginSuccessful; those from the rooms file come first
	MaxUsersListed  = 10000     // names in one participant list; Count gives the total

	// MaxUnstored is the number of bytes from one client that may be waiting for storage before the server stops
	// reading from it. px clients send at most 32 unacknowledged messages per room, so one slow room does not block
	// their other rooms.
	MaxUnstored = 640 << 10
)

// Protocol timeouts.
const (
	FrameTimeout = 10 * time.Second // a partial frame; servers count from its first byte, clients from its latest
	LobbyTimeout = 10 * time.Minute // a connection that neither sends Hello nor joins a room
	PingAfter    = 30 * time.Second // idle time after which a server sends a ping
	WriteTimeout = 60 * time.Second // a write that makes no progress
	DialTimeout  = 5 * time.Second
	SearchTime   = 500 * time.Millisecond // time spent on one page of a search
)
