package comms

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Focus, in a Status command, requests the cluster's Activity and filters its lists. Routers accept it only from
// operators.
type Focus struct {
	Shard string `json:"shard,omitempty"` // if set, list only this shard's rooms and their readers
	Room  string `json:"r,omitempty"`     // list this public room first, with all connections subscribed to it
	User  string `json:"u,omitempty"`     // list all rooms that this user reads
	Limit int    `json:"n"`               // maximum length of Activity.Rooms and of Activity.Readers: 1 to MaxPage
}

// Activity is a snapshot of the cluster's current load. It omits shards that do not respond.
type Activity struct {
	Shards  []ShardActivity  `json:"shards"`
	Rooms   []RoomActivity   `json:"rooms"`             // slow rooms first, then the busiest
	Readers []ReaderActivity `json:"readers"`           // lagging connections, slowest first, and those that the request's Focus selects
	Table   []string         `json:"table,omitempty"`   // name of the assigned shard, indexed by partition; set only by routers
	Missing []string         `json:"missing,omitempty"` // shards that stopped without a clean shutdown and have not returned; set only by routers
}

// Flow holds per-minute rates measured over the last 5 to 10 seconds. It includes private rooms.
type Flow struct {
	Messages uint64        `json:"messages,omitempty"`  // records stored
	Refused  uint64        `json:"refused,omitempty"`   // records that storage rejected
	BytesIn  uint64        `json:"bytes_in,omitempty"`  // content bytes of the stored records
	BytesOut uint64        `json:"bytes_out,omitempty"` // event bytes sent, summed over all connections
	P99      time.Duration `json:"p99_ns,omitempty"`    // 99th percentile of the latency from accepting a record to storing it
}

// Add adds another flow, and keeps the higher P99.
func (f *Flow) Add(other Flow) {
	*f = Flow{f.Messages + other.Messages, f.Refused + other.Refused, f.BytesIn + other.BytesIn, f.BytesOut + other.BytesOut, max(f.P99, other.P99)}
}

// ShardActivity is the current load of one shard.
type ShardActivity struct {
	Boot   string          `json:"boot"` // boot ID, which changes on every restart of the shard
	Flow   Flow            `json:"flow,omitzero"`
	Held   []HeldPartition `json:"held"`
	Behind int             `json:"behind,omitempty"` // connections that lag behind what they are sent
	Start  string          `json:"start,omitempty"`  // instructions for restarting the shard; sent only to holders of the cluster secret

	// Load is the estimated CPU time, in microseconds, of the records that the shard has stored and delivered since it
	// started.
	Load *uint64 `json:"load_us,omitempty"`
}

// HeldPartition is a partition that a shard holds.
type HeldPartition struct {
	Partition int `json:"p"`
	Rooms     int `json:"rooms,omitempty"` // number of rooms loaded in memory, excluding private ones

	Load uint64 `json:"load_us,omitempty"` // the partition's part of ShardActivity.Load since the shard last opened it
}

// RoomActivity is the current load of one room.
type RoomActivity struct {
	Room      string        `json:"r"` // room name, or "" for a private room
	Partition int           `json:"p"`
	Shard     string        `json:"shard"`            // shard that has the room loaded, or else the assigned shard
	Closed    bool          `json:"closed,omitempty"` // no responding shard has the room loaded
	People    int           `json:"people"`           // users present, counted once per client
	Flow      Flow          `json:"flow,omitzero"`
	Waiting   int           `json:"waiting,omitempty"`   // records waiting to be stored
	Waited    time.Duration `json:"waited_ns,omitempty"` // how long the oldest waiting record has waited
	Slowed    []string      `json:"slowed,omitempty"`    // some of the users whose messages the rate limit is delaying
	Behind    int           `json:"behind,omitempty"`    // connections that lag behind what they are sent
}

// ReaderActivity describes one connection's subscription to a room.
type ReaderActivity struct {
	User    string `json:"u"`                 // username, or the name of a router that relays the room
	Router  bool   `json:"router,omitempty"`  // the subscribed connection is a router's
	Room    string `json:"r"`                 // room name, or "" for a private room
	Member  string `json:"member"`            // name of the shard or router that accepted the connection
	From    string `json:"from,omitempty"`    // host:port of the remote end
	Through string `json:"through,omitempty"` // name of the router that relays for the user; if set, From is ""
	Behind  uint64 `json:"behind,omitempty"`  // records not yet delivered to the connection
}

// SlowStore is the latency, from accepting a record to storing it, above which a room counts as slow.
const SlowStore = 100 * time.Millisecond

// IsSlow reports whether the room has slow or failing writes, throttled users or lagging readers.
func (r *RoomActivity) IsSlow() bool {
	return max(r.Flow.P99, r.Waited) > SlowStore || r.Flow.Refused > 0 || len(r.Slowed) > 0 || r.Behind > 0
}

// Trim sorts the rooms and readers, and truncates both lists to focus.Limit.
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

// Lists reports whether a reader (a connection's subscription to a room) passes the filter f.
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

// ShownRoom returns the room name to report in an Activity, which is "" for a private room.
func ShownRoom(name string) string {
	if IsPrivate(name) {
		return ""
	}
	return name
}

// validate checks the filter's fields. A nil filter is valid.
func (f *Focus) validate() error {
	switch {
	case f == nil:
		return nil
	case f.Limit < 1 || f.Limit > MaxPage:
		return errorf(CodeBadRange, "the limit must be 1 to %d rooms, not %d", MaxPage, f.Limit)
	case IsPrivate(f.Room):
		return errorf(CodeNotAllowed, "private rooms cannot be looked up by name")
	case len(f.Shard) > MaxDescription:
		return errorf(CodeBadField, "the shard name is too long (%d bytes)", len(f.Shard))
	case f.Room != "" && CheckRoomName(f.Room) != nil:
		return CheckRoomName(f.Room)
	case f.User != "":
		return CheckUserName(f.User)
	}
	return nil
}
