package shard

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/ownership"
	"positivity-exchange/shard/room"
	"positivity-exchange/shard/roomlog"
)

const (
	reportSize      = 200         // most rooms in one RoomReport event
	reportRetry     = time.Second // delay before retrying partitions that could not be read
	maxListFailures = 3           // failures after which a partition is reported as unlistable
)

// roomReporter sends a router the rooms of the partitions that the partition table assigns to this shard. Its
// goroutine runs until the router's session ends.
type roomReporter struct {
	session *session      // the router's session
	wake    chan struct{} // tells run to check the fields below

	mu      sync.Mutex   // guards the remaining fields
	command request      // the session's latest watch_rooms command, whose tag the reports carry
	changed map[int]bool // partitions whose rooms have changed since run last checked
	owned   map[int]bool // partitions assigned to this shard when run last checked
}

// watchRooms starts a roomReporter for the session. If one exists, it reports all partitions again.
func (req request) watchRooms(comms.WatchRooms) {
	s, sess := req.session.server, req.session
	s.open.mu.Lock()
	defer s.open.mu.Unlock()
	if w := s.open.reporters[sess]; w != nil {
		w.updateAndWake(func() { w.command, w.owned = req, map[int]bool{} })
		return
	}
	w := &roomReporter{session: sess, wake: make(chan struct{}, 1), command: req, changed: map[int]bool{}, owned: map[int]bool{}}
	s.open.reporters[sess] = w
	s.wg.Go(func() {
		w.run(s)
		s.open.mu.Lock()
		delete(s.open.reporters, sess)
		s.open.mu.Unlock()
	})
}

// updateAndWake calls the given function, which updates the reporter's fields, with mu held. It then wakes the
// reporter's goroutine.
func (w *roomReporter) updateAndWake(fields func()) {
	w.mu.Lock()
	fields()
	w.mu.Unlock()
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// dueReport is the state of a partition whose room list still has to be sent to the router.
type dueReport struct {
	failures int  // failed attempts to list its rooms
	reported bool // the router has been told of the failure
	changed  bool // this shard has changed its rooms, so it reports them even if the partition is assigned elsewhere
}

// run sends room lists to the router, whenever they change, until the session ends.
func (w *roomReporter) run(s *Server) {
	tableChanged, stop := s.opts.Gossip.Watch()
	defer stop()
	due := map[int]dueReport{} // by partition
	for {
		err := s.sendDueRoomLists(w.collectDue(s.opts.Gossip, due), due)
		if w.session.ctx.Err() != nil {
			return
		}
		s.outages.listing.Observe(err, "partitions", len(due))
		var retry <-chan time.Time
		if err != nil {
			retry = time.After(reportRetry)
		}
		select {
		case <-w.session.ctx.Done():
			return
		case <-tableChanged:
		case <-w.wake:
		case <-retry:
		}
	}
}

// collectDue adds to due the partitions that are newly assigned to this shard, and those whose rooms have changed. It
// removes the others that are assigned elsewhere, and returns the request that the reports respond to.
func (w *roomReporter) collectDue(gossip ownership.Gossip, due map[int]dueReport) request {
	table, boot := gossip.Table(), gossip.Self().Boot
	w.mu.Lock()
	defer w.mu.Unlock()
	for p := range membership.Partitions {
		owned, changed := isAssigned(table, p, boot), w.changed[p] || due[p].changed
		switch isNew := owned && !w.owned[p]; {
		case isNew, w.changed[p]:
			due[p] = dueReport{changed: changed}
		case !owned && !changed:
			delete(due, p)
		}
		w.owned[p] = owned
	}
	clear(w.changed)
	return w.command
}

func isAssigned(table *membership.Table, partition int, boot string) bool {
	owner, ok := table.Owner(partition)
	return ok && owner.Boot == boot
}

// sendDueRoomLists sends the room list of each partition in due, and removes the partition from due. Partitions that
// cannot be read stay in due, and the last such error is returned.
//
// A router waits until it has a report for every partition. So that it does not wait forever, it is told once that a
// partition has failed if the partition is damaged, or if reading it keeps failing although this shard's heartbeats
// reach storage.
func (s *Server) sendDueRoomLists(req request, due map[int]dueReport) (last error) {
	for p, d := range due {
		if !d.changed { // A user may be waiting for a change, but not for the bulk of the list.
			s.background.yield(req.session.ctx)
		}
		// On slow storage, the table can change before the list is complete.
		if !d.changed && !isAssigned(s.opts.Gossip.Table(), p, s.opts.Boot) {
			continue
		}
		err := s.sendRoomList(req, p)
		if err == nil {
			delete(due, p)
			continue
		}
		last = err
		d.failures++
		if !d.reported && (errors.Is(err, roomlog.ErrDamaged) || d.failures >= maxListFailures && !s.manager.Self().Cut) {
			d.reported = true
			req.send(comms.RoomReport{Partition: p, First: true, Failed: comms.HidePrivateRooms(err.Error())})
		}
		due[p] = d
	}
	return last
}

// sendRoomList sends the rooms of one partition, which another shard may own. It sends all rooms or none, because the
// receiver forgets the rooms that are missing.
func (s *Server) sendRoomList(req request, partition int) error {
	list, err := s.listRooms(req.session, partition)
	if err != nil {
		return fmt.Errorf("list the rooms of partition %d: %w", partition, err)
	}
	for first := true; first || len(list) > 0; first = false {
		n := min(reportSize, len(list))
		if err := req.session.out.Wait(req.session.ctx); err != nil {
			return err
		}
		req.send(comms.RoomReport{Partition: partition, Rooms: list[:n], First: first, More: n < len(list)})
		list = list[n:]
	}
	return nil
}

// listRooms returns a partition's rooms sorted by name, except private and closed ones. It includes rooms from the
// configured rooms file that are not stored yet.
func (s *Server) listRooms(sess *session, partition int) (list []comms.Room, err error) {
	const pageSize = 1000
	have := map[string]bool{}
	for after := ""; ; {
		page, err := s.opts.Log.Rooms(sess.ctx, partition, after, pageSize)
		if err != nil {
			return nil, err
		}
		for _, r := range page {
			have[r.Name] = true
			if known := room.StoredFacts(r.Name, r); !known.Closed() && !comms.IsPrivate(r.Name) {
				list = append(list, known.Entry())
			}
		}
		if len(page) < pageSize {
			break
		}
		after = page[len(page)-1].Name
	}
	for _, r := range s.fileRoomsOf(partition) {
		if !have[r.Name] {
			list = append(list, r)
		}
	}
	slices.SortFunc(list, func(a, b comms.Room) int { return strings.Compare(a.Name, b.Name) })
	return list, nil
}
