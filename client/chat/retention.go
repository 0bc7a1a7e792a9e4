package chat

import (
	"context"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// expiryCheckInterval is how often the client asks which messages have expired. Shards remove them once an hour, and do
// not tell the clients that have received them.
const expiryCheckInterval = 15 * time.Minute

// dropExpired removes the messages that the shards have removed. It asks them, because this device's clock may be wrong.
func (h *historyLoader) dropExpired() {
	now := h.opts.Now()
	if now.Sub(h.expiryCheckedAt) < expiryCheckInterval {
		return
	}
	h.expiryCheckedAt = now
	for _, r := range h.st.Rooms {
		if r.Keeps == 0 || !r.Joined || !h.CanQuery(r.Name) {
			continue
		}
		hasOld := slices.ContainsFunc(r.Lines, func(l *state.Line) bool { return h.st.Age(l.Record) > r.Keeps })
		mayBeCached := !r.HasLoaded && !h.opts.Remote
		if !hasOld && !mayBeCached && r.Badge() == "" && len(r.Unseen()) == 0 {
			continue
		}
		s := h.session
		h.effects.RequestWithTimeout(BackgroundTimeout, func(ctx context.Context) func() {
			page, err := s.History(ctx, comms.History{Room: r.Name, From: 1, Limit: 1})
			return func() {
				if err == nil && page.First > 0 && h.session == s && h.st.Room(r.Name) != nil {
					*h.st = h.st.Apply(client.Cut{Room: r.Name, At: page.First - 1, Removed: true})
				}
			}
		})
	}
}

// trimCache removes a room's expired records from the cache, even if they were never loaded.
func (d *persistence) trimCache(r *state.Room) {
	done, isCached := d.cached[r.Name]
	if !isCached || r.First <= done.first {
		return
	}
	done.first = r.First
	d.cached[r.Name] = done
	records, head, err := d.profile.LoadRoom(r.Name)
	if err == nil && len(records) > 0 && records[0].Seq < r.First {
		err = d.profile.SaveRoom(r.Name, withoutExpired(records, r.First), head)
	}
	if err != nil {
		d.opts.Logger.Warn("cannot remove expired messages from the local cache", "room", r.Name, "err", err)
	}
}

// withoutExpired removes the records before first. An edit of such a message expires later, so it becomes a deletion.
func withoutExpired(records []comms.Record, first uint64) []comms.Record {
	records = slices.DeleteFunc(records, func(rec comms.Record) bool { return rec.Seq < first })
	for i, rec := range records {
		fact, _ := rec.Fields.Fact()
		if seqs, ok := fact.Messages(); ok && fact.Value != "" && seqs[0] < first {
			records[i].Fields = comms.DeletionOf(seqs[0]).Fields()
		}
	}
	return records
}
