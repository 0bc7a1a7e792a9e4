package ownership

import (
	"time"

	"positivity-exchange/membership"
	"positivity-exchange/shard/liveness"
	"positivity-exchange/shard/roomlog"
)

// This is a state model of the ownership protocol: three shards, a restarted process of the first shard, one or two
// partitions, and the faults that can affect them. Decisions are made by the real functions in acquire_decision.go and
// protocol_rules.go. The model adds the reads, writes and waits between them. Time is abstract: the step "gap" means that a
// second has passed without a heartbeat.
//
// Throughout the model, i, j, o and h are process indexes, and p is a partition index.

const (
	maxProcs = 4 // shards a, b, c, and a's second boot
	maxParts = 2
	noProc   = 9 // stands for no process
)

// Process states (modelState.run).
const (
	notStarted = iota
	running
	frozen
	dead
)

// Flags of a process (modelState.flags).
const (
	draining     = 1 << iota
	listed       // has an entry in the heartbeat registry
	saidCut      // gossips that it is cut off from storage
	beating      // its last successful heartbeat is less than a second old
	logCut       // cannot reach storage
	gossipLost   // its gossip and peer connections are cut
	clientsLost  // clients cannot reach it either
	beatsLost    // only its heartbeats fail
	registryLock // frozen inside a heartbeat; see design.registryInOneFile
)

// Flags of a process and a partition (modelState.partFlags).
const (
	confirmed       = 1 << iota // ownership was verified after the last gap in heartbeats
	deposedSilently             // deposed during a gap in heartbeats, without its knowledge
	settled                     // acquired through a request in the registry
	wants                       // the process's registry entry requests the partition
	recent                      // the owner record was read within a second; see design.beatIsFresh
	noticed                     // the process has changed the registry's notice for its request, so the others read its entry
)

// Gossip states of one node as seen by another (modelState.sees).
const (
	seesDead = iota
	seesActive
	seesDraining
	seesCut
)

// Kinds of storage operations in flight.
const (
	noOp = iota
	acquiring
	acquired // stored, with the response in flight
	appending
	releasing
)

// Flags of operations.
const (
	beatMissed  = 1 << iota // a second without a heartbeat has passed since it began
	beatsBroken             // heartbeats have resumed after a gap since it began
	deposed                 // another process acquired the partition before the response arrived
	released                // the owner record was released when it was read
	settling                // the partition must stay for a while
	offered                 // the next owner accepted the offer
)

type operation struct{ kind, part, epoch, to, flags uint8 }

// ownerRecord is roomlog.Owner with process indexes instead of names.
type ownerRecord struct {
	epoch, holder, next uint8
	released            bool
}

// modelState is one state of the model. It must be comparable, because the search hashes it. Arrays are indexed by
// process, by partition, or by both.
type modelState struct {
	run       [maxProcs]uint8           // notStarted, running, frozen or dead
	flags     [maxProcs]uint16          // draining, listed ...
	sees      [maxProcs][maxProcs]uint8 // each process's gossip view of the others
	everSaw   [maxProcs]uint8           // processes that its gossip ever saw alive; used by design.goneIfSeen
	heldEpoch [maxProcs][maxParts]uint8 // the epoch that a process believes it holds; 0 if none
	partFlags [maxProcs][maxParts]uint8 // confirmed, settled ...
	underway  [maxProcs]operation       // each process's storage operation in flight

	record      [maxParts]ownerRecord
	newestEpoch [maxParts]uint8 // epoch of the newest record
	lockedBy    [maxParts]uint8 // 1 + the process frozen inside its transaction
	lateCopy    [maxParts]uint8 // 1 + the epoch of an append whose duplicate is in flight
	releases    [maxParts]uint8 // releases since the last other change
	usedParts   uint8           // bit set of the partitions that clients have used
	faults      uint8           // number of faults so far
}

func (s *modelState) hasFlag(i int, f uint16) bool       { return s.flags[i]&f != 0 }
func (s *modelState) setFlag(i int, f uint16)            { s.flags[i] |= f }
func (s *modelState) clearFlag(i int, f uint16)          { s.flags[i] &^= f }
func (s *modelState) hasPartFlag(i, p int, b uint8) bool { return s.partFlags[i][p]&b != 0 }

// connected reports whether gossip and peer connections between a and b work.
func (s *modelState) connected(a, b int) bool {
	return !s.hasFlag(a, gossipLost) && !s.hasFlag(b, gossipLost)
}

// canReach reports whether a and b are connected and both running.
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

// endProcess kills a process. Its memory is lost, but its registry entry remains.
func (s *modelState) endProcess(i int) {
	s.run[i] = dead
	s.clearFlag(i, beating|registryLock)
	s.underway[i] = operation{}
	for p := range maxParts {
		s.heldEpoch[i][p] = 0
		s.partFlags[i][p] &= wants | noticed
		if int(s.lockedBy[p]) == i+1 {
			s.lockedBy[p] = 0
		}
	}
}

