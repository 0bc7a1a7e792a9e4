package balance

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/resources/natural"
)

var (
	errMoving  = errors.New("partitions are still moving; try again")
	errChanged = errors.New("the cluster's nodes or pins have changed since the measurement began; try again")
)

// Snapshot is the state of a healthy cluster in which no partition is moving.
type Snapshot struct {
	Placement
	Report comms.StatusReport

	at       time.Time
	boots    []string                      // of all nodes, sorted
	counters [membership.Partitions]uint64 // see comms.HeldPartition.Load
}

// PinsOf converts pins and exceptions for membership.Table.WithPins.
func PinsOf(list []comms.PartitionPin) membership.Pins {
	pins := membership.Pins{}
	for _, pin := range list {
		pins[pin.Partition] = pin.Shard
	}
	return pins
}

// TableOf computes the partition table from a router's report, as each node does from gossip.
func TableOf(report comms.StatusReport) *membership.Table {
	var members []membership.Member
	for _, m := range report.Members {
		members = append(members, membership.Member{
			Name: m.Name, Boot: m.Boot, Role: membership.Role(m.Role), State: membership.State(m.State), Cut: m.Cut,
		})
	}
	return membership.NewTable(membership.Placed(members)).WithPins(PinsOf(report.Pins))
}

// Version returns a table's version in the format of comms.StatusReport.Table.
func Version(table *membership.Table) string { return fmt.Sprintf("%016x", table.Version()) }

// Observe interprets a report that has Activity. Its error explains why no partition may move now.
func Observe(report comms.StatusReport, at time.Time) (*Snapshot, error) {
	s := &Snapshot{Report: report, at: at}
	table := TableOf(report)
	for _, m := range report.Members {
		s.boots = append(s.boots, m.Boot)
		if m.Role != string(membership.RoleShard) {
			continue
		}
		if err := s.addShard(m, table); err != nil {
			return nil, err
		}
	}
	switch {
	case len(table.Shards()) == 0:
		return nil, errors.New("the cluster has no active shard; start one with px shard --name NAME")
	case Version(table) != report.Table:
		return nil, errMoving
	}
	slices.Sort(s.boots)
	s.Placement = placementOf(table, report.Pins)
	return s, nil
}

// addShard records a shard's counters, provided that it is healthy and holds only partitions that the table assigns to it.
func (s *Snapshot) addShard(m comms.MemberStatus, table *membership.Table) error {
	shards := s.Report.Activity.Shards
	i := slices.IndexFunc(shards, func(a comms.ShardActivity) bool { return a.Boot == m.Boot })
	switch {
	case m.State != string(membership.StateActive):
		return fmt.Errorf("shard %s is %s; try again afterwards", m.Name, m.State)
	case m.Unknown:
		return fmt.Errorf("shard %s is not responding; see px status", m.Name)
	case m.Cut || m.Stuck || m.MissingReplicas > 0:
		return fmt.Errorf("the storage of shard %s is failing or lacks a replica; see px status", m.Name)
	case i < 0 || shards[i].Load == nil:
		return fmt.Errorf("shard %s has not reported its load; try again", m.Name)
	}
	for _, held := range shards[i].Held {
		if owner, ok := table.Owner(held.Partition); !ok || owner.Boot != m.Boot {
			return errMoving
		}
		s.counters[held.Partition] = held.Load
	}
	return nil
}

// placementOf returns the placement of a table that has shards, and to which pins are applied.
func placementOf(table *membership.Table, pins []comms.PartitionPin) (p Placement) {
	for _, m := range table.Shards() {
		p.Shards = append(p.Shards, m.Name)
	}
	slices.SortFunc(p.Shards, natural.Compare)
	isException := map[int]bool{}
	for _, pin := range pins {
		isException[pin.Partition] = pin.Exception
	}
	for i := range p.Partitions {
		home, _ := table.Ring().Owner(i)
		owner, _ := table.Owner(i)
		p.Partitions[i] = Place{
			Home: slices.Index(p.Shards, home.Name), Owner: slices.Index(p.Shards, owner.Name),
			Exception: isException[i], Fixed: table.Pinned(i) != "" && !isException[i],
		}
	}
	// Moving the accounts room would replace the shard that decides, in the middle of its plan.
	p.Partitions[membership.Partition(accounts.Room)].Fixed = true
	return p
}

// LoadSince returns the load between an earlier snapshot and s. It fails if the cluster has changed meanwhile.
func (s *Snapshot) LoadSince(earlier *Snapshot) (*Load, error) {
	if !slices.Equal(s.boots, earlier.boots) || s.Report.Table != earlier.Report.Table {
		return nil, errChanged
	}
	load := &Load{}
	for i, micros := range s.counters {
		if micros >= earlier.counters[i] { // Otherwise the shard has reopened the partition, and counts from zero.
			micros -= earlier.counters[i]
		}
		load[i] = float64(micros) / float64(max(1, s.at.Sub(earlier.at).Microseconds()))
	}
	return load, nil
}

// BusiestRooms returns the public rooms that cause at least a quarter of a partition's recent load.
func (s *Snapshot) BusiestRooms(partition int) []string {
	rooms := slices.DeleteFunc(slices.Clone(s.Report.Activity.Rooms), func(r comms.RoomActivity) bool { return r.Partition != partition })
	cost := func(r comms.RoomActivity) uint64 { return r.Flow.Messages * Cost(r.People) }
	var total uint64
	for _, r := range rooms {
		total += cost(r)
	}
	names := []string{}
	for _, r := range rooms {
		if r.Room != "" && cost(r) > total/4 {
			names = append(names, r.Room)
		}
	}
	return names
}
