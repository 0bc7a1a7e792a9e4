package fanout

import (
	"strings"
	"sync"
	"testing"
)

// Allocations per message must not grow with the number of readers. The result for one reader is subtracted to
// exclude the ring's own allocations.
func TestDeliveryAllocatesNothing(t *testing.T) {
	event := []byte(strings.Repeat("x", 119) + "\n")
	perMessage := func(readers int) float64 {
		p := startPool(t)
		r := p.NewRing(0, &memorySource{})
		list := join(t, p, r, readers)
		var seq uint64
		publish := func() {
			seq++
			r.Append(seq, event)
			r.Wake()
		}
		publish()
		for _, l := range list {
			l.expectLine(t, string(event[:len(event)-1])) // warms up the buffers
			go func() {
				for l.lines.Scan() {
				}
			}()
		}
		return testing.AllocsPerRun(200, publish)
	}
	for _, n := range []int{101, largeRing + 1} {
		one, many := perMessage(1), perMessage(n)
		if each := (many - one) / float64(n-1); each > 0.005 { // includes allocations by the reader goroutines
			t.Errorf("%g allocations a delivery (%g a message to 1, %g to %d)", each, one, many, n)
		}
	}
}

func BenchmarkFanout1000(b *testing.B) {
	p, log := startPool(b), &memorySource{}
	r := p.NewRing(0, log)
	var got sync.WaitGroup
	for range 1000 {
		server, client := tcpPair(b)
		o := p.NewWriter(server, func(error) {})
		o.Attach(r, 0, nil)
		o.Flush()
		go func() {
			buf := make([]byte, 64<<10)
			for {
				n, err := client.Read(buf)
				if err != nil {
					return
				}
				for _, c := range buf[:n] {
					if c == '\n' {
						got.Done()
					}
				}
			}
		}()
	}
	event := []byte(strings.Repeat("x", 119) + "\n")
	var seq uint64
	b.ReportAllocs()
	for b.Loop() {
		got.Add(1000)
		seq++
		r.Append(seq, event)
		r.Wake()
		got.Wait()
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(1000*b.N), "ns/delivery")
}
