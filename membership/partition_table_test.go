package membership

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/buraksezer/consistent"
	"github.com/cespare/xxhash/v2"

	"positivity-exchange/resources/testkit/testlevel"
)

// numberedShards returns n shards whose names begin with prefix.
func numberedShards(prefix string, n int) []Member {
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprintf("%s%03d", prefix, i)
	}
	return shards(names...)
}

// assignWithNewRing returns the owners that the library computes on a new ring, as releases up to 0.11.0 do.
func assignWithNewRing(hash hasher, shards []Member) []int32 {
	var members []consistent.Member
	for _, s := range shards {
		members = append(members, ringMember(s.Name))
	}
	ring := consistent.New(members, consistent.Config{
		Hasher: hash, PartitionCount: Partitions, ReplicationFactor: ReplicationFactor, Load: LoadFactor,
	})
	owners := make([]int32, Partitions)
	for p := range owners {
		owners[p] = int32(indexOfShard(shards, ring.GetPartitionOwner(p).String()))
	}
	return owners
}

// Nodes that have seen different histories, or that run an earlier release, must agree on the table.
func TestKeptRingMatchesNewOneAfterRandomChanges(t *testing.T) {
	for name, test := range map[string]struct {
		hash        hasher
		least, most int
		steps       int
	}{
		"few shards":            {xxhash.Sum64, 1, 8, testlevel.Size(t, 60, 600)},
		"across libraryShards":  {xxhash.Sum64, libraryShards - 2, libraryShards + 2, testlevel.Size(t, 8, 80)},
		"some points collide":   {func(b []byte) uint64 { return xxhash.Sum64(b) >> 45 }, 1, 8, testlevel.Size(t, 60, 600)},
		"most points collide":   {func(b []byte) uint64 { return xxhash.Sum64(b) >> 54 }, 1, 8, testlevel.Size(t, 60, 600)},
		"from one to very many": {xxhash.Sum64, 1, libraryShards + 20, testlevel.Size(t, 4, 40)},
	} {
		t.Run(name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(7, 8))
			ring, candidates := newHashRing(test.hash), numberedShards("s", test.most+3)
			for step := range test.steps {
				var list []Member
				size := test.least + random.IntN(test.most-test.least+1)
				for _, i := range slices.Sorted(slices.Values(random.Perm(len(candidates))[:size])) {
					list = append(list, candidates[i])
				}
				if got, want := ring.assign(list), assignWithNewRing(test.hash, list); !slices.Equal(got, want) {
					t.Fatalf("step %d, %d shards: got the owners %v, want %v", step, len(list), got, want)
				}
			}
		})
	}
}

// Both placement implementations must produce the same table. Otherwise most partitions would move when a cluster
// grows beyond libraryShards.
func TestPlacementMatchesLibrary(t *testing.T) {
	testPlacementMatchesLibrary(t, 1, 2, 3, 5, 8, 13, 20, 21, libraryShards, libraryShards+1)
}

func TestLongPlacementMatchesLibrary(t *testing.T) {
	testlevel.Long(t)
	testPlacementMatchesLibrary(t, 270, 271) // The library takes a second for each.
}

func testPlacementMatchesLibrary(t *testing.T, sizes ...int) {
	rng := rand.New(rand.NewPCG(3, 4))
	for _, n := range sizes {
		list := NewTable(numberedShards(fmt.Sprintf("%x-", rng.Uint32()), n)).Shards()
		library, own := assignWithNewRing(xxhash.Sum64, list), assignWithSingleSort(xxhash.Sum64, list, Partitions)
		for p := range Partitions {
			if library[p] != own[p] {
				t.Fatalf("%d shards: partition %d is %s's, the library's is %s's", n, p, list[own[p]].Name, list[library[p]].Name)
			}
		}
	}
}

// Every client command looks up the owner of a partition.
func TestLookupsAllocateNothing(t *testing.T) {
	table := NewTable(numberedShards("s", 20))
	var owner Member
	if n := testing.AllocsPerRun(1000, func() { owner, _ = table.Owner(Partition("a-room-of-usual-length")) }); n != 0 {
		t.Errorf("a lookup allocates %v times", n)
	}
	if owner.Name == "" {
		t.Error("the room has no owner")
	}
}

