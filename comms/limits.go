package comms

import "time"

// Version is the protocol version exchanged in Hello and Welcome. A server that does not support the client's version
// responds with CodeVersion.
const Version = 1

// Release is the number of the release that this source leads to. scripts/package reads this line.
const Release = "0.14.0"

// Protocol limits. Sizes are in bytes.
const (
	MaxCommandFrame = 128 << 10 // one command line, line end included
	MaxEventFrame   = 1 << 20   // one event line, line end included
	MaxHelloFrame   = 4 << 10   // the Hello line sent to a shard, line end included
	MaxRoomName     = 64        // a room name: 1 to 64 characters from a-z, 0-9 and '-'
	MaxUserName     = 32        // a username: 1 to 32 characters from a-z, 0-9 and '-'
	MaxOwnName      = 31        // maximum length of an account name
	MaxDeviceName   = 24        // a device name: 1 to 24 characters from a-z, 0-9 and '-'
	MaxContent      = 16 << 10  // 1 byte to 16 KiB of valid UTF-8, see CheckContent
	MaxDescription  = 512       // a room topic: 0 to 512 bytes of UTF-8 on one line
	MaxTitle        = 256       // a room's title; see FactTitle
	MaxClientID     = 64        // client message id: 1 to 64 of A-Z a-z 0-9 '-' '_' '.'
	MaxAddr         = 64        // maximum length of a host:port address
	MaxPage         = 500       // records in a history page, or rooms in a list page
	MaxSearchText   = 512       // a search query: 1 to 512 bytes of UTF-8
	MaxSeq          = 1 << 53   // keeps sequence numbers and epochs exact in every JSON parser
	GreetingRooms   = 500       // maximum rooms listed in a router's greeting; those from the rooms file come first
	MaxUsersListed  = 10000     // maximum names in one participant list; the event's Count gives the total

	// MaxUnstored is the number of bytes from one client that may be waiting for storage before the server stops
	// reading from it. px clients send at most 32 unacknowledged messages per room, so one slow room does not block
	// their other rooms.
	MaxUnstored = 640 << 10
)

// Protocol timeouts.
const (
	FrameTimeout = 10 * time.Second // time to complete a partial frame; servers count from its first byte, clients from its latest
	LobbyTimeout = 10 * time.Minute // time for a new connection to send Hello or join a room
	PingAfter    = 30 * time.Second // idle time after which a server sends a ping
	WriteTimeout = 60 * time.Second // how long a write may make no progress
	DialTimeout  = 5 * time.Second
	SearchTime   = 500 * time.Millisecond // time spent on one page of a search
)
