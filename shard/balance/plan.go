package balance

import (
	"cmp"
	"slices"

	"positivity-exchange/membership"
)

// MaxExceptions is the most exceptions that a cluster stores.
const MaxExceptions = 64

// Thresholds of a plan, as multiples of Load.LowerBound.
const (
	goal        = 1.03  // a load of the busiest shard that needs no further move
	minMoveGain = 0.005 // the least by which a move must relieve the busiest shard
	minPlanGain = 0.05  // the same for a whole plan, so that repeating px rebalance does not chase noise
	negligible  = 0.002 // a partition with less load needs no exception
)

// Placement is the assignment of partitions to shards, which it identifies by their index in Shards.
type Placement struct {
	Shards     []string
	Partitions [membership.Partitions]Place
}

// Place is the assignment of one partition.
type Place struct {
	Home      int  // the shard that the hash ring chooses
	Owner     int  // the shard after pins and exceptions
	Exception bool // an exception is stored; it has no effect if its shard is gone, or has become Home
	Fixed     bool // the partition must not move
}

// Move reassigns a partition. From equals To if it only drops an exception that has no effect.
type Move struct {
	Partition int
	From, To  int
}

// ShardLoads returns the load of each shard.
func (p *Placement) ShardLoads(load *Load) []float64 {
	loads := make([]float64, len(p.Shards))
	for i, place := range p.Partitions {
		loads[place.Owner] += load[i]
	}
	return loads
}

// peak returns the load of the busiest shard.
func (p *Placement) peak(load *Load) float64 { return slices.Max(p.ShardLoads(load)) }

// Drops reports whether a move returns its partition to the hash ring.
func (p *Placement) Drops(m Move) bool { return m.To == p.Partitions[m.Partition].Home }

// After returns the placement that results from moves.
func (p *Placement) After(moves ...Move) *Placement {
	after := *p
	for _, m := range moves {
		after.Partitions[m.Partition].Owner = m.To
		after.Partitions[m.Partition].Exception = !p.Drops(m)
	}
	return &after
}

// drops returns the move that drops each exception.
func (p *Placement) drops() (moves []Move) {
	for i, place := range p.Partitions {
		if place.Exception {
			moves = append(moves, Move{i, place.Owner, place.Home})
		}
	}
	return moves
}

// Plan returns a few moves that bring the busiest shard's load close to Load.LowerBound, or none if they would gain too
// little. It moves no partition twice, and never exceeds MaxExceptions if the moves are made in order.
func Plan(before *Placement, load *Load) []Move {
	bound := load.LowerBound(len(before.Shards))
	p := before.pruned(load, goal*bound)
	for p.peak(load) > goal*bound {
		move, gain := p.bestMove(load)
		if gain < minMoveGain*bound {
			break
		}
		p = p.After(move)
	}
	p = p.pruned(load, p.peak(load))
	if before.peak(load)-p.peak(load) <= minPlanGain*bound {
		return nil
	}
	return before.movesTo(p, load)
}

// bestMove returns the move from the busiest to the least busy shard that most lowers the higher of their loads.
func (p *Placement) bestMove(load *Load) (best Move, bestGain float64) {
	loads := p.ShardLoads(load)
	from := slices.Index(loads, slices.Max(loads))
	to := slices.Index(loads, slices.Min(loads))
	hasRoom := len(p.drops()) < MaxExceptions
	for i, place := range p.Partitions {
		mayMove := place.Owner == from && !place.Fixed && (hasRoom || place.Exception)
		gain := min(load[i], loads[from]-loads[to]-load[i])
		if mayMove && gain > bestGain {
			best, bestGain = Move{i, from, to}, gain
		}
	}
	return best, bestGain
}

// pruned returns the placement without the exceptions that are not needed to keep the shards' load within ceiling.
// Those that make no difference stay while the list has room, because their rooms or their shard may only be pausing.
func (p *Placement) pruned(load *Load, ceiling float64) *Placement {
	isCrowded := len(p.drops()) > MaxExceptions/2
	for _, drop := range p.drops() {
		isSpared := !isCrowded && p.isIrrelevant(drop, load)
		if !isSpared && p.canDrop(drop, load, ceiling) {
			p = p.After(drop)
		}
	}
	return p
}

// canDrop reports whether dropping an exception makes no difference, or keeps the receiving shard's load within ceiling.
func (p *Placement) canDrop(drop Move, load *Load, ceiling float64) bool {
	return p.isIrrelevant(drop, load) || p.ShardLoads(load)[drop.To]+load[drop.Partition] <= ceiling
}

func (p *Placement) isIrrelevant(drop Move, load *Load) bool {
	return drop.From == drop.To || load[drop.Partition] < negligible*load.LowerBound(len(p.Shards))
}

// movesTo returns the moves that lead to another placement: first those that drop exceptions, then the largest.
func (p *Placement) movesTo(after *Placement, load *Load) []Move {
	var drops, others []Move
	for i, place := range after.Partitions {
		switch move := (Move{i, p.Partitions[i].Owner, place.Owner}); {
		case place == p.Partitions[i]:
		case p.Drops(move):
			drops = append(drops, move)
		default:
			others = append(others, move)
		}
	}
	slices.SortStableFunc(others, func(a, b Move) int { return cmp.Compare(load[b.Partition], load[a.Partition]) })
	return append(drops, others...)
}
