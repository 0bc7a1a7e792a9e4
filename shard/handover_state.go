package shard

import (
	"encoding/json"
	"maps"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/room"
)

const (
	maxHandover = 256 << 10 // size limit in bytes of the handover in an owner record
	maxTails    = 64 << 10  // limit in bytes on the records in handover.Tails, before encoding
)

// handover is the state that a partition's owner passes to the next owner, inside the partition's owner record in
// storage. It holds the users who are present, the age of deleted text that is not erased yet, and the newest records
// of the rooms that have connected users. The next owner need not read those records if the log still ends with them.
// Their text is omitted, because a message may be deleted later and must not survive in the owner record.
//
// The two owners' clocks may differ, so the next owner converts the times; see localTime.
type handover struct {
	// Deadline is the time until which the users in Rooms count as present. All times are in Unix milliseconds.
	Deadline int64 `json:"deadline"`
	// Rooms holds the connected users, by room.
	Rooms map[string][]string `json:"rooms"`
	// Away holds the deadlines of the disconnected users who still count as present, by room and user.
	Away map[string]map[string]int64 `json:"away,omitempty"`
	// UnknownUntil is the time until which users that are missing from Rooms and Away may also be present.
	UnknownUntil int64 `json:"silent,omitempty"`
	// Unerased is when the oldest unerased text was deleted. It is 0 if there is none.
	Unerased int64 `json:"unerased,omitempty"`
	// Tails holds each room's newest records.
	Tails map[string][]room.HandoverRecord `json:"tails,omitempty"`
	// Presences holds partition.presences. Its times are compared with those of messages, and are not converted.
	Presences map[string]userPresence `json:"presences,omitempty"`
}

// writtenAt returns when the handover was written, in Unix milliseconds by the writer's clock.
func (h *handover) writtenAt() int64 { return h.Deadline - moveGrace.Milliseconds() }

// localTime converts one of the handover's times to this shard's clock, as if the handover had been written just now.
func (h *handover) localTime(t int64, now time.Time) time.Time {
	return now.Add(min(time.Duration(t-h.writtenAt())*time.Millisecond, moveGrace))
}

// hasExpired reports whether the handover's users no longer count as present, even if the owners' clocks differ. A
// handover can be that old, because the next owner acquires the partition only on first use.
func (h *handover) hasExpired(now time.Time) bool {
	return now.After(time.UnixMilli(h.Deadline).Add(comms.ClockSkew))
}

// writeHandover encodes the handover of a paused partition, omitting what does not fit. The caller holds mu.
func (p *partition) writeHandover(now time.Time) []byte {
	h := handover{
		Deadline: now.Add(moveGrace).UnixMilli(),
		Rooms:    map[string][]string{}, Away: map[string]map[string]int64{}, Tails: map[string][]room.HandoverRecord{},
	}
	// at converts t to Unix milliseconds by way of the monotonic clock, so the result is correct even if the wall clock
	// has jumped since t was taken.
	at := func(t time.Time) int64 { return now.Add(t.Sub(now)).UnixMilli() }
	if !p.disconnected.unknownUntil.IsZero() {
		h.UnknownUntil = at(p.disconnected.unknownUntil)
	}
	if !p.erase.since.IsZero() {
		h.Unerased = at(p.erase.since)
	}
	h.Presences = maps.Clone(p.presences)
	maps.DeleteFunc(h.Presences, func(_ string, presence userPresence) bool {
		return presence.Failure == "" && now.Sub(time.UnixMilli(presence.ActiveAt)) > presenceMemory
	})
	addAway := func(name string, users map[string]time.Time) {
		for u, until := range users {
			if !until.After(now) {
				continue
			}
			if h.Away[name] == nil {
				h.Away[name] = map[string]int64{}
			}
			h.Away[name][u] = at(until)
		}
	}
	for name, users := range p.disconnected.until {
		addAway(name, users)
	}
	space := maxTails
	for name, r := range p.rooms {
		addAway(name, r.DisconnectedUsers())
		connected := r.ConnectedUsers()
		if len(connected) == 0 {
			continue
		}
		h.Rooms[name] = connected
		if tail, size := r.Tail(); 0 < size && size <= space {
			h.Tails[name] = tail
			space -= size
		}
	}
	b, _ := json.Marshal(h)
	if len(b) > maxHandover {
		// Omit the rooms' newest records first: the log has them too, but only this shard knows who is present.
		h.Tails = nil
		b, _ = json.Marshal(h)
	}
	if len(b) > maxHandover { // Omit the users too. The next owner learns who is present as they rejoin.
		b, _ = json.Marshal(handover{Deadline: h.Deadline, UnknownUntil: h.Deadline, Unerased: h.Unerased})
	}
	return b
}

// readHandover applies the previous owner's handover, and ignores one that cannot be decoded. No other goroutine may
// use the partition yet.
func (p *partition) readHandover(b []byte, now time.Time) {
	var h handover
	if len(b) == 0 || json.Unmarshal(b, &h) != nil {
		return
	}
	if h.Unerased > 0 {
		age := time.Duration(h.writtenAt()-h.Unerased) * time.Millisecond
		p.inheritErasure(now.Add(-age), now)
	}
	p.prefetched.tails = h.Tails
	maps.Copy(p.presences, h.Presences)
	if h.hasExpired(now) {
		return
	}
	for name, users := range h.Rooms {
		for _, u := range users {
			p.disconnected.add(name, u, h.localTime(h.Deadline, now))
		}
	}
	for name, users := range h.Away {
		for u, deadline := range users {
			p.disconnected.add(name, u, h.localTime(deadline, now))
		}
	}
	if h.UnknownUntil > h.writtenAt() {
		p.disconnected.unknownUntil = h.localTime(h.UnknownUntil, now)
	}
}
