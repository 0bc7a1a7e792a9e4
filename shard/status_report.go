package shard

import (
	"fmt"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// Status returns this shard's part of the cluster status. Any client can request it, so private rooms are not
// counted.
func (s *Server) Status() comms.StatusReport {
	self := s.manager.Self()
	m := comms.MemberStatus{Name: self.Name, Role: string(self.Role), State: string(self.State), Client: self.Client, Gossip: self.Gossip, Boot: self.Boot, Cut: self.Cut}
	s.open.mu.Lock()
	for sess := range s.open.sessions {
		if sess.role == comms.AsClient {
			m.Sessions++
		}
	}
	s.open.mu.Unlock()
	for _, p := range s.open.allPartitions() {
		p.mu.Lock()
		for name := range p.rooms {
			if !comms.IsPrivate(name) {
				m.Rooms++
			}
		}
		if !p.index.buildAt.IsZero() {
			m.Unindexed++
		}
		p.mu.Unlock()
	}
	m.Unindexed += int(s.unopened.Load())
	m.IndexMemory, m.IndexFull = s.index.Memory(), s.index.IsFull()
	m.Owned, m.TurnedAway = len(s.manager.Held()), s.preLogin.Rejected()
	m.HeartbeatGap = s.manager.HeartbeatGap().Milliseconds()
	s.addHealthAndTotals(&m)
	return comms.StatusReport{
		Cluster: s.opts.Cluster, Partitions: membership.Partitions, Table: fmt.Sprintf("%016x", s.opts.Gossip.Table().Version()), Members: []comms.MemberStatus{m},
		Faults: s.opts.Health.Faults(),
	}
}

// addHealthAndTotals adds the totals and the store's health to the shard's status.
func (s *Server) addHealthAndTotals(m *comms.MemberStatus) {
	s.opts.Health.Describe(m)
	s.totals.addToStatus(m)
	unerased, age := s.erasures.backlog()
	m.Unerased, m.UnerasedSeconds = unerased, int64(age.Seconds())
	m.PushAccepted, m.PushFailed = s.notifier.Totals()
	if store := s.storeHealth.Load(); store != nil {
		m.Stuck, m.MissingReplicas, m.DiskFree, m.DiskSize = store.Stuck, store.MissingReplicas, store.DiskFree, store.DiskSize
	}
}
