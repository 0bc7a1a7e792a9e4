package ratelimit

import (
	"flag"
	"math/rand/v2"
	"testing"
	"time"
)

var seed = flag.Uint64("seed", 0, "repeats the random steps of a failed test; 0: others each time")

// For any pattern of requests, the bucket allows at most the burst plus the refill, and never rejects after a wait of
// Every.
func TestBucketEnforcesBurstAndRate(t *testing.T) {
	from := *seed
	if from == 0 {
		from = rand.Uint64()
	}
	random := rand.New(rand.NewPCG(from, 0))
	for range 300 {
		l := Limit{Burst: 1 + random.IntN(50), Every: time.Duration(1 + random.Int64N(int64(time.Second)))}
		var b Bucket
		start := random.Int64N(1 << 60)
		now, lastTry := start, start
		var taken []int64
		for range 500 {
			if random.IntN(3) == 0 {
				now += random.Int64N(int64(l.Every) * int64(1+random.IntN(2*l.Burst)))
			}
			wait := b.Wait(&l, now)
			if ok := b.Take(&l, now); ok != (wait == 0) {
				t.Fatalf("-seed %d: %+v allows it: %t, although it said to wait for %s", from, l, ok, wait)
			} else if ok {
				taken = append(taken, now)
			} else if now-lastTry >= int64(l.Every) {
				t.Fatalf("-seed %d: %+v rejected a request after a wait of %s", from, l, time.Duration(now-lastTry))
			}
			lastTry = now
		}
		for i, since := range taken {
			for n, at := range taken[i:] {
				if most := l.Burst + int((at-since)/int64(l.Every)); n+1 > most {
					t.Fatalf("-seed %d: %+v allowed it %d times in %s", from, l, n+1, time.Duration(at-since))
				}
			}
		}
	}
}

func TestClockSetBackCostsOneWait(t *testing.T) {
	l, b := Limit{Burst: 5, Every: time.Second}, Bucket{}
	now := time.Now().UnixNano()
	for b.Take(&l, now) {
	}
	now -= int64(time.Hour)
	if b.Take(&l, now) {
		t.Error("a set clock gives more")
	}
	if !b.Take(&l, now+int64(time.Second)) {
		t.Error("refused after that")
	}
}

func TestNoLimit(t *testing.T) {
	l, b := PerSecond(0, 5000), Bucket{}
	for range 100_000 {
		if !b.Take(&l, 1) || b.Wait(&l, 1) != 0 {
			t.Fatal("refused without a limit")
		}
	}
}

func BenchmarkTake(b *testing.B) {
	l, bucket := PerSecond(50, 5000), Bucket{}
	b.ReportAllocs()
	for now := int64(1); b.Loop(); now += int64(time.Second) {
		bucket.Take(&l, now)
	}
}
