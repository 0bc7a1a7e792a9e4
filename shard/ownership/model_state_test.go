package ownership

import (
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/shard/liveness"
	"positivity-exchange/shard/roomlog"
)

// The state model of the ownership protocol: three shards, a second process of the
// first, one or two partitions, and everything that can happen to them. The decisions
// are made by the functions of decide.go and rules.go. The model adds the reads, writes
// and waits between them, and the faults. Time is abstract: the step "gap" means that a
// second went by without a heartbeat.
//
// In all of the model i, j, o and h are numbers of processes, p that of a partition.

const (
	maxProcs = 4 // shards a, b, c, and a's second boot
	maxParts = 2
	noProc   = 9 // the number of no process
)

// Whether a process runs.
const (
	notStarted = iota // not started yet
	running
	frozen
	dead
)

// Flags of a process (modelState.flags).
const (
	draining     = 1 << iota
	listed       // on the roll
	saidCut      // says `cut` in its gossip
	beating      // its last successful heartbeat is less than a second old
	logCut       // cannot reach the room log
	gossipLost   // gossip and member connections to and from it are cut
	clientsLost  // and no client reaches it either
	beatsLost    // its heartbeats alone do not reach the roll
	registryLock // frozen inside its heartbeat (matters with one roll file for all)
)

// Flags of a process and a partition (modelState.partFlags).
const (
	confirmed       = 1 << iota // the record was read, and ours, since the heartbeats are unbroken
	deposedSilently             // deposed when it had been silent, so that it could not know
	settled                     // it came by a want
	wants                       // the process's entry on the roll wants it
	recent                      // the record was read within a second (a fallen design asks)
)

// What a member is for another's gossip.
const (
	seesDead = iota
	seesActive
	seesDraining
	seesCut
)

// Operations on the log that are under way.
const (
	noOp = iota
	acquiring
	acquired // in the log, the answer on its way
	appending
	releasing
)

// Flags of operations.
const (
	beatMissed  = 1 << iota // a second without a heartbeat went by since it began
	beatsBroken             // the heartbeats began anew since it began
	deposed                 // another acquired over the one whose answer is on its way
	released                // the record was released when looked at
	settling                // it shall stay for a while
	offered                 // the next agreed
)

type operation struct{ kind, part, epoch, to, flags uint8 }

// ownerRecord is roomlog.Owner with numbers for names.
type ownerRecord struct {
	epoch, holder, next uint8
	released            bool
}

// modelState is one state of the model. It is comparable, since the search remembers the
// states that it has seen. Arrays are by process, by partition, or both.
type modelState struct {
	run       [maxProcs]uint8           // notStarted, running, frozen or dead
	flags     [maxProcs]uint16          // draining, listed ...
	sees      [maxProcs][maxProcs]uint8 // what a process's gossip says of another
	everSaw   [maxProcs]uint8           // processes that its gossip ever saw alive; used by design.goneIfSeen
	heldEpoch [maxProcs][maxParts]uint8 // the epoch that a process believes it holds a partition under; 0: none
	partFlags [maxProcs][maxParts]uint8 // confirmed, settled ...
	underway  [maxProcs]operation       // its operation on the log

	record      [maxParts]ownerRecord
	newestEpoch [maxParts]uint8 // of a room's newest record
	lockedBy    [maxParts]uint8 // 1 + the process frozen inside its transaction
	lateCopy    [maxParts]uint8 // 1 + the epoch of an append whose copy is still on its way
	releases    [maxParts]uint8 // since anything else changed
	usedParts   uint8           // partitions that a client has used, as bits
	faults      uint8           // how many have happened
}

// connected reports whether gossip and member connections between a and b work, canReach
// whether both run, too.
func (s *modelState) hasFlag(i int, f uint16) bool       { return s.flags[i]&f != 0 }
func (s *modelState) setFlag(i int, f uint16)            { s.flags[i] |= f }
func (s *modelState) clearFlag(i int, f uint16)          { s.flags[i] &^= f }
func (s *modelState) hasPartFlag(i, p int, b uint8) bool { return s.partFlags[i][p]&b != 0 }
func (s *modelState) connected(a, b int) bool {
	return !s.hasFlag(a, gossipLost) && !s.hasFlag(b, gossipLost)
}
func (s *modelState) canReach(a, b int) bool {
	return s.run[a] == running && s.run[b] == running && s.connected(a, b)
}
func (s *modelState) seesAlive(o, i int) bool {
	return o == i || s.sees[o][i] == seesActive || s.sees[o][i] == seesDraining
}
func (s *modelState) owns(i, p int) bool {
	return s.heldEpoch[i][p] != 0 && s.recordNames(i, p, s.heldEpoch[i][p])
}
func (s *modelState) recordNames(i, p int, e uint8) bool {
	r := s.record[p]
	return int(r.holder) == i && r.epoch == e && !r.released
}

