package app

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/membership/membershiptest"
	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// logCalls counts a cluster's reads from storage.
type logCalls struct {
	registryReads, entries atomic.Int64 // heartbeat registry reads (heartbeats included), and the entries returned
	owners                 atomic.Int64 // owner records
	pages                  atomic.Int64 // pages of records; in an idle cluster, all are account records
	lists                  atomic.Int64 // listings of a partition's rooms
}

// tallyingLog is a log that counts its reads in calls.
type tallyingLog struct {
	*memlog.Log
	calls *logCalls
}

func (l tallyingLog) countRegistryRead(entries []roomlog.Entry, err error) ([]roomlog.Entry, error) {
	if err == nil { // a killed node keeps calling until it has stopped
		l.calls.registryReads.Add(1)
		l.calls.entries.Add(int64(len(entries)))
	}
	return entries, err
}

func (l tallyingLog) Beat(ctx context.Context, boot string, wants []int) ([]roomlog.Entry, error) {
	return l.countRegistryRead(l.Log.Beat(ctx, boot, wants))
}

func (l tallyingLog) Entries(ctx context.Context) ([]roomlog.Entry, error) {
	return l.countRegistryRead(l.Log.Entries(ctx))
}

func (l tallyingLog) Renew(ctx context.Context, boot string) (uint64, error) {
	notice, err := l.Log.Renew(ctx, boot)
	if err == nil {
		l.calls.entries.Add(2) // the node's own entry, and the notice
	}
	return notice, err
}

func (l tallyingLog) Entry(ctx context.Context, boot string) (roomlog.Entry, bool, error) {
	e, found, err := l.Log.Entry(ctx, boot)
	if found {
		l.calls.entries.Add(1)
	}
	return e, found, err
}

func (l tallyingLog) Owner(ctx context.Context, partition int) (roomlog.Owner, error) {
	l.calls.owners.Add(1)
	return l.Log.Owner(ctx, partition)
}

func (l tallyingLog) Read(ctx context.Context, partition int, room string, from uint64, limit, maxBytes int) ([]roomlog.Record, error) {
	l.calls.pages.Add(1)
	return l.Log.Read(ctx, partition, room, from, limit, maxBytes)
}

func (l tallyingLog) Rooms(ctx context.Context, partition int, after string, limit int) ([]roomlog.RoomInfo, error) {
	l.calls.lists.Add(1)
	return l.Log.Rooms(ctx, partition, after, limit)
}

// The number of rooms in TestLargeCluster, and how many of them each user joins.
const largeRooms, roomsPerUser = 1000, 5

// largeCluster is a simulated cluster with many idle users.
type largeCluster struct {
	*cluster
	shards, routers []string // names of the live nodes

	mu         sync.Mutex
	reconnects int       // reconnects to a room or router
	lastAt     time.Time // time of the latest reconnect
	missing    int       // room and router links that are currently down
}

// simulateLarge runs f once a cluster of PX_SIM_MEMBERS nodes has settled. One node in 25 is a router, with a minimum
// of two.
func simulateLarge(t *testing.T, f func(*largeCluster)) {
	size, err := strconv.Atoi(os.Getenv("PX_SIM_MEMBERS"))
	if err != nil || size < 5 {
		t.Skip("set PX_SIM_MEMBERS to 5 or more; 200 take 7 minutes and 4 GB")
	}
	simulate(t, func(t *testing.T, c *cluster) {
		l := &largeCluster{cluster: c}
		defer func() {
			for _, s := range c.clients {
				s.Close()
			}
			for name := range c.members { // otherwise each would hand its partitions to the next
				l.end(name, (*membershiptest.Host).PowerOff)
			}
		}()
		l.boot(size)
		l.createRooms()
		testwait.Within(t, "the end of the boot's gossip", 15*time.Minute, func() bool {
			was := c.network.Traffic().PacketBytes
			time.Sleep(time.Second)
			return c.network.Traffic().PacketBytes-was < int64(size)<<10
		})
		f(l)
	})
}

