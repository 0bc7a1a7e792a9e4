package httpapi

import (
	"context"
	"hash/maphash"
	"maps"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/resources/contain"
)

// A shard recognises a repeated message by its ID. It searches the room's records for that ID, starting after the last
// sequence that the sender has seen. A webhook's sender has seen no records, and searching a day of records for each
// new delivery would stall the router's connection to the shard. So the router reads each record once into a
// deliveryIndex, and tells the shard where to start searching. The index is derived only from the room's records, so it
// works across routers, restarts and failover.

const (
	deliveryRetention = 24 * time.Hour // minimum time for which a delivery's id is recognised
	maxDeliveries     = 100_000        // a delivery may be forgotten sooner once the user has this many newer ones in the room
	// oldRecordsToStop is how many consecutive records must be older than deliveryRetention before
	// deliveryIndex.rebuild stops reading backwards. One is not enough, because a clock may have been wrong.
	oldRecordsToStop = 2000
)

// deliveryIndexes holds a deliveryIndex for each user and room with recent webhook deliveries.
type deliveryIndexes struct {
	mu      contain.Mutex
	indexes map[[2]string]*deliveryIndex // by room and user
	sweptAt time.Time
}

// indexFor returns the index of a user's deliveries to a room.
func (d *deliveryIndexes) indexFor(room, user string) *deliveryIndex {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now()
	if now.Sub(d.sweptAt) > time.Hour {
		d.sweptAt = now
		maps.DeleteFunc(d.indexes, func(_ [2]string, x *deliveryIndex) bool { return now.Sub(x.usedAt) > deliveryRetention })
	}
	x := d.indexes[[2]string{room, user}]
	if x == nil {
		x = newDeliveryIndex(user, maxDeliveries)
		d.indexes[[2]string{room, user}] = x
	}
	x.usedAt = now
	return x
}

// historyFunc returns a page of one room's records.
type historyFunc func(context.Context, comms.History) (comms.HistoryPage, error)

// deliveryIndex maps the ids of one user's webhook deliveries in a room to their sequences.
type deliveryIndex struct {
	user   string
	limit  int // maximum number of entries in each of the maps newer and older
	seed   maphash.Seed
	usedAt time.Time // guarded by deliveryIndexes.mu

	lock         chan struct{}     // holds a value while the fields below are in use
	newer, older map[uint64]uint64 // sequence by hash of the delivery ID; newer replaces older when full, and is nil before the first read
	upTo         comms.Position    // position of the newest record that was indexed
}

func newDeliveryIndex(user string, limit int) *deliveryIndex {
	return &deliveryIndex{user: user, limit: limit, seed: maphash.MakeSeed(), lock: make(chan struct{}, 1)}
}

// duplicateSearchStart returns the sequence after which the shard must search for a duplicate of the message ID; it is
// the value for comms.SendMessage.Seen. If the ID is already stored, that is the sequence just before its record.
// Otherwise it is the newest indexed sequence.
func (x *deliveryIndex) duplicateSearchStart(ctx context.Context, history historyFunc, id string) (uint64, error) {
	select {
	case x.lock <- struct{}{}:
		defer func() { <-x.lock }()
	case <-ctx.Done():
		return 0, ctx.Err()
	}
	if err := x.update(ctx, history); err != nil {
		return 0, err
	}
	key := maphash.String(x.seed, id)
	if seq := max(x.newer[key], x.older[key]); seq > 0 {
		return seq - 1, nil
	}
	return x.upTo.Seq, nil
}

// update reads the records that were stored since the last call.
func (x *deliveryIndex) update(ctx context.Context, history historyFunc) error {
	for x.newer != nil && x.upTo.Seq > 0 {
		// Read the last indexed record again. If it differs, storage has lost its newest records or retention has
		// removed that record, and the index is rebuilt.
		page, err := history(ctx, comms.History{From: x.upTo.Seq, Limit: comms.MaxPage})
		if err != nil {
			return err
		}
		if len(page.Records) == 0 || positionOf(page.Records[0]) != x.upTo {
			break
		}
		for _, r := range page.Records[1:] {
			if x.isDelivery(r) {
				if len(x.newer) == x.limit {
					x.newer, x.older = map[uint64]uint64{}, x.newer
				}
				x.newer[maphash.String(x.seed, r.ID)] = r.Seq
			}
			x.upTo = positionOf(r)
		}
		if !page.More || len(page.Records) == 1 { // The shard itself searches any records after x.upTo.
			return nil
		}
	}
	return x.rebuild(ctx, history)
}

// rebuild reads the room from its end back to the oldest delivery that must be recognised.
func (x *deliveryIndex) rebuild(ctx context.Context, history historyFunc) error {
	found, cutoff := map[uint64]uint64{}, time.Now().Add(-deliveryRetention).UnixMilli()
	var newest comms.Position
	for before, old := uint64(comms.MaxSeq), 0; old < oldRecordsToStop && len(found) < x.limit; {
		page, err := history(ctx, comms.History{Before: before, Limit: comms.MaxPage})
		if err != nil {
			return err
		}
		for i := len(page.Records) - 1; i >= 0; i-- {
			r := page.Records[i]
			if before = r.Seq; newest.Seq == 0 {
				newest = positionOf(r)
			}
			if old++; r.Time >= cutoff {
				old = 0
			}
			if x.isDelivery(r) {
				found[maphash.String(x.seed, r.ID)] = r.Seq
			}
		}
		if !page.More || len(page.Records) == 0 {
			break
		}
	}
	x.newer, x.older, x.upTo = map[uint64]uint64{}, found, newest
	return nil
}

func (x *deliveryIndex) isDelivery(r comms.Record) bool {
	return r.User == x.user && strings.HasPrefix(r.ID, attention.DeliveryPrefix)
}

func positionOf(r comms.Record) comms.Position { return comms.Position{Seq: r.Seq, Epoch: r.Epoch} }
