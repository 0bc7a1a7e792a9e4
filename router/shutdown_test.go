package router

import (
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// TestClientsHearThatTheRouterEnds checks that the goodbye includes the reason and arrives before the connection
// closes.
func TestClientsHearThatTheRouterEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := inBubble()
		c := meet(t, r)
		defer c.nc.Close()
		c.say(hello)
		c.hear(`"welcome"`)
		deaf, theirs := net.Pipe() // never reads, and must not delay the shutdown
		defer deaf.Close()
		r.wg.Go(func() { r.serve(theirs, false) })
		if _, err := io.WriteString(deaf, hello+"\n"); err != nil {
			t.Fatal(err)
		}
		begun := time.Now()
		go stop()
		c.hear(`"goodbye"`, `"shutdown"`)
		r.wg.Wait()
		if took := time.Since(begun); took > 2*goodbyeTimeout {
			t.Errorf("the router took %s to end", took)
		}
	})
}
