package shard

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/ownership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// failingListLog cannot list one partition's rooms while down or damaged is set.
type failingListLog struct {
	roomlog.Log
	partition int
	down      atomic.Bool
	damaged   atomic.Bool
}

func (l *failingListLog) Rooms(ctx context.Context, partition int, after string, limit int) ([]roomlog.RoomInfo, error) {
	if partition == l.partition && l.down.Load() {
		return nil, errors.New("no leader")
	}
	if partition == l.partition && l.damaged.Load() {
		return nil, fmt.Errorf("%w: not a database", roomlog.ErrDamaged)
	}
	return l.Log.Rooms(ctx, partition, after, limit)
}

// TestRoomReportIsNeverPartial matters because a router treats rooms that are missing from a report as deleted.
func TestRoomReportIsNeverPartial(t *testing.T) {
	t.Parallel()
	const made = "made-since"
	partition := membership.Partition(made)
	log := &failingListLog{Log: memlog.NewStore().Open(), partition: partition}
	addr := serveOn(t, log)
	ada := login(t, addr, "ada")
	if created, ok := ada.ask(comms.CreateRoom{Room: made}).(comms.RoomCreated); !ok || created.Room != made {
		t.Fatalf("got %+v", created)
	}
	log.down.Store(true)
	router := dial(t, addr)
	ticket, _ := keys.Issue(comms.AsMember, "r1", time.Now())
	router.send(comms.Hello{Version: comms.Version, User: "r1", As: comms.AsMember, Ticket: ticket}, comms.WatchRooms{})
	reported := map[int]bool{}
	for len(reported) < membership.Partitions {
		if r, ok := router.next().(comms.RoomReport); ok {
			if reported[r.Partition] = true; r.Partition == partition && r.Failed == "" {
				t.Fatalf("reported without its log: %+v", r)
			}
		}
	}
	log.down.Store(false)
	for {
		r, ok := router.next().(comms.RoomReport)
		if !ok || r.Partition != partition {
			continue
		}
		if len(r.Rooms) != 1 || r.Rooms[0].Name != made {
			t.Errorf("got %+v", r)
		}
		return
	}
}

// TestDamagedPartitionIsReportedAsSuch expects one failure report, and the rooms after the repair. Reports of other
// partitions are not delayed.
func TestDamagedPartitionIsReportedAsSuch(t *testing.T) {
	t.Parallel()
	partition := membership.Partition("go")
	log := &failingListLog{Log: memlog.NewStore().Open(), partition: partition}
	log.damaged.Store(true)
	router := dial(t, serveOn(t, log))
	ticket, _ := keys.Issue(comms.AsMember, "r1", time.Now())
	router.send(comms.Hello{Version: comms.Version, User: "r1", As: comms.AsMember, Ticket: ticket}, comms.WatchRooms{})
	reported := map[int]bool{}
	for len(reported) < membership.Partitions {
		r, ok := router.next().(comms.RoomReport)
		if !ok {
			continue
		}
		if reported[r.Partition] = true; (r.Partition == partition) != strings.Contains(r.Failed, "not a database") {
			t.Errorf("got %+v", r)
		}
	}
	log.damaged.Store(false)
	for {
		r, ok := router.next().(comms.RoomReport)
		if !ok {
			continue
		}
		if r.Partition != partition || r.Failed != "" || len(r.Rooms) != 1 {
			t.Errorf("got %+v", r)
		}
		return
	}
}

// TestRepeatedWatchReportsAllAgain also checks that the session keeps a single reporter. A second one would report
// every later change twice.
func TestRepeatedWatchReportsAllAgain(t *testing.T) {
	server := serverOn(t, memlog.NewStore().Open())
	router := dial(t, server.opts.Listener.Addr().String())
	ticket, _ := keys.Issue(comms.AsMember, "r1", time.Now())
	router.send(comms.Hello{Version: comms.Version, User: "r1", As: comms.AsMember, Ticket: ticket})
	for range 2 {
		router.send(comms.WatchRooms{})
		reported := map[int]bool{}
		for len(reported) < membership.Partitions {
			if r, ok := router.next().(comms.RoomReport); ok {
				reported[r.Partition] = true
			}
		}
	}
	server.open.mu.Lock()
	defer server.open.mu.Unlock()
	if n := len(server.open.reporters); n != 1 {
		t.Errorf("%d watchers of one session", n)
	}
}

// shrinkingShare is the gossip and the log of a shard that loses most partitions while it lists the first.
type shrinkingShare struct {
	roomlog.Log
	ownership.Gossip
	later    *membership.Table
	listings atomic.Int64
}

func (s *shrinkingShare) Table() *membership.Table {
	if s.listings.Load() > 0 {
		return s.later
	}
	return s.Gossip.Table()
}

func (s *shrinkingShare) Rooms(ctx context.Context, partition int, after string, limit int) ([]roomlog.RoomInfo, error) {
	s.listings.Add(1)
	return s.Log.Rooms(ctx, partition, after, limit)
}

func TestPartitionsThatMovedAwayAreNotListed(t *testing.T) {
	t.Parallel()
	opts := optionsOn(t, memlog.NewStore().Open())
	shards := []membership.Member{opts.Gossip.Self(), {Name: "s2"}, {Name: "s3"}, {Name: "s4"}}
	share := &shrinkingShare{Log: opts.Log, Gossip: opts.Gossip, later: membership.NewTable(shards)}
	opts.Log, opts.Gossip = share, share
	router := dial(t, run(t, opts).opts.Listener.Addr().String())
	ticket, _ := keys.Issue(comms.AsMember, "r1", time.Now())
	router.send(comms.Hello{Version: comms.Version, User: "r1", As: comms.AsMember, Ticket: ticket}, comms.WatchRooms{})
	others := 0
	for own := 0; own < share.later.Share("s1"); {
		switch r, ok := router.next().(comms.RoomReport); {
		case !ok:
		case isAssigned(share.later, r.Partition, opts.Boot):
			own++
		default:
			others++
		}
	}
	if others > 1 {
		t.Errorf("got reports of %d partitions of other shards, want at most the first", others)
	}
}
