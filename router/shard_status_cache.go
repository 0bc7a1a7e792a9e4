package router

import (
	"slices"
	"sync"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// statusCache holds the last status report of each shard, so that /readyz responds at once even if shards or storage
// hang.
type statusCache struct {
	mu     sync.Mutex
	byBoot map[string]comms.StatusReport
}

// record stores the report of the shard with the given boot ID.
func (s *statusCache) record(boot string, report comms.StatusReport) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byBoot == nil {
		s.byBoot = map[string]comms.StatusReport{}
	}
	s.byBoot[boot] = report
}

// retainReports returns the reports of the given nodes, and deletes all others.
func (s *statusCache) retainReports(members []membership.Member) (reports []comms.StatusReport) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for boot := range s.byBoot {
		if !slices.ContainsFunc(members, func(m membership.Member) bool { return m.Boot == boot }) {
			delete(s.byBoot, boot)
		}
	}
	for _, m := range members {
		if report, ok := s.byBoot[m.Boot]; ok {
			reports = append(reports, report)
		}
	}
	return reports
}

// last returns the last status of the shard with the given boot ID, or the zero value if it has not reported yet.
func (s *statusCache) last(boot string) comms.MemberStatus {
	s.mu.Lock()
	defer s.mu.Unlock()
	if report, ok := s.byBoot[boot]; ok {
		return report.Members[0]
	}
	return comms.MemberStatus{}
}
