package shard

import (
	"encoding/json"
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
// The two owners' clocks may differ, so all times are interpreted relative to the time of writing, which is Deadline
// minus moveGrace.
type handover struct {
	Deadline     int64                       `json:"deadline"`           // Unix milliseconds until which the users in Rooms count as present
	Rooms        map[string][]string         `json:"rooms"`              // connected users, by room
	Away         map[string]map[string]int64 `json:"away,omitempty"`     // deadlines of disconnected users who still count as present, by room
	UnknownUntil int64                       `json:"silent,omitempty"`   // until this time, users missing from Rooms and Away may also be present
	Unerased     int64                       `json:"unerased,omitempty"` // when the oldest unerased text was deleted; 0 if there is none, or the writer is an older version
	// Tails holds each room's newest records. Its JSON key is not "ends", because shards of the first release read that
	// key and expect records with text.
	Tails map[string][]room.HandoverRecord `json:"tails,omitempty"`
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
	away := func(name string, users map[string]time.Time) {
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
		away(name, users)
	}
	space := maxTails
	for name, r := range p.rooms {
		away(name, r.DisconnectedUsers())
		seated := r.ConnectedUsers()
		if len(seated) == 0 {
			continue
		}
		h.Rooms[name] = seated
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
	grace := moveGrace.Milliseconds()
	written := h.Deadline - grace // when the handover was written, by the previous owner's clock
	if h.Unerased > 0 {
		p.inheritErasure(now.Add(time.Duration(h.Unerased-written)*time.Millisecond), now)
	}

	// Each user gets the time that remained when the handover was written, so the owners' clocks need not agree. But if
	// the handover is too old for clock skew to explain, its deadlines count by this shard's clock, and have passed.
	origin := written
	if isOld := now.UnixMilli()-written > grace+comms.ClockSkew.Milliseconds(); isOld {
		origin = now.UnixMilli()
	}
	until := func(deadline int64) time.Time {
		return now.Add(time.Duration(min(deadline-origin, grace)) * time.Millisecond)
	}
	for name, users := range h.Rooms {
		for _, u := range users {
			p.disconnected.add(name, u, until(h.Deadline))
		}
	}
	for name, users := range h.Away {
		for u, deadline := range users {
			p.disconnected.add(name, u, until(deadline))
		}
	}
	if h.UnknownUntil > origin {
		p.disconnected.unknownUntil = until(h.UnknownUntil)
	}
	p.prefetched.tails = h.Tails
}
