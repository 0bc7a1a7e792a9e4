package ownership

import (
	"fmt"
	"hash/maphash"
	"time"
)

// step is one transition of the model, with the process and the partition that it involves.
type step struct {
	name string
	i, p int
}

func (a step) String() string { return fmt.Sprintf("%s(%d,%d)", a.name, a.i, a.p) }

// trySteps calls emit for each state that one step leads to.
func (m *model) trySteps(from *modelState, emit func(a step, to *modelState, broken string)) {
	var to modelState
	try := func(name string, i, p int, do func() (changed bool, broken string)) {
		to = *from
		if changed, broken := do(); changed || broken != "" {
			emit(step{name, i, p}, &to, broken)
		}
	}
	quiet := func(changed bool) (bool, string) { return changed, "" }
	m.tryFaults(from, try, &to)
	for i := range m.procs {
		if from.run[i] == notStarted || from.run[i] == dead {
			continue
		}
		try("gap", i, 0, func() (bool, string) { return quiet(m.gap(&to, i)) })
		try("thaw", i, 0, func() (bool, string) { return quiet(m.thaw(&to, i)) })
		if from.run[i] == frozen {
			continue
		}
		try("heal", i, 0, func() (bool, string) { return quiet(m.heal(&to, i)) })
		try("proceed", i, int(from.underway[i].part), func() (bool, string) { return m.proceed(&to, i) })
		try("beat", i, 0, func() (bool, string) { return m.beat(&to, i) })
		try("sayCut", i, 0, func() (bool, string) { return quiet(m.sayCut(&to, i)) })
		try("sayBack", i, 0, func() (bool, string) { return quiet(m.sayBack(&to, i)) })
		try("leave", i, 0, func() (bool, string) { return quiet(m.leave(&to, i)) })
		for j := range m.procs {
			try("learn", i, j, func() (bool, string) { return quiet(m.learn(&to, i, j)) })
		}
		for p := range m.parts {
			for _, empty := range []bool{true, false} {
				if from.hasFlag(i, clientsLost) {
					break // no client can reach i
				}
				name := "use"
				if empty {
					name = "useEmpty"
				}
				try(name, i, p, func() (bool, string) {
					_, changed, broken := m.use(&to, i, p, empty)
					return changed, broken
				})
				if !from.recordNames(int(from.record[p].holder), p, from.record[p].epoch) {
					break // no owner is asked to yield, so empty makes no difference
				}
			}
			if !m.design.noReread {
				try("reread", i, p, func() (bool, string) { return quiet(m.reread(&to, i, p)) })
			}
			try("move", i, p, func() (bool, string) { return quiet(m.move(&to, i, p)) })
			try("unwant", i, p, func() (bool, string) { return quiet(m.unwant(&to, i, p)) })
			for o := range m.procs {
				try("serveWant", i, p, func() (bool, string) { return m.serveWant(&to, i, o, p) })
			}
			if m.faults&appends != 0 {
				try("write", i, p, func() (bool, string) { return quiet(m.write(&to, i, p)) })
			}
		}
	}
	for p := range m.parts {
		try("arrive", 0, p, func() (bool, string) { return m.arrive(&to, p) })
	}
}

// tryFaults tries each fault that may happen, if the budget allows one more.
func (m *model) tryFaults(from *modelState, try func(string, int, int, func() (bool, string)), to *modelState) {
	if int(from.faults) >= m.budget {
		return
	}
	happen := func(kind fault, name string, i int, can bool, do func()) {
		if m.faults&kind == 0 || !can {
			return
		}
		try(name, i, 0, func() (bool, string) {
			do()
			to.faults++
			to.allowMoves(m)
			return true, ""
		})
	}
	for i := range m.procs {
		runs := from.run[i] == running
		o := from.underway[i]
		p := int(o.part)
		happen(freeze, "freeze", i, runs, func() { to.run[i] = frozen })
		happen(freezeInside, "freezeInside", i, runs && (o.kind == acquiring || o.kind == appending) && from.lockedBy[p] == 0 && !from.hasFlag(i, logCut), func() {
			to.run[i], to.lockedBy[p] = frozen, uint8(i+1)
		})
		happen(freezeInside, "freezeInBeat", i, runs && m.design.registryInOneFile, func() { to.run[i] = frozen; to.setFlag(i, registryLock) })
		happen(kill, "kill", i, runs || from.run[i] == frozen, func() { to.endProcess(i) })
		happen(gossipCut, "gossipCut", i, runs && !from.hasFlag(i, gossipLost), func() { to.setFlag(i, gossipLost) })
		happen(blackHole, "blackHole", i, runs && !from.hasFlag(i, gossipLost), func() { to.setFlag(i, gossipLost|clientsLost) })
		happen(cutLog, "cutLog", i, runs && !from.hasFlag(i, logCut), func() { to.setFlag(i, logCut) })
		happen(stallBeats, "stallBeats", i, runs && !from.hasFlag(i, beatsLost), func() { to.setFlag(i, beatsLost) })
		happen(drain, "drain", i, runs && !from.hasFlag(i, draining), func() { to.setFlag(i, draining) })
		happen(join, "join", i, i < 3 && from.run[i] == notStarted, func() { m.startProcess(to, i) })
		happen(restart, "restart", i, i == 3 && from.run[i] == notStarted && from.run[0] != running && !from.hasFlag(0, beating), func() {
			m.startProcess(to, i)
			if !m.design.youngerExits {
				to.clearFlag(0, listed) // Monitor.Register removes the entries of dead processes
			}
		})
		happen(loseAnswer, "loseAnswer", i, runs && o.kind == acquired, func() { to.underway[i] = operation{} })
		happen(duplicate, "duplicate", i, runs && o.kind == appending && from.recordNames(i, p, o.epoch), func() {
			if _, broken := m.proceed(to, i); broken == "" {
				to.lateCopy[p] = 1 + o.epoch
			}
		})
	}
}

