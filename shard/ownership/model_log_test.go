package ownership

// This file models storage operations. An operation takes effect some steps after it was decided, when the state may
// have changed, and its response arrives later still.

// proceed advances i's operation by one step: it applies the operation to storage, or delivers the response.
func (m *model) proceed(s *modelState, i int) (changed bool, broken string) {
	o := s.underway[i]
	p := int(o.part)
	if s.run[i] != running || o.kind == noOp {
		return false, ""
	}
	if o.kind == acquired {
		return true, m.finishAcquire(s, i)
	}
	if s.hasFlag(i, logCut) {
		s.underway[i] = operation{} // rejected
		return true, ""
	}
	if l := int(s.lockedBy[p]); l != 0 && l != i+1 {
		if o.kind == acquiring || !m.design.acquireForces {
			if changed, broken := m.endBlocker(s, i, l-1, p); changed {
				return true, broken
			}
		}
		s.underway[i] = operation{} // rejected
		if o.kind == releasing && !s.owns(i, p) {
			s.forgetHolding(i, p)
		}
		return true, ""
	}
	if !m.design.lockHeld {
		s.lockedBy[p] = 0
	}
	s.underway[i] = operation{}
	r := &s.record[p]
	switch o.kind {
	case acquiring:
		if r.epoch != o.epoch || r.released != (o.flags&released != 0) {
			return true, ""
		}
		if s.usedParts&(1<<p) == 0 {
			broken = opensUnused
		}
		m.depose(s, int(r.holder), p)
		next := ownerRecord{epoch: r.epoch + 1, holder: uint8(i)}
		if m.design.sameEpoch && r.epoch > 0 {
			next.epoch = r.epoch
		}
		*r = next
		s.underway[i] = operation{kind: acquired, part: uint8(p), epoch: next.epoch, flags: o.flags}
		if m.design.lockHeld {
			s.lockedBy[p] = uint8(i + 1)
		}
	case appending:
		if !m.design.skipFence && (r.epoch != o.epoch || r.released) {
			m.reread(s, i, p) // as in Manager.Fenced
			return true, ""
		}
		if int(r.holder) != i || r.epoch != o.epoch || o.epoch < s.newestEpoch[p] {
			broken = twoWriters
		}
		s.newestEpoch[p] = o.epoch
	case releasing:
		s.forgetHolding(i, p)
		if r.epoch != o.epoch || r.released || int(r.holder) != i {
			return true, ""
		}
		m.release(s, p, int(o.to))
		if t := int(o.to); o.flags&offered != 0 && t != noProc && s.run[t] == running && s.canReach(i, t) && s.member(t).State == "active" && !s.hasFlag(t, logCut|saidCut) {
			if m.design.toNobody {
				r.next = noProc
			}
			if !m.hasTaker(s, p) {
				broken = orphaned
			}
		}
	}
	return true, broken
}

// depose records that h was deposed without its knowledge. It sent no heartbeat for a second, and must no longer
// serve p.
func (m *model) depose(s *modelState, h, p int) {
	if s.hasFlag(h, beating) {
		return
	}
	if s.heldEpoch[h][p] != 0 {
		s.partFlags[h][p] |= deposedSilently
	}
	if s.underway[h].kind == acquired && int(s.underway[h].part) == p {
		s.underway[h].flags |= deposed
	}
}

// finishAcquire delivers the response to an acquire.
func (m *model) finishAcquire(s *modelState, i int) (broken string) {
	o := s.underway[i]
	p := int(o.part)
	s.underway[i] = operation{}
	s.heldEpoch[i][p] = o.epoch
	s.partFlags[i][p] = 0 // also clears wants
	if o.flags&beatsBroken == 0 || m.design.timeOfAnswer {
		s.partFlags[i][p] |= confirmed
	}
	if o.flags&beatMissed == 0 || m.design.timeOfAnswer {
		if o.flags&deposed != 0 && o.flags&beatMissed != 0 {
			broken = answersDeposed // it serves the command that triggered the acquire over a second ago
		}
	}
	if m.design.beatIsFresh {
		s.partFlags[i][p] |= recent
	}
	if o.flags&deposed != 0 {
		s.partFlags[i][p] |= deposedSilently
	}
	if o.flags&settling != 0 {
		s.partFlags[i][p] |= settled
	}
	return broken
}

// endBlocker models Manager.killLockHolder: i's write is blocked by process l, which is frozen in a transaction.
func (m *model) endBlocker(s *modelState, i, l, p int) (changed bool, broken string) {
	if m.design.lockHeld {
		return false, "" // in this design, holding the lock does not imply a transaction
	}
	victim := l
	if m.design.endNamed && s.record[p].epoch != 0 {
		victim = int(s.record[p].holder)
		if s.run[victim] == dead {
			return false, ""
		}
		if s.run[victim] == running {
			broken = endsInnocent
		}
	} else if gone, _ := m.judge(s, i, victim); !gone || s.run[victim] == dead {
		return false, ""
	}
	s.endProcess(victim)
	return true, broken
}

// write begins the append of a message.
func (m *model) write(s *modelState, i, p int) (changed bool) {
	if s.run[i] != running || s.underway[i].kind != noOp || s.hasFlag(i, logCut) || !m.mayAnswer(s, i, p) && !s.owns(i, p) || s.heldEpoch[i][p] == 0 {
		return false
	}
	s.underway[i] = operation{kind: appending, part: uint8(p), epoch: s.heldEpoch[i][p]}
	return true
}

// arrive delivers a delayed duplicate of an append that is already stored. Storage must reject it, because the
// partition has a newer record than the duplicate expects.
func (m *model) arrive(s *modelState, p int) (changed bool, broken string) {
	if s.lateCopy[p] == 0 {
		return false, ""
	}
	if r := s.record[p]; m.design.ownerSubject && r.epoch == s.lateCopy[p]-1 && !r.released {
		broken = twice
	}
	s.lateCopy[p] = 0
	return true, broken
}
