package shard

import "testing"

func TestMovesAreLoggedUpToALimitForEachTable(t *testing.T) {
	var moves loggedMoves
	for _, table := range []uint64{7, 8, 7} {
		logged := 0
		for range 2 * maxLoggedMoves {
			if moves.allow(table) {
				logged++
			}
		}
		if logged != maxLoggedMoves {
			t.Errorf("table %d: logged %d moves, want %d", table, logged, maxLoggedMoves)
		}
	}
}
