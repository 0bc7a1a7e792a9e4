package membership

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"strconv"

	"github.com/buraksezer/consistent"
)

// libraryShards is the largest number of shards for which a node's table is built by the third-party package consistent.
// That package sorts the whole hash ring for every shard that it adds, which is too slow for more shards.
const libraryShards = 64

// hashRing keeps the library's hash ring from one table to the next, because a new ring for 64 shards costs as much as
// thirty changes. The owners depend only on the current shards, not on the order in which they came and went.
type hashRing struct {
	hash    hasher
	library *consistent.Consistent
	points  map[uint64]struct{} // of the library's shards
}

func newHashRing(hash hasher) *hashRing {
	library := consistent.New(nil, consistent.Config{
		Hasher: hash, PartitionCount: Partitions, ReplicationFactor: ReplicationFactor, Load: LoadFactor,
	})
	return &hashRing{hash: hash, library: library, points: map[uint64]struct{}{}}
}

// assign returns the owner of each partition, as an index into shards, by consistent hashing with bounded loads. The
// shards must be sorted by name and have distinct names, and there must be at least one and no more than partitions.
func (r *hashRing) assign(shards []Member) []int32 {
	if len(shards) > libraryShards || !r.update(shards) {
		return assignWithSingleSort(r.hash, shards, Partitions)
	}
	owners := make([]int32, Partitions)
	for p := range owners {
		owners[p] = int32(indexOfShard(shards, r.library.GetPartitionOwner(p).String()))
	}
	return owners
}

// update removes and adds shards until the ring has the given ones. It returns false if one of them cannot be added.
func (r *hashRing) update(shards []Member) bool {
	present := map[string]bool{}
	for _, member := range r.library.GetMembers() {
		name := member.String()
		if indexOfShard(shards, name) >= 0 {
			present[name] = true
			continue
		}
		r.library.Remove(name)
		for _, point := range r.hash.pointsOf(name) {
			delete(r.points, point)
		}
	}
	for _, shard := range shards {
		if !present[shard.Name] && !r.add(shard.Name) {
			return false
		}
	}
	return true
}

// add adds a shard, unless it shares a point with another. The library would give that point to whichever shard came
// last, and would panic after the removal of either.
func (r *hashRing) add(name string) bool {
	points := r.hash.pointsOf(name)
	for _, point := range points {
		if _, isTaken := r.points[point]; isTaken {
			return false
		}
	}
	for _, point := range points {
		r.points[point] = struct{}{}
	}
	r.library.Add(ringMember(name))
	return true
}

// indexOfShard returns the position of the named shard, or -1.
func indexOfShard(shards []Member, name string) int {
	return slices.IndexFunc(shards, func(m Member) bool { return m.Name == name })
}

// hasher is the hash function of the ring. It is always xxHash, except in the tests of collisions.
type hasher func([]byte) uint64

// Sum64 implements consistent.Hasher.
func (h hasher) Sum64(b []byte) uint64 { return h(b) }

// pointsOf returns a shard's points on the hash ring, as the library computes them.
func (h hasher) pointsOf(name string) []uint64 {
	points := make([]uint64, ReplicationFactor)
	var key []byte
	for i := range points {
		key = strconv.AppendInt(key[:0], int64(i), 10)
		key = append(append(key, ':'), name...)
		points[i] = h(key)
	}
	return points
}

type ringMember string

func (m ringMember) String() string { return string(m) }

// ringPoint is one of a shard's points on the hash ring.
type ringPoint struct {
	hash  uint64
	shard int32
}

// assignWithSingleSort gives the same result as a new ring of the library, which a test checks, but sorts the ring only
// once. Each partition goes to the first shard at or after its hash on the ring that still has capacity under the load
// factor.
func assignWithSingleSort(hash hasher, shards []Member, partitions int) []int32 {
	points := make([]ringPoint, 0, len(shards)*ReplicationFactor)
	for i, s := range shards {
		for _, point := range hash.pointsOf(s.Name) {
			points = append(points, ringPoint{point, int32(i)})
		}
	}
	slices.SortFunc(points, func(a, b ringPoint) int {
		if c := cmp.Compare(a.hash, b.hash); c != 0 {
			return c
		}
		return cmp.Compare(b.shard, a.shard) // at equal hashes the last shard by name wins, as in the library
	})
	points = slices.CompactFunc(points, func(a, b ringPoint) bool { return a.hash == b.hash })
	owners := make([]int32, partitions)
	capacity := make([]int, len(shards)) // remaining capacity of each shard, in partitions
	for i := range capacity {
		capacity[i] = int(math.Ceil(float64(partitions) / float64(len(shards)) * LoadFactor))
	}
	var id [8]byte
	for p := range owners {
		binary.LittleEndian.PutUint64(id[:], uint64(p))
		at, _ := slices.BinarySearchFunc(points, hash(id[:]), func(a ringPoint, key uint64) int { return cmp.Compare(a.hash, key) })
		for capacity[points[at%len(points)].shard] == 0 {
			at++
		}
		owners[p] = points[at%len(points)].shard
		capacity[owners[p]]--
	}
	return owners
}
