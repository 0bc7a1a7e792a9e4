package store

import (
	"cmp"
	"slices"
	"strings"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/quorum"
)

// Stream describes where a stream's replicas are. Stores are identified by machine name.
type Stream struct {
	Name      string
	Leader    string // empty during an election
	Replicas  int    // the configured number
	Voters    quorum.Voters
	Bytes     int64
	Last      uint64 // the newest stream sequence
	Changing  bool   // NATS is adding, moving or removing replicas
	Followers []string
	Current   []string          // the holders that respond and have caught up, including the leader
	Behind    []string          // the followers that lack some of the leader's entries or messages
	Lags      map[string]uint64 // how many they lack, for those that respond
	Unnoticed bool              // a follower is not current, but NATS considers it online and hardly behind
	Stalled   []string          // the holders that should not lead; see StalledLeaders
	Healthy   bool              // it has a leader and exactly the configured replicas, which are all current
}

// Holders returns the stores that have a replica, the leader last.
func (s Stream) Holders() []string {
	if s.Leader == "" {
		return s.Followers
	}
	return append(slices.Clone(s.Followers), s.Leader)
}

// hasUploads reports whether the stream stores uploaded files. It then moves only off a leaving store,
// because the copy can take hours without adding any capacity.
func (s Stream) hasUploads() bool {
	return strings.HasSuffix(s.Name, uploadsSuffix) && s.Bytes > maxLagBytes
}

// waitsFor reports whether a store has yet to catch up with the stream, or may be about to get a missing replica.
func (s Stream) waitsFor(store string) bool {
	if slices.Contains(s.Holders(), store) {
		return !slices.Contains(s.Current, store)
	}
	return len(s.Holders()) < s.Replicas
}

// successors returns those of stores that may take over as leader. A follower that is behind could not, and the
// election would restart its catching up.
func (s Stream) successors(stores []string) []string {
	return slices.DeleteFunc(slices.Clone(s.Followers), func(name string) bool {
		return !slices.Contains(stores, name) || slices.Contains(s.Behind, name) || slices.Contains(s.Stalled, name)
	})
}

// Move transfers a stream's replica, or only its leadership, from one store to another.
type Move struct {
	Stream, From, To string
	Leadership       bool
	Spare            bool // only add a replica, on To or an equally empty store; NextDrop completes the move
}

// DiskRoom has the bytes that each store can still use. A store without an entry does not report that.
type DiskRoom map[string]int64

// Fits reports whether a store has space for a replica, plus a quarter for its Raft log and its deleted messages.
func (r DiskRoom) Fits(s Stream, store string) bool {
	room, isKnown := r[store]
	return !isKnown || room > s.Bytes+s.Bytes/4
}

// TooSmall returns those of stores that have neither a replica nor the space for one.
func (r DiskRoom) TooSmall(s Stream, stores []string) (small []string) {
	for _, name := range stores {
		if !slices.Contains(s.Holders(), name) && !r.Fits(s, name) {
			small = append(small, name)
		}
	}
	return small
}

// Count returns the number of replicas and of leaders on each store.
func Count(streams []Stream) (replicas, leaders map[string]int) {
	replicas, leaders = map[string]int{}, map[string]int{}
	for _, s := range streams {
		leaders[s.Leader]++
		for _, name := range s.Holders() {
			replicas[name]++
		}
	}
	return replicas, leaders
}