// endProcess ends a process: what it held in memory is gone, its entry on the roll stays.
func (s *modelState) endProcess(i int) {
	s.run[i] = dead
	s.clearFlag(i, beating|registryLock)
	s.underway[i] = operation{}
	for p := range maxParts {
		s.heldEpoch[i][p] = 0
		s.partFlags[i][p] &= wants
		if int(s.lockedBy[p]) == i+1 {
			s.lockedBy[p] = 0
		}
	}
}

// forgetHolding makes a process forget that it holds a partition.
func (s *modelState) forgetHolding(i, p int) {
	s.heldEpoch[i][p] = 0
	s.partFlags[i][p] &= wants
}

// design puts back rejected designs and earlier defects. The zero value is the protocol.
type design struct {
	lockHeld          bool // a file lock held as long as the partition
	takeAnyway        bool // take from a holder that does not answer
	goneByGossip      bool // gone is dead for gossip alone
	goneBySilence     bool // gone is silent alone
	goneIfSeen        bool // a process is gone only if gossip saw it alive once
	noReread          bool // an owner learns that it was deposed by a refused append alone
	ownerSubject      bool // expect the owner record's last sequence only
	endNamed          bool // end the process that the owner record names
	youngerExits      bool // of two equal names the younger exits
	acquireAll        bool // acquire when the table changes
	entryPerProcess   bool // one roll entry for the shards of one process
	registryInOneFile bool // one roll file for all
	toNobody          bool // a release names no next owner
	unasked           bool // a release names a next owner that was not asked
	unsettled         bool // wants count at once after a want
	skipFence         bool // append without a check of the epoch
	sameEpoch         bool // acquire without raising the epoch
	beatIsFresh       bool // a heartbeat makes fresh, whatever was before it
	timeOfAnswer      bool // an acquire counts from its answer
	wantsOfDead       bool // wants of the dead count
	acquireForces     bool // only an acquire ends a process frozen in a transaction, an append does not
	wantsOfHeld       bool // only a shard that serves the partition gives it up for a want
}

// model is the configuration of one search.
type model struct {
	procs, parts int
	startsLater  uint8 // processes that are not there at first
	faults       fault // kinds that may happen
	budget       int   // how many of them
	epochs       uint8 // how many acquisitions of a partition are searched
	design       design
}

type fault uint32

// Kinds of faults.
const (
	freeze fault = 1 << iota
	kill
	gossipCut
	blackHole
	cutLog
	stallBeats
	drain
	join
	restart
	loseAnswer
	freezeInside
	appends // not a fault: owners append records
	duplicate
)

var (
	procName = [maxProcs]string{"a", "b", "c", "a"}
	procBoot = [maxProcs]string{"1a", "1b", "1c", "2a"}
	procAddr = [maxProcs]string{"a:1", "b:1", "c:1", "a:2"}
)

// procAt returns the process whose client address is addr.
func procAt(addr string) int {
	for i, a := range procAddr {
		if a == addr {
			return i
		}
	}
	return noProc
}

// member is process i as gossip has it.
func (s *modelState) member(i int) membership.Member {
	m := membership.Member{Name: procName[i], Boot: procBoot[i], Client: procAddr[i], State: membership.StateActive, Cut: s.hasFlag(i, saidCut)}
	if s.hasFlag(i, draining) {
		m.State = membership.StateDraining
	}
	return m
}

// start is the state before anything happened.
func (m *model) start() modelState {
	var s modelState
	for i := range m.procs {
		if m.startsLater&(1<<i) != 0 {
			continue
		}
		s.run[i], s.flags[i] = running, listed|beating
		for o := range m.procs {
			if o != i && m.startsLater&(1<<o) == 0 {
				s.sees[o][i] = seesActive
				s.everSaw[o] |= 1 << i
			}
		}
	}
	return s
}