// allowMoves runs when a fault begins or ends. Faults are rare enough that, by then, settled partitions may move
// again and the requests of live shards have expired.
func (s *modelState) allowMoves(m *model) {
	s.releases = [maxParts]uint8{}
	for i := range m.procs {
		for p := range m.parts {
			s.partFlags[i][p] &^= settled
			if s.run[i] == running {
				s.partFlags[i][p] &^= wants | noticed
			}
		}
		s.underway[i].flags &^= settling
	}
}

// startProcess starts a process, which learns who is alive from its first gossip exchange.
func (m *model) startProcess(s *modelState, i int) {
	s.run[i] = running
	s.flags[i] = listed | beating
	for j := range m.procs {
		m.learn(s, i, j)
	}
}

// thaw resumes a frozen process.
func (m *model) thaw(s *modelState, i int) bool {
	if s.run[i] != frozen {
		return false
	}
	s.run[i] = running
	s.clearFlag(i, registryLock)
	s.allowMoves(m)
	return true
}

// heal restores all of i's connections.
func (m *model) heal(s *modelState, i int) bool {
	if !s.hasFlag(i, logCut|gossipLost|clientsLost|beatsLost) {
		return false
	}
	s.clearFlag(i, logCut|gossipLost|clientsLost|beatsLost)
	s.allowMoves(m)
	return true
}

// searchResult is the result of a search.
type searchResult struct {
	states      int            // distinct states
	fixedPoints int            // distinct final states
	depth       int            // steps to the last state
	steps       map[string]int // number of transitions, by step name
	broken      string         // the violated property, or ""
	trace       []string       // the steps that lead to the violation
	took        time.Duration
}

// search explores the states within the bounds breadth-first, until a property is violated or limit states are
// reached.
func (m *model) search(limit int) searchResult {
	type node struct {
		parent int32
		depth  int16
		i, p   int8
		name   string
	}
	begin := time.Now()
	states, nodes := []modelState{m.start()}, []node{{parent: -1}}
	index := map[uint64]struct{}{hash(&states[0]): {}}
	f := searchResult{steps: map[string]int{}}
	rests := m.newFairScheduler()
	fail := func(at int32, last, broken string) {
		f.broken, f.depth = broken, int(nodes[at].depth)+1
		f.trace = []string{last}
		for n := at; nodes[n].parent >= 0; n = nodes[n].parent {
			f.trace = append([]string{step{nodes[n].name, int(nodes[n].i), int(nodes[n].p)}.String()}, f.trace...)
		}
	}
	for at := int32(0); int(at) < len(states) && f.broken == "" && len(states) < limit; at++ {
		s := states[at]
		f.depth = int(nodes[at].depth)
		if broken, last := rests.converge(s); broken != "" {
			fail(at, last, broken)
			break
		}
		if s.record[0].epoch >= m.epochs || s.record[1].epoch >= m.epochs {
			continue
		}
		m.trySteps(&s, func(a step, to *modelState, broken string) {
			if f.broken != "" {
				return
			}
			f.steps[a.name]++
			if broken == "" {
				broken = m.check(to)
			}
			if broken != "" {
				fail(at, a.String(), broken)
				return
			}
			if h := hash(to); !has(index, h) {
				index[h] = struct{}{}
				states = append(states, *to)
				nodes = append(nodes, node{at, nodes[at].depth + 1, int8(a.i), int8(a.p), a.name})
			}
		})
	}
	f.states, f.fixedPoints, f.took = len(states), rests.fixedPoints, time.Since(begin)
	return f
}

// Visited states are stored as 64-bit hashes. With 10 million states, the chance of a collision is 1 in 400,000.
var seed = maphash.MakeSeed()

func hash(s *modelState) uint64 { return maphash.Comparable(seed, *s) }

func has(known map[uint64]struct{}, h uint64) bool { _, ok := known[h]; return ok }

// check returns the safety property that s violates, or "".
func (m *model) check(s *modelState) string {
	for p := range m.parts {
		for i := range m.procs {
			if s.hasPartFlag(i, p, deposedSilently) && !s.owns(i, p) && m.mayAnswer(s, i, p) {
				return answersDeposed
			}
		}
		if s.releases[p] > 3 {
			return bounces
		}
		if m.isMisrouted(s, p) {
			return misrouted
		}
	}
	return ""
}

// isMisrouted reports whether all tables assign a released partition to a shard that would not acquire it. Only a
// client's command ends that state, so a client that follows no redirect would never be served.
func (m *model) isMisrouted(s *modelState, p int) bool {
	if !s.record[p].released {
		return false
	}
	named := noProc
	for i := range m.procs {
		if s.run[i] != running {
			continue
		}
		owner := m.tableOwner(s, i, p)
		if owner == noProc || (named != noProc && owner != named) {
			return false
		}
		named = owner
	}
	if named == noProc || !s.canServe(named) {
		return false
	}
	action, _ := m.decide(m.gatherView(s, named, p))
	return action != acquire
}

func (f searchResult) String() string {
	return fmt.Sprintf("%d states, depth %d, %d ways to rest, %.2f s", f.states, f.depth, f.fixedPoints, f.took.Seconds())
}
