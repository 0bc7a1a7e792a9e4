package timeline

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"positivity-exchange/comms"
)

func TestRecentJudgesMisdatedRecordsByTheirPosition(t *testing.T) {
	now := time.Now()
	times := map[rune]time.Time{'o': now.Add(-time.Hour), 'r': now, '0': time.UnixMilli(5), 'f': now.AddDate(1, 0, 0)}
	for records, want := range map[string][]int{ // oldest first: old, recent, 1970 or future
		"oorr":  {3, 2},
		"or0r":  {3, 2, 1},
		"orr00": {4, 3, 2, 1},
		"o0r":   {2},
		"oo0":   nil,
		"orfr":  {3, 2, 1},
		"ofor":  {3},
		"oof":   {2},
		"rroor": {4, 1, 0},
	} {
		recent := Recent[int]{Since: now.Add(-time.Minute).UnixMilli()}
		for i, kind := range slices.Backward([]rune(records)) {
			recent.Look(times[kind].UnixMilli(), i)
		}
		if !slices.Equal(recent.Found, want) {
			t.Errorf("%s: got %v, want %v", records, recent.Found, want)
		}
	}
}

func TestRecentEndsOnlyAfterManyOldRecords(t *testing.T) {
	recent := Recent[int]{Since: time.Now().UnixMilli()}
	for i := 1; i <= maxConsecutiveOld; i++ {
		if !recent.Look(0) || recent.Look(recent.Since-1) != (i < maxConsecutiveOld) {
			t.Fatalf("wrong answer after %d old records", i)
		}
	}
}

func TestFirstIsNotMisledByMisdatedRecords(t *testing.T) {
	start := time.Now().AddDate(0, 0, -30).UnixMilli()
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		records := make([]comms.Record, 1+random.IntN(3000))
		for i := range records {
			records[i] = comms.Record{Seq: uint64(i + 1), Time: start + int64(i)}
		}
		target := random.IntN(len(records))
		for range random.IntN(4) * int(seed%2) { // long runs that are obviously wrong
			at, wrong := random.IntN(len(records)), []int64{0, 2 * start}[random.IntN(2)]
			for i := at; i < min(len(records), at+random.IntN(700)); i++ {
				records[i].Time = wrong
			}
		}
		for i := range records { // single plausible ones, away from the target
			if i%50 == int(seed%50) && (i < target-sampleSize || i > target+sampleSize) && seed%2 == 0 {
				records[i].Time = start + int64(random.IntN(2)*1e6-1)
			}
		}
		if records[target].Time != start+int64(target) {
			continue
		}
		got, err := First(records[target].Time, uint64(len(records)), func(from uint64, limit int) ([]comms.Record, error) {
			return slices.Clone(records[from-1 : min(int(from-1)+limit, len(records))]), nil
		})
		if err != nil || got != records[target].Seq {
			t.Errorf("seed %d: got #%d, %v; want #%d", seed, got, err, records[target].Seq)
		}
	}
}
