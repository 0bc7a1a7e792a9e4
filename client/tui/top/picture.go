package top

import (
	"maps"
	"slices"
	"time"

	"positivity-exchange/comms"
)

const (
	// maxEvents is how many events are kept.
	maxEvents = 100
	// goneShown is for how long a shard is shown that has left. One that is missing is shown until it is back.
	goneShown = time.Hour
)

// What has become of a shard that is no member any more.
const (
	stateDrained = "drained" // it has handed its rooms over
	stateMissing = "missing" // it was killed, or is frozen
	stateGone    = "gone"    // it is not known which of these
)

// picture is what is known of a cluster: the newest report, and how the reports have changed. Its zero value knows nothing.
type picture struct {
	report comms.StatusReport // has an Activity
	focus  comms.Focus        // that the report is for
	at     time.Time          // when it came

	shards  map[string]*shard // all that were seen, by name
	seen    int               // number of names ever in shards
	holders []holder          // by partition
	events  []event           // the newest first
}

// shard is what is remembered of one.
type shard struct {
	mark   rune      // stands for it on the ring
	colour int       // counts up from shard to shard
	start  string    // as in comms.ShardActivity; "": not known
	leaves bool      // it was seen draining
	gone   string    // one of the states above; "": it is a member
	goneAt time.Time // since when
}

// holder is the shard that was last seen to hold a partition.
type holder struct {
	name    string // "": none was
	now     bool   // the newest report says so
	rooms   int    // open ones
	from    string // the holder before it
	movedAt time.Time
}

// event is something that has happened between two reports.
type event struct {
	at   time.Time
	what span
}

// take makes a report the newest.
func (p *picture) take(report comms.StatusReport, focus comms.Focus, at time.Time) {
	isFirst := p.shards == nil
	if isFirst {
		p.shards = map[string]*shard{}
	}
	p.report, p.focus, p.at = report, focus, at
	p.report.Members = slices.SortedStableFunc(slices.Values(report.Members), func(a, b comms.MemberStatus) int { return compareNames(a.Name, b.Name) })
	p.noteShards()
	p.noteMoves()
	if isFirst {
		p.events = nil // nothing of it has happened just now
	}
}

// note adds an event.
func (p *picture) note(what span) {
	p.events = slices.Insert(p.events[:min(len(p.events), maxEvents-1)], 0, event{p.at, what})
}

// noteShards notes which shards have come and gone.
func (p *picture) noteShards() {
	members := map[string]bool{}
	for _, m := range p.report.Members {
		if !isShard(m) {
			continue
		}
		members[m.Name] = true
		s, isNew := p.shardNamed(m.Name)
		if isNew || s.gone != "" {
			p.note(plain(m.Name + " has joined"))
		}
		s.gone, s.leaves = "", m.State == "draining" || m.State == "leaving"
		if a := p.activityOf(m); a != nil {
			s.start = a.Start
		}
	}
	for _, name := range p.report.Activity.Missing {
		p.shardNamed(name)
	}
	for _, name := range slices.SortedFunc(maps.Keys(p.shards), compareNames) {
		if !members[name] {
			p.noteGone(name)
		}
	}
}

// noteGone notes what has become of a shard that is no member. The router knows only after some seconds that one is missing.
func (p *picture) noteGone(name string) {
	s := p.shards[name]
	switch missing := slices.Contains(p.report.Activity.Missing, name); {
	case missing && s.gone != stateMissing:
		s.gone, s.goneAt = stateMissing, p.at
		p.note(bad(name + " was killed, or is frozen"))
	case missing:
	case s.gone == "" && s.leaves:
		s.gone, s.goneAt = stateDrained, p.at
		p.note(plain(name + " was drained"))
	case s.gone == "":
		s.gone, s.goneAt = stateGone, p.at
		p.note(bad(name + " is gone"))
	case p.at.Sub(s.goneAt) > goneShown:
		delete(p.shards, name)
	}
}

// shardNamed returns a shard, and whether it is seen for the first time. Its mark is the end of its name, if that is free.
func (p *picture) shardNamed(name string) (s *shard, isNew bool) {
	if s = p.shards[name]; s != nil {
		return s, false
	}
	taken := map[rune]bool{}
	for _, other := range p.shards {
		taken[other.mark] = true
	}
	marks := []rune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789")
	if letters := []rune(name); len(letters) > 0 && slices.Contains(marks, letters[len(letters)-1]) {
		marks = slices.Insert(marks, 0, letters[len(letters)-1])
	}
	s = &shard{mark: append(slices.DeleteFunc(marks, func(mark rune) bool { return taken[mark] }), '*')[0], colour: p.seen}
	p.shards[name], p.seen = s, p.seen+1
	return s, true
}

// noteMoves notes who holds each partition, and which rooms have moved.
func (p *picture) noteMoves() {
	claims := make([]holder, len(p.report.Activity.Table))
	if len(p.holders) != len(claims) {
		p.holders = slices.Clone(claims)
	}
	for _, m := range p.report.Members {
		if a := p.activityOf(m); a != nil {
			for _, held := range a.Held {
				// Shards do not answer at the same moment, so that two may name a partition. The one that should have it is the later.
				if i := held.Partition; i < len(claims) && (!claims[i].now || m.Name == p.report.Activity.Table[i]) {
					claims[i] = holder{name: m.Name, now: true, rooms: held.Rooms}
				}
			}
		}
	}
	var from, to []string
	rooms := 0
	for i, claim := range claims {
		h := &p.holders[i]
		if h.now = claim.now; !h.now {
			continue
		}
		if h.name != "" && h.name != claim.name {
			h.from, h.movedAt = h.name, p.at
			from, to = append(from, h.name), append(to, claim.name)
			rooms += max(h.rooms, claim.rooms) // their people may not have come back yet
		}
		h.name, h.rooms = claim.name, claim.rooms
	}
	if len(from) > 0 {
		p.note(plain(p.moveWords(from, to, rooms)))
	}
}

// moveWords says what has moved since the report before. from and to have a shard for each partition.
func (p *picture) moveWords(from, to []string, rooms int) string {
	shards := func(names []string) string {
		return some(slices.Compact(slices.SortedFunc(slices.Values(names), compareNames)), 4)
	}
	what := count(rooms, "room")
	if rooms == 0 {
		what = count(len(from), "partition")
	}
	words, before := what+" moved from "+shards(from)+" to "+shards(to), ": "
	for _, r := range p.report.Activity.Rooms {
		if r.Room != "" && p.holderOf(r.Partition).movedAt.Equal(p.at) {
			words, before = words+before+roomName(r.Room), " "
		}
	}
	return words
}

// holderOf returns the holder of a partition that a server has named.
func (p *picture) holderOf(partition int) holder {
	if partition >= len(p.holders) {
		return holder{}
	}
	return p.holders[partition]
}

// activityOf returns what goes on at a member; nil: it has not said that.
func (p *picture) activityOf(m comms.MemberStatus) *comms.ShardActivity {
	shards := p.report.Activity.Shards
	for i := range shards {
		if shards[i].Boot == m.Boot {
			return &shards[i]
		}
	}
	return nil
}

// member returns the shard of a name that is a member. Of two, it is the one that has started later.
func (p *picture) member(name string) (found comms.MemberStatus, ok bool) {
	for _, m := range p.report.Members {
		if isShard(m) && m.Name == name && m.Boot >= found.Boot {
			found, ok = m, true
		}
	}
	return found, ok
}

func isShard(m comms.MemberStatus) bool { return m.Role == "shard" }
