package router

import (
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// TestShutdownSendsGoodbye checks that the goodbye includes the reason and arrives before the connection
// closes.
func TestShutdownSendsGoodbye(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		c := dialPipe(t, r)
		defer c.nc.Close()
		c.send(hello)
		c.expect(`"welcome"`)
		deaf, theirs := net.Pipe() // never reads, and must not delay the shutdown
		defer deaf.Close()
		r.wg.Go(func() { r.serve(theirs, false) })
		if _, err := io.WriteString(deaf, hello+"\n"); err != nil {
			t.Fatal(err)
		}
		begun := time.Now()
		go stop()
		c.expect(`"goodbye"`, `"shutdown"`)
		r.wg.Wait()
		if took := time.Since(begun); took > 2*goodbyeTimeout {
			t.Errorf("the router took %s to end", took)
		}
	})
}