// forgetHolding makes a process forget that it holds a partition.
func (s *modelState) forgetHolding(i, p int) {
	s.heldEpoch[i][p] = 0
	s.partFlags[i][p] &= wants | noticed
}

// design enables rejected designs and past defects. The zero value is the real protocol.
type design struct {
	lockHeld          bool // hold a file lock for as long as the partition
	takeAnyway        bool // take over from an owner that does not respond
	goneByGossip      bool // a node is gone as soon as gossip considers it dead
	goneBySilence     bool // a node is gone as soon as its heartbeats stop
	goneIfSeen        bool // a process is gone only if gossip saw it alive once
	noReread          bool // an owner learns of its loss only from a fenced append
	ownerSubject      bool // appends check only the owner record's last sequence
	endNamed          bool // kill the process that the owner record names
	youngerExits      bool // of two processes with one name, the younger exits
	acquireAll        bool // acquire partitions whenever the routing table changes
	entryPerProcess   bool // shards in one process share a registry entry
	registryInOneFile bool // the whole registry is one file
	toNobody          bool // a release names no next owner
	unasked           bool // a release names a next owner without asking it
	lastingPromise    bool // the promise to a successor also binds the shard that the table names
	unsettled         bool // honour a request immediately after the previous one
	skipFence         bool // append without checking the epoch
	sameEpoch         bool // acquire without raising the epoch
	beatIsFresh       bool // a heartbeat confirms ownership, even after a gap
	timeOfAnswer      bool // an acquire confirms ownership as of its response
	wantsOfDead       bool // honour the requests of dead shards
	acquireForces     bool // only an acquire, not an append, kills a process frozen in a transaction
	wantsOfHeld       bool // only a shard that serves the partition honours requests for it
	noNotice          bool // heartbeats only write, and a request does not change the registry's notice
}

// model is the configuration of one search.
type model struct {
	procs, parts int
	startsLater  uint8 // bit set of the processes that are not running at first
	faults       fault // kinds of faults to inject
	budget       int   // maximum number of faults
	epochs       uint8 // maximum number of acquisitions per partition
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

// member returns process i as it appears in gossip.
func (s *modelState) member(i int) membership.Member {
	m := membership.Member{Name: procName[i], Boot: procBoot[i], Client: procAddr[i], State: membership.StateActive, Cut: s.hasFlag(i, saidCut)}
	if s.hasFlag(i, draining) {
		m.State = membership.StateDraining
	}
	return m
}

// start returns the initial state.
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

// tableOwner returns the process to which o's routing table assigns p. The choice depends arbitrarily on the member
// list, so that different tables can form redirect cycles, as real ones can.
func (m *model) tableOwner(s *modelState, o, p int) int {
	list := func(storageUnreachable bool) (mask int) {
		for i := range m.procs {
			in := s.sees[o][i] == seesActive
			if storageUnreachable {
				in = s.sees[o][i] == seesCut
			}
			if i == o {
				in = !s.hasFlag(o, draining) && s.hasFlag(o, saidCut) == storageUnreachable
			}
			if in {
				mask |= 1 << i
			}
		}
		if mask&8 != 0 {
			mask &^= 1 // of two boots with one name, the newer counts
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

// canBeat reports whether i's heartbeats reach the registry.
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

// judge models Monitor.Status: it returns o's view of h.
func (m *model) judge(s *modelState, o, h int) (gone, quiet bool) {
	silent := !s.hasFlag(h, beating)
	if m.design.entryPerProcess && h < 2 && m.canBeat(s, 1-h) {
		silent = false // a and b share a process, whose heartbeat continues
	}
	alive := s.seesAlive(o, h)
	heartbeat := liveness.Beating
	switch {
	case !s.hasFlag(h, listed):
		heartbeat = liveness.Unregistered
	case silent && s.hasFlag(o, beating):
		heartbeat = liveness.Silent
	case silent:
		heartbeat = liveness.Unchanged
	}
	gone, quiet = liveness.Classify(alive, heartbeat)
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

// gatherView models Manager.gatherDecisionInputs.
func (m *model) gatherView(s *modelState, i, p int) decisionInputs {
	v := decisionInputs{self: s.member(i)}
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

// decide calls the real function, unless a rejected design decides otherwise.
func (m *model) decide(v decisionInputs) (verdict, Where) {
	if to := v.promisedTo; m.design.lastingPromise && to.Name != "" && to.Name != v.self.Name {
		return redirect, Where{Name: to.Name, Addr: to.Client}
	}
	return decide(v)
}

// mayAnswer reports whether i would serve p without reading the owner record.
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
