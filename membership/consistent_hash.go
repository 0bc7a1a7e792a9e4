package membership

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"strconv"

	"github.com/buraksezer/consistent"
	"github.com/cespare/xxhash/v2"
)

// libraryShards is the largest number of shards for which the table is built by the third-party package consistent.
// That package sorts the whole hash ring for every shard that it adds, which is too slow for more shards.
const libraryShards = 64

// assignPartitions returns the owner of each partition, as an index into shards, by consistent
// hashing with bounded loads. The shards must be sorted by name and have distinct
// names, and there must be at least one and no more than partitions.
func assignPartitions(shards []Member, partitions int) []int32 {
	if len(shards) <= libraryShards {
		return assignWithLibrary(shards, partitions)
	}
	return assignWithSingleSort(shards, partitions)
}

type hasher struct{}

func (hasher) Sum64(b []byte) uint64 { return xxhash.Sum64(b) }

type ringMember string

func (m ringMember) String() string { return string(m) }

func assignWithLibrary(shards []Member, partitions int) []int32 {
	index := make(map[string]int32, len(shards))
	members := make([]consistent.Member, len(shards))
	for i, s := range shards {
		index[s.Name], members[i] = int32(i), ringMember(s.Name)
	}
	ring := consistent.New(members, consistent.Config{
		Hasher: hasher{}, PartitionCount: partitions, ReplicationFactor: ReplicationFactor, Load: LoadFactor,
	})
	owners := make([]int32, partitions)
	for p := range owners {
		owners[p] = index[ring.GetPartitionOwner(p).String()]
	}
	return owners
}

// ringPoint is one of a shard's points on the hash ring.
type ringPoint struct {
	hash  uint64
	shard int32
}

// assignWithSingleSort gives the same result as assignWithLibrary, which a test checks, but sorts the ring only once. Each
// partition goes to the first shard at or after its hash on the ring that still has capacity under the load factor.
func assignWithSingleSort(shards []Member, partitions int) []int32 {
	points := make([]ringPoint, 0, len(shards)*ReplicationFactor)
	var key []byte
	for i, s := range shards {
		for r := range ReplicationFactor {
			key = strconv.AppendInt(key[:0], int64(r), 10)
			key = append(append(key, ':'), s.Name...)
			points = append(points, ringPoint{xxhash.Sum64(key), int32(i)})
		}
	}
	slices.SortFunc(points, func(a, b ringPoint) int {
		if c := cmp.Compare(a.hash, b.hash); c != 0 {
			return c
		}
		return cmp.Compare(b.shard, a.shard) // at equal hashes the last shard by name wins, as in the library
	})
	owners := make([]int32, partitions)
	capacity := make([]int, len(shards)) // remaining capacity of each shard, in partitions
	for i := range capacity {
		capacity[i] = int(math.Ceil(float64(partitions) / float64(len(shards)) * LoadFactor))
	}
	var id [8]byte
	for p := range owners {
		binary.LittleEndian.PutUint64(id[:], uint64(p))
		at, _ := slices.BinarySearchFunc(points, xxhash.Sum64(id[:]), func(a ringPoint, hash uint64) int { return cmp.Compare(a.hash, hash) })
		for capacity[points[at%len(points)].shard] == 0 {
			at++
		}
		owners[p] = points[at%len(points)].shard
		capacity[owners[p]]--
	}
	return owners
}
