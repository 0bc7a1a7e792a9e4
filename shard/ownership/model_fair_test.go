package ownership

import "fmt"

// fairScheduler checks liveness. From a given state it injects no further faults, repairs nothing, and lets every
// process take every possible step in turn. Once the state stops changing, every partition that a client has used
// must be owned and reachable.
type fairScheduler struct {
	m           *model
	converging  map[uint64]struct{} // hashes of states known to converge correctly
	fixedPoints int                 // distinct final states
}

func (m *model) newFairScheduler() *fairScheduler {
	return &fairScheduler{m: m, converging: map[uint64]struct{}{}}
}

// maxRounds is more rounds than any state needs to converge. A state that still changes after that never will.
const maxRounds = 24

// converge runs rounds until s stops changing. It returns the property that was violated, if any, and where.
func (f *fairScheduler) converge(s modelState) (broken, where string) {
	s.faults, s.releases = 0, [maxParts]uint8{}
	var way []uint64
	for range maxRounds {
		h := hash(&s)
		if has(f.converging, h) {
			f.markConverging(way)
			return "", ""
		}
		way = append(way, h)
		was := s
		if broken := f.m.round(&s); broken != "" {
			return broken, "fairly"
		}
		if s == was {
			if broken, where := f.m.checkServed(&s); broken != "" {
				return broken, where
			}
			f.fixedPoints++
			f.markConverging(way)
			return "", ""
		}
	}
	return neverConverges, "fairly"
}

// markConverging records that all states on a path converge correctly.
func (f *fairScheduler) markConverging(way []uint64) {
	for _, h := range way {
		f.converging[h] = struct{}{}
	}
}

// round lets every process and client take every possible step.
func (m *model) round(s *modelState) (broken string) {
	also := func(_ bool, b string) {
		if broken == "" {
			broken = b
		}
	}
	settle := func() {
		for range 3 {
			for i := range m.procs {
				also(m.proceed(s, i))
			}
		}
	}
	settle()
	for i := range m.procs {
		m.gap(s, i)
		m.sayCut(s, i)
		if s.run[i] == running {
			also(m.beat(s, i))
		}
		m.sayBack(s, i)
	}
	for o := range m.procs {
		for i := range m.procs {
			m.learn(s, o, i)
		}
	}
	for p := range m.parts {
		also(m.arrive(s, p))
		for i := range m.procs {
			if !m.design.noReread {
				m.reread(s, i, p)
			}
			for o := range m.procs {
				gave, b := m.serveWant(s, i, o, p)
				also(gave, b)
				if gave {
					settle()
				}
			}
			if m.move(s, i, p) {
				settle()
			}
		}
	}
	for i := range m.procs {
		m.leave(s, i)
		for p := range m.parts {
			m.unwant(s, i, p)
		}
	}
	for p := range m.parts {
		if s.usedParts&(1<<p) == 0 && !m.design.acquireAll {
			continue
		}
		for i := range m.procs {
			also(true, m.serveClient(s, i, p, settle))
			if m.write(s, i, p) {
				settle()
			}
		}
	}
	s.releases = [maxParts]uint8{}
	return broken
}

// serveClient simulates a client that uses p at i and follows redirects.
func (m *model) serveClient(s *modelState, i, p int, settle func()) (broken string) {
	for range 4 {
		if s.run[i] != running || s.hasFlag(i, clientsLost) {
			return broken
		}
		to, _, b := m.use(s, i, p, true)
		if b != "" && broken == "" {
			broken = b
		}
		settle()
		if to == noProc || to == i {
			return broken
		}
		i = to
	}
	return broken
}

// canServe reports whether i can own a partition and serve clients.
func (s *modelState) canServe(i int) bool {
	return s.run[i] == running && !s.hasFlag(i, logCut|beatsLost|clientsLost|draining)
}

// checkServed checks that each partition that was used is served, and that clients find
// its owner from every process.
func (m *model) checkServed(s *modelState) (broken, where string) {
	any := false
	for i := range m.procs {
		any = any || s.canServe(i)
		for p := range m.parts {
			if s.run[i] == running && !s.hasFlag(i, logCut) && s.heldEpoch[i][p] != 0 && !s.owns(i, p) {
				return answersDeposed, fmt.Sprintf("at rest(%d,%d)", i, p)
			}
		}
	}
	if !any {
		return "", ""
	}
	for p := range m.parts {
		if s.usedParts&(1<<p) == 0 {
			continue
		}
		for i := range m.procs {
			if s.run[i] != running || s.hasFlag(i, clientsLost|logCut) {
				continue
			}
			if o := m.followRedirects(s, i, p); o == noProc || !s.owns(o, p) || s.lockedBy[p] != 0 && int(s.lockedBy[p]) != o+1 {
				return unreachable, fmt.Sprintf("at rest(%d,%d)", i, p)
			}
		}
	}
	return "", ""
}

// followRedirects returns the process that a client of p reaches if it starts at i: the owner, or a process that
// would acquire p now.
func (m *model) followRedirects(s *modelState, i, p int) int {
	for range 4 {
		if i == noProc || s.run[i] != running || s.hasFlag(i, clientsLost|logCut) {
			return noProc
		}
		if s.owns(i, p) {
			return i
		}
		action, where := m.decide(m.gatherView(s, i, p))
		if action == acquire {
			return i
		}
		i = procAt(where.Addr)
	}
	return noProc
}

// hasTaker reports whether a client can get p served without any further gossip.
func (m *model) hasTaker(s *modelState, p int) bool {
	for i := range m.procs {
		if m.followRedirects(s, i, p) != noProc {
			return true
		}
	}
	return false
}
