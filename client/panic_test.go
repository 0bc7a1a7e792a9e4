package client_test

import (
	"sync/atomic"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/resources/contain"
)

// A client that took the end of the events for a normal one would save the message that has caused the panic, and crash
// again at its next start.
func TestPanicIsReportedBeforeTheEventsEnd(t *testing.T) {
	c := newCluster("s1")
	t.Cleanup(c.close)
	var session atomic.Pointer[client.Session]
	wereOpen := make(chan bool, 1)
	ctx := contain.WithSession(t.Context(), func() {
		for {
			select {
			case _, isOpen := <-session.Load().Events():
				if isOpen {
					continue
				}
				wereOpen <- false
			default:
				wereOpen <- true
			}
			return
		}
	})
	s, err := client.Connect(ctx, client.Options{Routers: []string{c.router.addr()}, User: "ada"})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	session.Store(s)
	if err := s.Join(t.Context(), "go", nil); err != nil {
		t.Fatal(err)
	}
	s.Post("go", "panic-in-sdk-loop") //nolint:errcheck // The session may have ended before Post returns.
	if !<-wereOpen {
		t.Error("the events ended before the panic was reported")
	}
}