// tableOwner returns the process that o's table gives p to. The choice follows the list
// of members without any order, so that tables of different lists can disagree in
// circles, as real ones can.
func (m *model) tableOwner(s *modelState, o, p int) int {
	list := func(cut bool) (mask int) {
		for i := range m.procs {
			in := s.sees[o][i] == seesActive
			if cut {
				in = s.sees[o][i] == seesCut
			}
			if i == o {
				in = !s.hasFlag(o, draining) && s.hasFlag(o, saidCut) == cut
			}
			if in {
				mask |= 1 << i
			}
		}
		if mask&8 != 0 {
			mask &^= 1 // of two boots of one name the newest counts
		}
		return mask
	}
	mask := list(false)
	if mask == 0 {
		mask = list(true)
	}
	var members [maxProcs]int
	n, byName := 0, mask&7|mask>>3
	for i := range m.procs {
		if mask&(1<<i) != 0 {
			members[n], n = i, n+1
		}
	}
	if n == 0 {
		return noProc
	}
	return members[(byName+p+1)%n]
}

// canBeat reports whether i's heartbeats reach the roll.
func (m *model) canBeat(s *modelState, i int) bool {
	if m.design.registryInOneFile {
		for j := range m.procs {
			if s.hasFlag(j, registryLock) {
				return false
			}
		}
	}
	return s.run[i] == running && !s.hasFlag(i, logCut) && !s.hasFlag(i, beatsLost)
}

// judge is Monitor.Status: what o knows of h.
func (m *model) judge(s *modelState, o, h int) (gone, quiet bool) {
	silent := !s.hasFlag(h, beating)
	if m.design.entryPerProcess && h < 2 && m.canBeat(s, 1-h) {
		silent = false // a and b live in one process, which beats
	}
	alive := s.seesAlive(o, h)
	gone, quiet = liveness.Classify(alive, s.hasFlag(h, listed), silent && s.hasFlag(o, beating), silent)
	switch d := &m.design; {
	case d.goneByGossip:
		gone = !alive
	case d.goneBySilence:
		gone = silent && s.hasFlag(o, beating)
	case d.goneIfSeen:
		gone = gone && s.everSaw[o]&(1<<h) != 0
	}
	return gone, quiet
}

// gatherView is Manager.gatherView.
func (m *model) gatherView(s *modelState, i, p int) view {
	v := view{self: s.member(i)}
	if t := m.tableOwner(s, i, p); t != noProc {
		v.tableOwner = s.member(t)
	}
	r := s.record[p]
	if r.epoch == 0 {
		return v
	}
	h := int(r.holder)
	v.record = roomlog.Owner{Epoch: uint64(r.epoch), Name: procName[h], Boot: procBoot[h], Addr: procAddr[h], Released: r.released}
	if !r.released && h != i {
		v.gone, v.stalled = m.judge(s, i, h)
	}
	v.releaserDead = r.released && h != i && !s.seesAlive(i, h)
	if r.released && r.next != noProc {
		v.record.NextName, v.record.NextAddr = procName[r.next], procAddr[r.next]
		for j := range m.procs {
			if procName[j] == procName[r.next] && j != i && s.sees[i][j] == seesActive {
				v.promisedTo = membership.Member{Name: procName[j], Boot: procBoot[j], Client: procAddr[j], State: membership.StateActive}
			}
		}
	}
	return v
}

// mayAnswer reports whether i would answer for p without reading the record.
func (m *model) mayAnswer(s *modelState, i, p int) bool {
	if s.run[i] != running || s.heldEpoch[i][p] == 0 {
		return false
	}
	if m.design.beatIsFresh {
		return s.hasFlag(i, beating) || s.hasPartFlag(i, p, recent)
	}
	if m.design.noReread {
		return true
	}
	const unbroken = 90e9
	sinceBeat, checked := 2*time.Second, int64(unbroken-1e9)
	if s.hasFlag(i, beating) {
		sinceBeat = 100 * time.Millisecond
	}
	if s.hasPartFlag(i, p, confirmed) {
		checked = unbroken + 1e9
	}
	return mayServe(sinceBeat, unbroken, checked)
}
