package comms

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Focus, in Status, asks for the Activity of a cluster, and says what its lists are about. Routers answer operators alone.
type Focus struct {
	Shard string `json:"shard,omitempty"` // rooms and readers of this shard alone
	Room  string `json:"r,omitempty"`     // this room first, and all its readers; no private one
	User  string `json:"u,omitempty"`     // all rooms that this person reads
	Limit int    `json:"n"`               // of rooms, and of readers: 1 to MaxPage
}

// Activity is what goes on in a cluster now. It lacks shards that do not answer, or are of an earlier version.
type Activity struct {
	Shards  []ShardActivity  `json:"shards"`
	Rooms   []RoomActivity   `json:"rooms"`             // slow ones first, then the busiest
	Readers []ReaderActivity `json:"readers"`           // those that are behind, the slowest first; and all that Focus asks for
	Table   []string         `json:"table,omitempty"`   // by partition: the name of the shard that should hold it; of a router alone
	Missing []string         `json:"missing,omitempty"` // shards that have ended without a goodbye and are not back; of a router alone
}

// Flow is what has happened in the last 5 to 10 seconds, for each minute. Private rooms count, too.
type Flow struct {
	Messages uint64        `json:"messages,omitempty"`  // records that were stored
	Refused  uint64        `json:"refused,omitempty"`   // records that the store did not take
	BytesIn  uint64        `json:"bytes_in,omitempty"`  // of what the stored ones say
	BytesOut uint64        `json:"bytes_out,omitempty"` // of their events, for all connections together
	P99      time.Duration `json:"p99_ns,omitempty"`    // see Delays.P99
}

// Add adds another flow, and keeps the higher P99.
func (f *Flow) Add(other Flow) {
	*f = Flow{f.Messages + other.Messages, f.Refused + other.Refused, f.BytesIn + other.BytesIn, f.BytesOut + other.BytesOut, max(f.P99, other.P99)}
}

// ShardActivity is what goes on at a shard.
type ShardActivity struct {
	Boot   string          `json:"boot"` // as in MemberStatus
	Flow   Flow            `json:"flow,omitzero"`
	Held   []HeldPartition `json:"held"`
	Behind int             `json:"behind,omitempty"` // connections that do not take what they are sent
	Start  string          `json:"start,omitempty"`  // how it is started again, in words; only who has the cluster's secret gets it
}

// HeldPartition is a partition that a shard holds.
type HeldPartition struct {
	Partition int `json:"p"`
	Rooms     int `json:"rooms,omitempty"` // open ones that are not private
}

// RoomActivity is what goes on in a room.
type RoomActivity struct {
	Room      string        `json:"r"` // "" for a private room
	Partition int           `json:"p"`
	Shard     string        `json:"shard"`            // that has it open; if none has, the one that should
	Closed    bool          `json:"closed,omitempty"` // no shard that has answered has it open
	People    int           `json:"people"`           // each counts once for each client
	Flow      Flow          `json:"flow,omitzero"`
	Waiting   int           `json:"waiting,omitempty"`   // records that wait for the store
	Waited    time.Duration `json:"waited_ns,omitempty"` // how long the oldest of them has
	Slowed    []string      `json:"slowed,omitempty"`    // some of the users whose messages are held, since they came too fast
	Behind    int           `json:"behind,omitempty"`    // connections that do not take what they are sent
}

// ReaderActivity is a connection in a room.
type ReaderActivity struct {
	User    string `json:"u"`                 // or the name of a router, which reads for others
	Router  bool   `json:"router,omitempty"`  // it is a router
	Room    string `json:"r"`                 // "" for a private room
	Member  string `json:"member"`            // name of the shard or router at which the connection ends
	From    string `json:"from,omitempty"`    // host:port of its other end
	Through string `json:"through,omitempty"` // name of the router whose connection the user shares; From is "" then
	Behind  uint64 `json:"behind,omitempty"`  // records that the connection has not taken
}

// SlowStore is the time from accepted to stored above which a room counts as slow.
const SlowStore = 100 * time.Millisecond

// IsSlow reports whether somebody in the room has to wait.
func (r *RoomActivity) IsSlow() bool {
	return max(r.Flow.P99, r.Waited) > SlowStore || r.Flow.Refused > 0 || len(r.Slowed) > 0 || r.Behind > 0
}

// Trim puts the rooms and readers in their order, and keeps the first ones.
func (a *Activity) Trim(focus Focus) {
	rank := func(r *RoomActivity) int {
		switch {
		case focus.Room != "" && r.Room == focus.Room:
			return 0
		case r.IsSlow():
			return 1
		}
		return 2
	}
	slices.SortFunc(a.Rooms, func(x, y RoomActivity) int {
		return cmp.Or(rank(&x)-rank(&y), cmp.Compare(y.Flow.Messages, x.Flow.Messages), y.People-x.People, strings.Compare(x.Room, y.Room))
	})
	slices.SortFunc(a.Readers, func(x, y ReaderActivity) int {
		return cmp.Or(cmp.Compare(y.Behind, x.Behind), strings.Compare(x.User, y.User), strings.Compare(x.Member, y.Member),
			strings.Compare(x.From, y.From), strings.Compare(x.Room, y.Room))
	})
	a.Rooms, a.Readers = a.Rooms[:min(len(a.Rooms), focus.Limit)], a.Readers[:min(len(a.Readers), focus.Limit)]
}

// Lists reports whether a reader belongs in an Activity with this focus.
func (f Focus) Lists(r *ReaderActivity) bool {
	switch {
	case f.Shard != "" && f.Shard != r.Member:
		return false
	case f.User != "":
		return f.User == r.User && !r.Router
	case f.Room != "":
		return f.Room == r.Room
	}
	return r.Behind > 0
}

// ShownRoom returns a room's name as an Activity has it.
func ShownRoom(name string) string {
	if IsPrivate(name) {
		return ""
	}
	return name
}

// check refuses a focus that nothing can be in. nil is none, and right.
func (f *Focus) check() error {
	switch {
	case f == nil:
		return nil
	case f.Limit < 1 || f.Limit > MaxPage:
		return errorf(CodeBadRange, "a list has 1 to %d rooms, not %d", MaxPage, f.Limit)
	case IsPrivate(f.Room):
		return errorf(CodeNotAllowed, "private rooms are not shown by their names")
	case len(f.Shard) > MaxDescription:
		return errorf(CodeBadField, "no shard has a name of %d bytes", len(f.Shard))
	case f.Room != "" && CheckRoomName(f.Room) != nil:
		return CheckRoomName(f.Room)
	case f.User != "":
		return CheckUserName(f.User)
	}
	return nil
}