// TestPartitionCountsOfAThousandShards logs the figures behind the recommendation of 16 partitions per shard in
// doc.go. For several partition counts, it shows the load of the fullest of 1,000 shards
// and how many partitions a join moves.
func TestPartitionCountsOfAThousandShards(t *testing.T) {
	testPartitionCountsOfAThousandShards(t, 16381)
}

func TestLongPartitionCountsOfAThousandShards(t *testing.T) {
	testlevel.Long(t)
	testPartitionCountsOfAThousandShards(t, 1009, 2053, 4093, 8191, 16381, 32749)
}

func testPartitionCountsOfAThousandShards(t *testing.T, counts ...int) {
	const size = 1000
	rng := rand.New(rand.NewPCG(5, 6))
	list := numberedShards("shard-", size+1)
	for _, partitions := range counts {
		was, is := assignWithSingleSort(xxhash.Sum64, list[:size], partitions), assignWithSingleSort(xxhash.Sum64, list, partitions)
		load := make([]int, size)
		for _, s := range was {
			load[s]++
		}
		rooms := make([]int, size)
		for range 1_000_000 {
			rooms[was[rng.IntN(partitions)]]++
		}
		needed, needless := 0, 0
		for p := range was {
			if is[p] == size {
				needed++
			} else if was[p] != is[p] {
				needless++
			}
		}
		mean := float64(partitions) / size
		t.Logf("%5d partitions: fullest %.2f times the mean by partitions, %.2f by rooms, emptiest %.2f; a join moves %d and needlessly %d (%.2f %%)",
			partitions, float64(slices.Max(load))/mean, float64(slices.Max(rooms))/1000, float64(slices.Min(load))/mean, needed, needless, 100*float64(needless)/float64(partitions))
		if partitions == 16381 && (float64(slices.Max(load))/mean > 1.3 || float64(needless)/float64(partitions) > 0.01) {
			t.Errorf("%d partitions exceed the documented imbalance or movement", partitions)
		}
	}
}

// TestSoakBalanceOfManyShards checks how evenly partitions are spread in large clusters. Clusters of 50, 200 and 1,000
// nodes with 4% routers have 48, 192 and 960 shards.
func TestSoakBalanceOfManyShards(t *testing.T) {
	testlevel.Soak(t)
	for size, maxIdle := range map[int]int{48: 1, 192: 31, Partitions: 88, 960: 777} {
		table := NewTable(numberedShards("s", size))
		load := map[string]int{}
		for p := range Partitions {
			owner, _ := table.Owner(p)
			load[owner.Name]++
		}
		fullest, idle := slices.Max(slices.Collect(maps.Values(load))), size-len(load)
		t.Logf("%d shards: %d have no partition; the fullest has %d, %.2f times the mean",
			size, idle, fullest, float64(fullest*size)/Partitions)
		if limit := int(math.Ceil(LoadFactor * Partitions / float64(min(size, Partitions)))); fullest > limit {
			t.Errorf("%d shards: the fullest has %d partitions, want at most %d", size, fullest, limit)
		}
		if idle > maxIdle {
			t.Errorf("%d shards: %d have no partition, want at most %d", size, idle, maxIdle)
		}
	}
}

func BenchmarkPartition(b *testing.B) {
	for _, room := range []string{"go", "a-room-of-usual-length", "0123456789012345678901234567890123456789012345678901234567890123"} {
		b.Run(fmt.Sprint(len(room), "-bytes"), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				Partition(room)
			}
		})
	}
}

func BenchmarkTableOwner(b *testing.B) {
	table := NewTable(numberedShards("s", 20))
	b.ReportAllocs()
	for p := 0; b.Loop(); p = (p + 1) % Partitions {
		table.Owner(p)
	}
}

func BenchmarkNewTable(b *testing.B) {
	for _, n := range []int{3, 20, 48, libraryShards, 192, Partitions} {
		list := numberedShards("s", n)
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				NewTable(list)
			}
		})
	}
}

// BenchmarkTableAfterOneChange removes and adds one of libraryShards shards in turn.
func BenchmarkTableAfterOneChange(b *testing.B) {
	list, ring := numberedShards("s", libraryShards), newHashRing(xxhash.Sum64)
	ring.assign(list)
	for i := 1; b.Loop(); i++ {
		newTable(list[i%2:], ring.assign)
	}
}