// NextMove returns the next step towards an even distribution over stores, because NATS places a stream only once. It
// first replaces stalled leaders, then empties the leaving stores, then evens out replicas, and then leaders. Only the
// first of these happens while a stream is unhealthy, so at most one replica is being copied at a time.
func NextMove(streams []Stream, stores, leaving []string, room DiskRoom) (Move, bool) {
	for _, s := range streams {
		if to := s.successors(stores); slices.Contains(s.Stalled, s.Leader) && len(to) > 0 {
			return Move{Stream: s.Name, From: s.Leader, To: to[0], Leadership: true}, true
		}
	}
	if slices.ContainsFunc(streams, func(s Stream) bool { return !s.Healthy }) {
		return Move{}, false
	}
	replicas, leaders := Count(streams)
	emptiest := slices.SortedStableFunc(slices.Values(stores), func(a, b string) int { return cmp.Compare(replicas[a], replicas[b]) })
	fullest := slices.Clone(emptiest)
	slices.Reverse(fullest)
	for _, from := range slices.Concat(leaving, fullest) {
		movable := streams
		if !slices.Contains(leaving, from) {
			movable = slices.DeleteFunc(slices.Clone(streams), Stream.hasUploads)
		}
		for _, to := range emptiest {
			if !slices.Contains(leaving, from) && replicas[from] <= replicas[to]+1 {
				break
			}
			rivals := slices.DeleteFunc(slices.Clone(stores), func(name string) bool { return replicas[name] > replicas[to] })
			if move, ok := replicaMove(movable, from, to, rivals, room); ok {
				return move, true
			}
		}
	}
	return leaderMove(streams, stores, leaders)
}

// NextResize returns the next stream to give the wanted number of replicas. Streams grow one at a time, and only while
// all are healthy. A cluster can shrink after it has lost machines, once NATS would keep only current replicas: it
// prefers those that it considers online, and then the least behind.
func NextResize(streams []Stream, wanted int) (name string, ok bool) {
	allHealthy := !slices.ContainsFunc(streams, func(s Stream) bool { return !s.Healthy })
	for _, s := range streams {
		mayGrow := s.Replicas < wanted && allHealthy
		mayShrink := s.Replicas > max(wanted, withSpare) && len(s.Current) >= wanted && !s.Unnoticed
		if mayGrow || mayShrink {
			return s.Name, true
		}
	}
	return "", false
}

// Resized returns how many streams have finished changing to the wanted number of replicas.
func Resized(streams []Stream, wanted int) (n int) {
	for _, s := range streams {
		isCopied := s.Healthy || wanted < machine.MaxReplicas // Shrinking copies nothing.
		if s.Replicas == wanted && int(s.Voters) == wanted && !s.Changing && isCopied {
			n++
		}
	}
	return n
}

// leaderMove finds the step-down that evens out the leaders most.
func leaderMove(streams []Stream, stores []string, leaders map[string]int) (move Move, ok bool) {
	widest := 1
	for _, s := range streams {
		for _, to := range s.successors(stores) {
			if gap := leaders[s.Leader] - leaders[to]; gap > widest {
				move, ok, widest = Move{Stream: s.Name, From: s.Leader, To: to, Leadership: true}, true, gap
			}
		}
	}
	return move, ok
}

// replicaMove finds a stream that can move from one store to another. It prefers one that from does not lead, so that
// no room waits for an election. NATS may put a spare replica on any of the rivals instead.
func replicaMove(streams []Stream, from, to string, rivals []string, room DiskRoom) (move Move, ok bool) {
	for _, s := range streams {
		if s.needsSpare() && room.TooSmall(s, rivals) != nil {
			continue
		}
		if holders := s.Holders(); slices.Contains(holders, from) && !slices.Contains(holders, to) && room.Fits(s, to) {
			if move, ok = (Move{Stream: s.Name, From: from, To: to, Spare: s.needsSpare()}), true; s.Leader != from {
				break
			}
		}
	}
	return move, ok
}

// BetterConnected returns the stores that should lead instead of self, because they are connected to self and to more
// stores than self is. routes lists each store's connections. NATS does not forward between routes, so a shard can
// write only to streams whose leader its own store reaches directly.
func BetterConnected(self string, routes map[string][]string) (better []string) {
	for _, name := range routes[self] {
		if len(routes[name]) > len(routes[self]) {
			better = append(better, name)
		}
	}
	return better
}
