package top

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/natural"
)

const (
	// maxEvents is how many events are kept.
	maxEvents = 100
	// goneRetention is how long a shard stays listed after it has left. A missing shard stays until it returns.
	goneRetention = time.Hour
	// loadDecay is the weight that earlier load keeps with each report.
	loadDecay = 0.7
)

// States of a shard that is no longer in the cluster.
const (
	stateDrained = "drained" // the shard handed over its rooms and exited
	stateMissing = "missing" // the shard was killed or is frozen
	stateGone    = "gone"    // the shard left for an unknown reason
)

// model is the known state of a cluster: the newest report, and the history derived from earlier ones. The zero value
// is an empty model.
type model struct {
	report comms.StatusReport // the newest report; its Activity is never nil
	focus  comms.Focus        // the room, user or shard that the report was requested for
	at     time.Time          // when the report arrived

	shards map[string]*shard // current and recently departed shards, by name
	seen   int               // number of entries ever added to shards
	owners []partitionOwner  // indexed by partition
	events []event           // newest first
	rooms  map[string]int    // the combined results of Options.Rooms

	printed     bool // the page goes to standard output
	hasMeasured bool // see Options.Window
}

// shard is what the model remembers about a shard between reports.
type shard struct {
	mark    rune      // the character that represents the shard in the partition map
	colour  int       // palette index, assigned in order of appearance
	start   string    // restart command from comms.ShardActivity; empty if unknown
	leaving bool      // the shard was seen draining or leaving
	gone    string    // stateDrained, stateMissing or stateGone; empty while the shard is in the cluster
	goneAt  time.Time // when the shard was found to have left

	load       *uint64 // comms.ShardActivity.Load in the newest report; nil if that has none
	recentLoad float64 // the increases of load, weighted by loadDecay
}

// partitionOwner is the shard that was last seen to own a partition, and the one that should own it.
type partitionOwner struct {
	assigned   string             // the partition's shard in the table; empty if there is no shard
	assignedAt time.Time          // when assigned last changed
	pin        comms.PartitionPin // the pin or exception that caused the assignment; zero for the hash ring

	name    string // the shard's name; empty if no owner has been seen
	current bool   // confirmed by the newest report
	rooms   int    // number of loaded rooms
	from    string // the previous owner
	movedAt time.Time
}

// event is a change between two reports.
type event struct {
	at   time.Time
	what span
}

// update applies a new report.
func (p *model) update(report comms.StatusReport, focus comms.Focus, at time.Time) {
	isFirst := p.shards == nil
	if isFirst {
		p.shards = map[string]*shard{}
	}
	p.report, p.focus, p.at = report, focus, at
	byName := func(a, b comms.MemberStatus) int { return natural.Compare(a.Name, b.Name) }
	p.report.Members = slices.SortedStableFunc(slices.Values(report.Members), byName)
	if len(p.owners) != len(report.Activity.Table) {
		p.owners = make([]partitionOwner, len(report.Activity.Table))
		for i, name := range report.Activity.Table {
			p.owners[i].assigned = name
		}
	}
	p.recordShards()
	p.recordLoad()
	p.recordTable()
	p.recordMoves()
	if isFirst {
		p.events = nil // The first report is a baseline, not a change.
	}
}

// addEvent adds an event, and drops the oldest beyond maxEvents.
func (p *model) addEvent(what span) {
	p.events = slices.Insert(p.events[:min(len(p.events), maxEvents-1)], 0, event{p.at, what})
}

// recordShards records which shards have joined and left.
func (p *model) recordShards() {
	members := map[string]bool{}
	for _, m := range p.report.Members {
		if !isShard(m) {
			continue
		}
		members[m.Name] = true
		s, isNew := p.shardNamed(m.Name)
		if isNew || s.gone != "" {
			p.addEvent(plain(m.Name + " has joined"))
		}
		s.gone, s.leaving = "", m.State == "draining" || m.State == "leaving"
		if a := p.activityOf(m); a != nil {
			s.start = a.Start
		}
	}
	for _, name := range p.report.Activity.Missing {
		p.shardNamed(name)
	}
	for _, name := range slices.SortedFunc(maps.Keys(p.shards), natural.Compare) {
		if !members[name] {
			p.recordGone(name)
		}
	}
}

// recordLoad updates each shard's recent load.
func (p *model) recordLoad() {
	for name, s := range p.shards {
		before := s.load
		s.load = nil
		m, _ := p.member(name)
		if a := p.activityOf(m); a != nil {
			s.load = a.Load
		}
		if before == nil || s.load == nil || *s.load < *before {
			s.recentLoad = 0
			continue
		}
		s.recentLoad = loadDecay*s.recentLoad + float64(*s.load-*before)
	}
}

// recordGone updates the state of a shard that is not in the cluster. The router only reports a shard as missing
// after a few seconds.
func (p *model) recordGone(name string) {
	s := p.shards[name]
	switch missing := slices.Contains(p.report.Activity.Missing, name); {
	case missing && s.gone != stateMissing:
		s.gone, s.goneAt = stateMissing, p.at
		p.addEvent(errorSpan(name + " crashed or is frozen"))
	case missing:
	case s.gone == "" && s.leaving:
		s.gone, s.goneAt = stateDrained, p.at
		p.addEvent(plain(name + " was drained"))
	case s.gone == "":
		s.gone, s.goneAt = stateGone, p.at
		p.addEvent(errorSpan(name + " is gone"))
	case p.at.Sub(s.goneAt) > goneRetention:
		delete(p.shards, name)
	}
}