// TestLargeCluster prints the simulated figures behind the estimates for large clusters below, for
// PX_SIM_PEOPLE users (default 2,000). Below, a number in parentheses is one of these commands, and * marks a calculated figure.
//
//  1. PX_SIM_MEMBERS=50 go test ./cmd/internal/app -run LargeCluster -v -timeout 0, and the same with 200
//  2. PX_LONG=1 PX_SOAK=1 go test ./membership -run 'ManyShards|ThousandShards' -bench 'NewTable|AfterOneChange' -v
//  3. go test ./shard/roomlog/jetstreamlog -run - -bench 'Beat|Renew' -benchtime 1000x -count 3 (the median counts)
//  4. go test ./comms/server/accounts -run - -bench Load -benchmem
//  5. go test ./shard/liveness -run Linearly -v
//
// Simulated times vary by a few tenths of a second. Simulating 200 nodes takes 7 minutes and 4 GB, so 1,000 are calculated.
//
//	Hosts (shards + routers)                                50 (48 + 2)  200 (192 + 8)  1,000 (960 + 40)
//	shards without a partition (2)                          1            31             777
//	most partitions on a shard, times the mean (2)          8, 1.4       2, 1.4         2, 7.1
//	rebuilding the table, of at most 271 shards (2)         1 ms         5 ms           7 ms
//	registry entries read per second when idle (5)          880          4,000          20,000*
//	heartbeat that reads the registry: NATS, node (3)       2.5, 0.9 ms  4.0, 2.4 ms    11, 10 ms
//	  bytes read                                            28 kB        108 kB         490 kB
//	heartbeat that only writes: NATS, node (3)              1.2, 0.3 ms  1.4, 0.3 ms    1.3, 0.3 ms
//	  bytes read                                            0.8 kB       0.8 kB         0.6 kB
//	all heartbeats on three NATS servers: cores, MB/s*      0.14, 0.5    0.6, 2         2.8, 9
//	polls for account changes per second (1)                100          400            2,000*
//	connections between nodes: each to every shard (1)      2,352        38,208         959,040*
//	routers' status requests per second*                    96           1,536          38,400
//	new connections per second, mostly router checks (1)    22           324            8,000*
//	gossip over UDP per node and second (1)                 0.8 kB       0.8 kB
//	TCP traffic between all nodes per second (1)            0.07 MB      1 MB
//	response to px status; a line may have 1 MiB (1)        10 kB        42 kB          210 kB*
//	all nodes agree on the table after all start (1)        2.3 s        11 s
//	  after a shard joins                                   0.6 s        0.8 s
//	  after a shard is killed                               0 s          0 s
//	  after a shard's host loses power                      2.6 s        3.2 s
//	2,000 users have rejoined after a kill, power loss (1)  1.1, 3.7 s
//
// For a million direct clients, each in a personal room and 5 evenly spread rooms:
//
//	connections per user, including one to a router (1)     5.8          5.9            6*
//	connections to the fullest shard*                       140,000      36,000         36,000
//	  their memory at 5 KiB, without TLS and the kernel*    0.7 GB       0.2 GB         0.2 GB
//	users per router*                                       500,000      125,000        25,000
//	logins of a failed router's users, at 4,000/s each*     125 s        4.5 s          under 1 s
//
// The costs that grow with those users are:
//   - Idle users. Six million connections, each pinged every 30 s, make 200,000 pings per second. Routers sign 4,200
//     tickets per second, because each is renewed every 4 minutes.
//   - Routers. Given the open file limit, a million users require two, or three to survive a failure.
//   - Router failure. Rooms keep working. Each login gets a list of 500 rooms (25 kB), so each remaining router sends up
//     to 100 MB per second.
//   - Shard failure. A partition has about 18,000 users, whose connections the new shard accepts in 4 to 5 s. Until the
//     failed shard has written no heartbeat for a second, each waiting request rereads the heartbeats and the owner record
//     every 20 ms, sequentially: about 10,000 times each with 2,000 users and 50 hosts (1).
//   - Accounts. Every node holds all accounts in memory: 65 MB for 100,000 (4). One shard validates and stores all
//     changes. After a change, each router rechecks every connected user's account, up to four times a second.
//   - The room list. When a room is created or its topic is set, its shard rereads the partition's list of rooms once for
//     each router. That list includes 3,700 personal rooms.
//   - Messages. One message per user and minute makes 17,000 per second, or 60 per partition, which is too few for
//     batching. At 1.2 ms each they require 20 cores. Each of the 8 stream leaders handles 2,100 per second, regardless of
//     the number of NATS servers.
func TestLargeCluster(t *testing.T) {
	users, err := strconv.Atoi(cmp.Or(os.Getenv("PX_SIM_PEOPLE"), "2000"))
	if err != nil || users < 1 {
		t.Fatal("PX_SIM_PEOPLE must be 1 or more")
	}
	simulateLarge(t, func(l *largeCluster) {
		t, c := l.t, l.cluster
		links := c.network.OpenConnections()
		t.Logf("at rest: %d connections between members; a second: %s", links, l.count(time.Second, func() { time.Sleep(comms.PingAfter) }))

		l.connectUsers(users)
		t.Logf("%d people in %d rooms each have %.2f connections each", users, roomsPerUser, float64(c.network.OpenConnections()-links)/float64(users))
		status, err := c.clients[len(c.clients)-1].Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		t.Logf("the cluster's status is a line of %d bytes", len(comms.AppendEvent(nil, status)))

		l.event("a shard joins", func() { l.add("s-new") })
		l.event("a shard is killed", func() { l.end(l.takeShard(), (*membershiptest.Host).Kill) })
		l.event("a shard's machine loses power", func() { l.end(l.takeShard(), (*membershiptest.Host).PowerOff) })
		l.event("the router that all people have named first is killed", func() {
			l.end(l.routers[0], (*membershiptest.Host).Kill)
			l.routers = l.routers[1:]
		})
	})
}

