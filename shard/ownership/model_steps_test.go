package ownership

// A step changes a state in place. It returns whether it changed anything, and which property it violated. The search
// tries each step on a copy of a state, and fairScheduler applies the steps in sequence.

// The properties that the search checks.
const (
	takesFromLiving = "takes from the living"
	twoWriters      = "one writer"
	answersDeposed  = "honest owner"
	endsInnocent    = "ends only whom it may"
	opensUnused     = "opens what is used"
	bounces         = "does not bounce"
	twice           = "once"
	givesToDead     = "gives to the living"
	orphaned        = "a release has a taker"
	unreachable     = "ends owned and reachable"
	misrouted       = "the table's shard serves"
	neverConverges  = "comes to rest"
)

// use models Manager.Hold, up to its first write, for a client's command for p at process i. If empty is set, an
// owner that is asked to yield has no sessions in p. to is the process that the client is redirected to, or noProc if
// it has to wait.
func (m *model) use(s *modelState, i, p int, empty bool) (to int, changed bool, broken string) {
	to = noProc
	if s.run[i] != running || s.heldEpoch[i][p] != 0 || s.underway[i].kind != noOp || s.hasFlag(i, logCut) {
		return to, false, ""
	}
	before := *s
	if !m.design.acquireAll {
		s.usedParts |= 1 << p
	}
	v := m.gatherView(s, i, p)
	r := s.record[p]
	h := int(r.holder)
	action, where := m.decide(v)
	if where.Addr != "" {
		to = procAt(where.Addr)
	}
	take := func() {
		if r.epoch != 0 && !r.released && h != i && s.run[h] == running && !s.hasFlag(h, logCut|saidCut) && (s.hasFlag(h, beating) || s.seesAlive(i, h)) {
			broken = takesFromLiving
		}
		s.underway[i] = operation{kind: acquiring, part: uint8(p), epoch: r.epoch}
		if r.released {
			s.underway[i].flags |= released
		}
		if shouldKeepAfterAcquire(v, s.hasPartFlag(i, p, wants)) {
			s.underway[i].flags |= settling
		}
		to = i
	}
	switch action {
	case acquire:
		take()
	case releaseUnserved:
		m.release(s, p, to)
	case ask:
		switch {
		case s.canReach(i, h):
			m.yield(s, h, i, p, empty)
		case m.design.takeAnyway:
			take()
		default:
			s.partFlags[i][p] |= wants
			if !s.hasFlag(h, beating) {
				to = noProc
			}
		}
	}
	return to, *s != before, broken
}

// yield models Manager.Yield at h, called by i.
func (m *model) yield(s *modelState, h, i, p int, empty bool) {
	if s.underway[h].kind != noOp {
		return // h is busy with another operation, so the request times out
	}
	sessions := 1
	if empty {
		sessions = 0
	}
	switch {
	case s.heldEpoch[h][p] == 0:
		m.releaseUnserved(s, h, i, p)
	case decideYield(m.tableOwner(s, h, p) == h, sessions) == yieldNow:
		s.underway[h] = operation{kind: releasing, part: uint8(p), epoch: s.heldEpoch[h][p], to: uint8(i), flags: offered}
	}
}

// releaseUnserved models Manager.releaseUnserved at h.
func (m *model) releaseUnserved(s *modelState, h, to, p int) (changed bool) {
	if !s.recordNames(h, p, s.record[p].epoch) || s.record[p].epoch == 0 || s.hasFlag(h, logCut) || s.lockedBy[p] != 0 && int(s.lockedBy[p]) != h+1 {
		return false
	}
	m.release(s, p, to)
	return true
}

// release writes to the owner record that p is released to a process.
func (m *model) release(s *modelState, p, to int) {
	s.record[p].released, s.record[p].next = true, uint8(to)
	s.releases[p]++
	if m.design.lockHeld {
		s.lockedBy[p] = 0
	}
}

// reread models Manager.recheck.
func (m *model) reread(s *modelState, i, p int) (changed bool) {
	if s.run[i] != running || s.heldEpoch[i][p] == 0 || s.hasFlag(i, logCut) || s.underway[i].kind == releasing {
		return false
	}
	if !s.owns(i, p) {
		s.forgetHolding(i, p)
		return true
	}
	was := s.partFlags[i][p]
	s.partFlags[i][p] |= confirmed
	if m.design.beatIsFresh {
		s.partFlags[i][p] |= recent
	}
	return s.partFlags[i][p] != was
}

// gap lets a second pass without a heartbeat from i.
func (m *model) gap(s *modelState, i int) (changed bool) {
	if s.run[i] != running && s.run[i] != frozen || !s.hasFlag(i, beating) || m.canBeat(s, i) {
		return false
	}
	s.clearFlag(i, beating)
	if s.underway[i].kind != noOp {
		s.underway[i].flags |= beatMissed
	}
	for p := range m.parts {
		s.partFlags[i][p] &^= recent
	}
	return true
}

