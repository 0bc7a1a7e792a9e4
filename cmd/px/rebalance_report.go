package main

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"positivity-exchange/shard/balance"
)

// rebalanceReport is the output of px rebalance; rebalanceHelp describes its fields.
type rebalanceReport struct {
	Load   float64         `json:"load"`
	Idle   bool            `json:"idle"`
	Noise  bool            `json:"noise,omitempty"`
	Shards []shardShares   `json:"shards"`
	Moves  []partitionMove `json:"moves"`
	Moved  int             `json:"moved"`
	Limit  *partitionShare `json:"limit,omitempty"`
}

type shardShares struct {
	Shard  string  `json:"shard"`
	Before float64 `json:"before"`
	After  float64 `json:"after"`
}

type partitionShare struct {
	Partition int      `json:"partition"`
	Share     float64  `json:"share"`
	Rooms     []string `json:"rooms"`
}

type partitionMove struct {
	partitionShare
	From string `json:"from"`
	To   string `json:"to"`
}

// limitingShare is the multiple of a shard's even share above which a partition is reported as the limit.
const limitingShare = 1.1

func newRebalanceReport(s *balance.Snapshot, load *balance.Load, moves []balance.Move, isIdle bool) rebalanceReport {
	report := rebalanceReport{Load: load.Total(), Idle: isIdle, Moves: []partitionMove{}}
	total := cmp.Or(report.Load, 1)
	describe := func(p int) partitionShare {
		return partitionShare{p, load[p] / total, s.BusiestRooms(p)}
	}
	before, after := s.ShardLoads(load), s.After(moves...).ShardLoads(load)
	for i, name := range s.Shards {
		report.Shards = append(report.Shards, shardShares{name, before[i] / total, after[i] / total})
	}
	for _, m := range moves {
		report.Moves = append(report.Moves, partitionMove{describe(m.Partition), s.Shards[m.From], s.Shards[m.To]})
	}
	if largest := describe(load.Largest()); !isIdle && largest.Share*float64(len(s.Shards)) > limitingShare {
		report.Limit = &largest
	}
	return report
}

// label returns the partition's number, followed by its rooms if any can be named.
func (p partitionShare) label() string {
	if len(p.Rooms) == 0 {
		return fmt.Sprint(p.Partition)
	}
	return fmt.Sprintf("%d (#%s)", p.Partition, strings.Join(p.Rooms, " #"))
}

func (r rebalanceReport) printPlan(to io.Writer) error {
	return printTable(to, func(w io.Writer) {
		if r.Idle {
			fmt.Fprintln(w, "Nothing to move: too few messages were sent. Try a busier time, or a longer --window.")
			return
		}
		fmt.Fprintln(w, "SHARD\tLOAD\tAFTER")
		for _, s := range r.Shards {
			fmt.Fprintf(w, "%s\t%.0f%%\t%.0f%%\n", s.Shard, 100*s.Before, 100*s.After)
		}
		switch {
		case r.Noise:
			fmt.Fprintln(w, "\nNothing to move: these differences may be chance. Try a longer --window.")
		case len(r.Moves) == 0:
			fmt.Fprintln(w, "\nNothing to move: no unpinned partition would relieve the busiest shard enough.")
		default:
			fmt.Fprintln(w, "\nPARTITION\tLOAD\tFROM\tTO")
		}
		for _, m := range r.Moves {
			fmt.Fprintf(w, "%s\t%.1f%%\t%s\t%s\n", m.label(), 100*m.Share, m.From, m.To)
		}
		if r.Limit != nil {
			fmt.Fprintf(w, "\nPartition %s is the limit: it has %.0f%% of the load.\n", r.Limit.label(), 100*r.Limit.Share)
			fmt.Fprintln(w, "More shards cannot split a room. If it has many readers, let routers relay it\n"+
				"with --public: see px help networking.")
		}
	})
}