// boot starts a seed node, and then all other nodes at once.
func (l *largeCluster) boot(size int) {
	l.shards = []string{"s0"}
	l.start("s0")
	routers := max(2, size/25)
	for i := range routers {
		l.routers = append(l.routers, fmt.Sprint("r", i))
		l.launch(l.routers[i])
	}
	for i := 1; i < size-routers; i++ {
		l.add(fmt.Sprint("s", i))
	}
	took := testwait.Within(l.t, "one table", 5*time.Minute, l.tablesAgree)
	l.t.Logf("%d shards and %d routers start at once: one table after %s", len(l.shards), routers, took)
}

func (l *largeCluster) add(shard string) {
	l.shards = append(l.shards, shard)
	l.launch(shard)
}

// takeShard removes the owner of room-0 from the live shards and returns its name. An arbitrary shard might own no
// room.
func (l *largeCluster) takeShard() string {
	owner, _ := l.members[l.routers[0]].cluster.Table().Owner(membership.Partition("room-0"))
	l.shards = slices.DeleteFunc(l.shards, func(name string) bool { return name == owner.Name })
	return owner.Name
}

// end is like cluster.kill, but does not wait, because waiting would advance the simulated clock.
func (l *largeCluster) end(name string, how func(*membershiptest.Host)) {
	m := l.members[name]
	how(m.host)
	m.log.CutOff(true)
	m.cancel()
}

// tablesAgree reports whether all live nodes have the same table, with as many shards as are live.
func (l *largeCluster) tablesAgree() bool {
	table := l.members[l.shards[0]].cluster.Table()
	return len(table.Shards()) == min(len(l.shards), membership.Partitions) &&
		!slices.ContainsFunc(slices.Concat(l.shards, l.routers), func(name string) bool { return l.members[name].cluster.Table().Version() != table.Version() })
}

// createRooms creates the rooms from several addresses, because each address may create only 100 an hour.
func (l *largeCluster) createRooms() {
	for first := 0; first < largeRooms; first += 100 {
		s := l.connect(fmt.Sprint("maker-", first), l.routers...)
		drain(s)
		for i := first; i < first+100; i++ {
			if err := s.Create(l.t.Context(), fmt.Sprint("room-", i), "what this room is about"); err != nil {
				l.t.Fatal(err)
			}
		}
		s.Close()
	}
}

// connectUsers logs users in, all with the same router list, and joins them to uniformly random rooms.
func (l *largeCluster) connectUsers(users int) {
	rng := rand.New(rand.NewPCG(1, 2))
	for i := range users {
		s := l.connect(fmt.Sprint("person-", i), l.routers...)
		go l.follow(s)
		for _, room := range rng.Perm(largeRooms)[:roomsPerUser] {
			if err := s.Join(l.t.Context(), fmt.Sprint("room-", room), nil); err != nil {
				l.t.Fatal(err)
			}
		}
	}
	time.Sleep(time.Second)
}

// follow records when a session loses and regains its link to a room or router.
func (l *largeCluster) follow(s *client.Session) {
	lost := map[string]bool{} // by room; "" is the router
	for e := range s.Events() {
		var room string
		var up bool
		switch e := e.(type) {
		case client.RoomLink:
			room, up = e.Room, e.State == client.LinkUp
		case client.RouterLink:
			up = e.Up
		default:
			continue
		}
		l.mu.Lock()
		l.missing -= len(lost)
		if lost[room] = true; up {
			delete(lost, room)
			l.reconnects++
			l.lastAt = time.Now()
		}
		l.missing += len(lost)
		l.mu.Unlock()
	}
}

// event applies a change and logs its effects over the next 20 s.
func (l *largeCluster) event(what string, change func()) {
	start := time.Now()
	l.mu.Lock()
	l.reconnects, l.lastAt = 0, start
	l.mu.Unlock()
	var agreed time.Duration
	const watchFor = 20 * time.Second
	counts := l.count(watchFor, func() {
		change()
		agreed = testwait.Within(l.t, "one table", watchFor, l.tablesAgree)
		time.Sleep(watchFor - agreed)
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	l.t.Logf("%s: one table after %s; %d rooms or routers of people are back, the last after %s; in %s: %s",
		what, agreed, l.reconnects, l.lastAt.Sub(start).Round(time.Millisecond), watchFor, counts)
	if l.missing > 0 {
		l.t.Errorf("%d links did not reconnect", l.missing)
	}
}

// count describes the cluster's storage and network activity while f runs, per unit of time.
func (l *largeCluster) count(unit time.Duration, f func()) string {
	counters := []*atomic.Int64{&l.calls.registryReads, &l.calls.entries, &l.calls.owners, &l.calls.pages, &l.calls.lists}
	for _, c := range counters {
		c.Store(0)
	}
	start, was := time.Now(), l.network.Traffic()
	f()
	is, units := l.network.Traffic(), float64(time.Since(start))/float64(unit)
	var counts []any
	for _, c := range counters {
		counts = append(counts, float64(c.Load())/units)
	}
	counts = append(counts, float64(is.PacketBytes-was.PacketBytes)/units/1000, float64(is.StreamBytes-was.StreamBytes)/units/1000, float64(is.Connections-was.Connections)/units)
	return fmt.Sprintf("%.0f rolls with %.0f entries, %.0f owner records, %.0f pages, %.0f lists of rooms; %.0f kB of packets, %.0f kB over connections, %.0f new connections", counts...)
}