// beat models Monitor.beat. A successful heartbeat changes the registry's notice if
// i requests a partition. Periodic reads of the registry are left out, so the protocol must not depend on them.
func (m *model) beat(s *modelState, i int) (changed bool, broken string) {
	if !m.canBeat(s, i) {
		return false, ""
	}
	if twin := 3 - i; m.procs > 3 && (i == 0 || i == 3) && s.hasFlag(twin, listed) && s.run[twin] != notStarted {
		if m.design.youngerExits && i == 3 && s.run[0] == running && s.hasFlag(0, beating) {
			if s.hasFlag(i, beating) {
				broken = endsInnocent
			}
			s.endProcess(i)
			return true, broken
		}
		if i == 0 && !m.design.youngerExits {
			s.endProcess(i)
			return true, ""
		}
	}
	if !s.hasFlag(i, listed) {
		s.endProcess(i)
		return true, ""
	}
	for p := range m.parts {
		if s.hasPartFlag(i, p, wants) && !s.hasPartFlag(i, p, noticed) && !m.design.noNotice {
			s.partFlags[i][p] |= noticed
			changed = true
		}
	}
	if s.hasFlag(i, beating) {
		return changed, ""
	}
	for p := range m.parts {
		s.partFlags[i][p] &^= confirmed
	}
	if s.underway[i].kind != noOp {
		s.underway[i].flags |= beatsBroken
	}
	s.setFlag(i, beating)
	return true, ""
}

// sayCut sets i's Cut flag in gossip, at any time after a gap in its heartbeats. The search thus covers both a shard
// that waits for a better one, and release 0.8.0, which does not.
func (m *model) sayCut(s *modelState, i int) (changed bool) {
	if s.run[i] != running || s.hasFlag(i, beating|saidCut) {
		return false
	}
	if m.canBeat(s, i) && m.budget > 1 { // A withdrawal after the fault has ended would multiply the larger searches.
		return false
	}
	s.setFlag(i, saidCut)
	return true
}

// sayBack clears i's Cut flag, at any time after its heartbeats have resumed: at once, or after a probation.
func (m *model) sayBack(s *modelState, i int) (changed bool) {
	if s.run[i] != running || !s.hasFlag(i, beating) || !s.hasFlag(i, saidCut) {
		return false
	}
	s.clearFlag(i, saidCut)
	return true
}

// learn updates o's view of i, from gossip or from a refused connection.
func (m *model) learn(s *modelState, o, i int) (changed bool) {
	if o == i || s.run[o] != running {
		return false
	}
	sees := uint8(seesDead)
	if s.run[i] == running && s.connected(o, i) {
		switch {
		case s.hasFlag(i, saidCut):
			sees = seesCut
		case s.hasFlag(i, draining):
			sees = seesDraining
		default:
			sees = seesActive
		}
	}
	if s.sees[o][i] == sees {
		return false
	}
	s.sees[o][i] = sees
	if m.design.goneIfSeen && sees != seesDead {
		s.everSaw[o] |= 1 << i
	}
	s.releases = [maxParts]uint8{}
	return true
}

// move begins to release p if i's table gives it to another process, or i drains.
func (m *model) move(s *modelState, i, p int) (changed bool) {
	if s.run[i] != running || s.heldEpoch[i][p] == 0 || s.underway[i].kind != noOp || s.hasFlag(i, logCut) {
		return false
	}
	to := m.tableOwner(s, i, p)
	if to == i {
		return false
	}
	drains := s.hasFlag(i, draining)
	if !drains && !shouldRebalance(s.member(i)) {
		return false
	}
	agreed := to != noProc && s.canReach(i, to) && acceptsOffer(s.member(to), drains, m.tableOwner(s, to, p) == to)
	if !agreed && !drains && !(m.design.unasked && to != noProc) {
		return false
	}
	s.underway[i] = operation{kind: releasing, part: uint8(p), epoch: s.heldEpoch[i][p], to: uint8(to)}
	if agreed {
		s.underway[i].flags = offered
	}
	return true
}

// leave completes a drain. A process that cannot reach storage exits even if it still holds partitions.
func (m *model) leave(s *modelState, i int) (changed bool) {
	if s.run[i] != running || !s.hasFlag(i, draining) || s.underway[i].kind != noOp {
		return false
	}
	if s.heldEpoch[i] != [maxParts]uint8{} && !s.hasFlag(i, logCut) {
		return false
	}
	s.endProcess(i)
	if !s.hasFlag(i, logCut) {
		s.clearFlag(i, listed)
		s.partFlags[i] = [maxParts]uint8{}
	}
	return true
}

// serveWant releases p to o, which has requested it in the registry. The sessions of p have been idle for two
// seconds, which is long enough for gossip to tell both processes whether they can reach each other.
func (m *model) serveWant(s *modelState, i, o, p int) (changed bool, broken string) {
	if i == o || s.run[i] != running || s.underway[i].kind != noOp || s.hasFlag(i, logCut) || !s.hasFlag(o, listed) || !s.hasPartFlag(o, p, noticed) {
		return false, ""
	}
	if !shouldReleaseWanted(s.hasFlag(o, beating) || m.design.wantsOfDead, s.hasPartFlag(i, p, settled) && !m.design.unsettled, 0) {
		return false, ""
	}
	if s.run[o] == running && s.connected(i, o) != (s.seesAlive(i, o) || s.sees[i][o] == seesCut) || s.connected(i, o) != (s.seesAlive(o, i) || s.sees[o][i] == seesCut) {
		return false, ""
	}
	if s.heldEpoch[i][p] == 0 {
		return !m.design.wantsOfHeld && m.releaseUnserved(s, i, o, p), ""
	}
	s.underway[i] = operation{kind: releasing, part: uint8(p), epoch: s.heldEpoch[i][p], to: uint8(o)}
	if s.run[o] == dead {
		broken = givesToDead
	}
	return true, broken
}

// unwant expires a partition request that was not renewed.
func (m *model) unwant(s *modelState, i, p int) (changed bool) {
	if s.run[i] != running || s.hasFlag(i, logCut) || !s.hasPartFlag(i, p, wants) {
		return false
	}
	s.partFlags[i][p] &^= wants | noticed
	return true
}
