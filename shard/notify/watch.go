package notify

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

// watchedRoom is a room that some of the Checker's recipients are in. The Checker's mu guards it.
type watchedRoom struct {
	name     string
	watchers map[*recipient]bool
	version  uint64 // counts the announced changes
	end      *end   // nil if it has not been read since the last change

	// After a failure, other checks skip the room for a while. Each might otherwise wait for the same timeout.
	err      error
	failedAt time.Time
}

// end describes a room's newest record. It is zero if there is none.
type end struct {
	seq  uint64
	time int64
}

// position tells how far the checks of a recipient have examined a room.
type position struct {
	version uint64 // the watchedRoom.version that needs no further check; 0 at first
	seq     uint64
	kind    membershipKind // under which the records were examined
}

// RoomChanged schedules the checks for a room that has a new record.
func (c *Checker) RoomChanged(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	w, now := c.rooms[name], time.Now()
	if w == nil {
		return
	}
	w.version++
	w.end = nil
	for r := range w.watchers {
		c.scheduleForNews(r, now)
	}
}

// setRooms replaces the rooms that a recipient watches. The caller holds mu.
func (c *Checker) setRooms(r *recipient, names map[string]membershipKind) {
	if r.isRemoved {
		return
	}
	for w := range r.rooms {
		if _, stays := names[w.name]; stays {
			continue
		}
		delete(r.rooms, w)
		delete(w.watchers, r)
		if len(w.watchers) == 0 {
			delete(c.rooms, w.name)
		}
	}
	for name, kind := range names {
		if c.rooms[name] == nil {
			c.rooms[name] = &watchedRoom{name: name, watchers: map[*recipient]bool{}, version: 1}
		}
		if w := c.rooms[name]; r.rooms[w].kind != kind {
			w.watchers[r], r.rooms[w] = true, position{kind: kind}
		}
	}
}

// changedRooms updates the rooms that a recipient watches, and returns those that must be examined.
func (c *Checker) changedRooms(r *recipient, names map[string]membershipKind) (changed []*examination) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.setRooms(r, names)
	for w, at := range r.rooms {
		if at.version != w.version {
			changed = append(changed, &examination{room: w, position: position{w.version, at.seq, at.kind}})
		}
	}
	return changed
}

// endOf returns the end of a room. All recipients share one read for each change.
func (c *Checker) endOf(ctx context.Context, w *watchedRoom) (end, error) {
	c.mu.Lock()
	known, version := w.end, w.version
	c.mu.Unlock()
	if known != nil {
		return *known, nil
	}
	found, err := c.readEnd(ctx, w.name)
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil && w.version == version {
		w.end = &found
	}
	return found, err
}

func (c *Checker) readEnd(ctx context.Context, name string) (end, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	newest, err := c.opts.Log.ReadBack(ctx, membership.Partition(name), name, comms.MaxSeq, 1, 1)
	if len(newest) > 0 {
		return end{newest[0].Seq, newest[0].Time}, nil
	}
	if errors.Is(err, roomlog.ErrNoRoom) {
		return end{}, nil
	}
	return end{}, err
}

// unlessFailing calls examine, unless that has just failed for the room.
func (c *Checker) unlessFailing(w *watchedRoom, examine func() error) error {
	c.mu.Lock()
	err, failedAt := w.err, w.failedAt
	c.mu.Unlock()
	if time.Since(failedAt) < minRetryDelay/2 {
		return err
	}
	if err = examine(); err != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		w.err, w.failedAt = err, time.Now()
	}
	return err
}

// pollLoop finds the changes whose announcements were lost, until ctx ends.
func (c *Checker) pollLoop(ctx context.Context, shardsChanged <-chan struct{}) {
	next := pollInterval
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(next):
			next = pollInterval
		case <-shardsChanged:
			next = secondPoll
			if ctxtime.Sleep(ctx, min(settleDelay, c.opts.Delay())) != nil {
				return
			}
		}
		c.poll(ctx)
	}
}

// poll compares the end of each watched room with storage. Its cost does not depend on the number of a room's members.
func (c *Checker) poll(ctx context.Context) {
	c.mu.Lock()
	rooms := slices.Collect(maps.Values(c.rooms))
	c.mu.Unlock()
	for _, w := range rooms {
		c.mu.Lock()
		known := w.end
		c.mu.Unlock()
		if known == nil || ctx.Err() != nil { // A check is about to read it.
			continue
		}
		if found, err := c.readEnd(ctx, w.name); err != nil || found != *known {
			c.RoomChanged(w.name)
		}
	}
}