// shardNamed returns the named shard, and whether it had to be added. In the partition map, a new shard is represented
// by the last character of its name, unless another shard uses that character.
func (p *model) shardNamed(name string) (s *shard, isNew bool) {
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

// recordTable adds events if the partition table has changed. Unlike recordMoves, it also covers idle rooms, whose
// partitions have no owner.
func (p *model) recordTable() {
	var from, to, reasons []string
	pins := map[int]comms.PartitionPin{}
	for _, pin := range p.report.Pins {
		pins[pin.Partition] = pin
	}
	for i, name := range p.report.Activity.Table {
		h := &p.owners[i]
		if h.assigned != name {
			reasons = append(reasons, reassignmentReason(h.pin, pins[i], name))
			h.pin = comms.PartitionPin{}
			from, to = append(from, h.assigned), append(to, name)
			h.assigned, h.assignedAt = name, p.at
		}
		if pins[i].Shard == name {
			h.pin = pins[i]
		}
	}
	if len(from) == 0 {
		return
	}
	var rooms []string
	for _, room := range slices.Sorted(maps.Keys(p.rooms)) {
		if p.ownerOf(p.rooms[room]).assignedAt.Equal(p.at) {
			rooms = append(rooms, roomName(room))
		}
	}
	if len(rooms) > 0 {
		p.addEvent(plain(countNoun(len(rooms), "room") + " reassigned: " + strings.Join(rooms, " ")))
	}
	what := countNoun(len(from), "partition") + " reassigned from " + shardList(from) + " to " + shardList(to)
	if len(slices.Compact(reasons)) == 1 {
		what += reasons[0]
	}
	p.addEvent(plain(what))
}

// reassignmentReason explains why a partition is now assigned to a shard, given its pin before and now. It returns "" if
// a shard has joined or left, which is an event of its own.
func reassignmentReason(before, now comms.PartitionPin, shard string) string {
	isPlaced := now.Shard != "" && now.Shard == shard
	isReleased := before.Shard != "" && now.Shard == ""
	switch {
	case isPlaced && now.Exception:
		return ": balancing the load"
	case isPlaced:
		return ": pinned by an operator"
	case isReleased && before.Exception:
		return ": exception dropped"
	case isReleased:
		return ": unpinned"
	}
	return ""
}

// shardList abbreviates the distinct names of shards. An empty name means that the table has no shards.
func shardList(names []string) string {
	distinct := slices.Compact(slices.SortedFunc(slices.Values(names), natural.Compare))
	return cmp.Or(abbreviateNames(distinct, 4), "no shard")
}

// recordMoves records each partition's owner, and adds an event if rooms have moved.
func (p *model) recordMoves() {
	claims := make([]partitionOwner, len(p.report.Activity.Table))
	for _, m := range p.report.Members {
		if a := p.activityOf(m); a != nil {
			for _, held := range a.Held {
				// Shards respond at different times, so two may report the same partition. The one that the table
				// assigns is the newer owner.
				if i := held.Partition; i < len(claims) && (!claims[i].current || m.Name == p.report.Activity.Table[i]) {
					claims[i] = partitionOwner{name: m.Name, current: true, rooms: held.Rooms}
				}
			}
		}
	}
	var from, to []string
	rooms := 0
	for i, claim := range claims {
		h := &p.owners[i]
		if h.current = claim.current; !h.current {
			continue
		}
		if h.name != "" && h.name != claim.name {
			h.from, h.movedAt = h.name, p.at
			from, to = append(from, h.name), append(to, claim.name)
			// The new owner may report too few rooms, because users have not reconnected to it yet.
			rooms += max(h.rooms, claim.rooms)
		}
		h.name, h.rooms = claim.name, claim.rooms
	}
	if len(from) > 0 {
		p.addEvent(plain(p.describeMoves(from, to, rooms)))
	}
}

// describeMoves describes the moves since the previous report. from and to have one shard name per moved partition.
func (p *model) describeMoves(from, to []string, rooms int) string {
	what := countNoun(rooms, "room")
	if rooms == 0 {
		what = countNoun(len(from), "partition")
	}
	words, before := what+" moved from "+shardList(from)+" to "+shardList(to), ": "
	for _, r := range p.report.Activity.Rooms {
		if r.Room != "" && p.ownerOf(r.Partition).movedAt.Equal(p.at) {
			words, before = words+before+roomName(r.Room), " "
		}
	}
	return words
}

// ownerOf returns a partition's owner. The partition number comes from a server, so it may be out of range.
func (p *model) ownerOf(partition int) partitionOwner {
	if partition >= len(p.owners) {
		return partitionOwner{}
	}
	return p.owners[partition]
}

// activityOf returns a node's activity, or nil if it has not reported any.
func (p *model) activityOf(m comms.MemberStatus) *comms.ShardActivity {
	shards := p.report.Activity.Shards
	for i := range shards {
		if shards[i].Boot == m.Boot {
			return &shards[i]
		}
	}
	return nil
}

// member returns the status of the named shard, if it is in the cluster. If two have the name, it returns the one
// that started later.
func (p *model) member(name string) (found comms.MemberStatus, ok bool) {
	for _, m := range p.report.Members {
		if isShard(m) && m.Name == name && m.Boot >= found.Boot {
			found, ok = m, true
		}
	}
	return found, ok
}

func isShard(m comms.MemberStatus) bool { return m.Role == "shard" }

// parseFocus interprets a typed name: as a shard if one has that name, as a user if it begins with @, and otherwise
// as a room.
func (p *model) parseFocus(typed string) (focus comms.Focus, err error) {
	typed = strings.TrimSpace(typed)
	switch name := strings.ToLower(typed); {
	case p.shards[typed] != nil:
		focus.Shard = typed
	case strings.HasPrefix(name, "@"):
		focus.User = name[1:]
	default:
		focus.Room = strings.TrimPrefix(name, "#")
	}
	return focus, comms.CheckCommand(comms.Status{Focus: withLimit(focus)})
}
