package testport

import (
	"net"
	"testing"
)

func TestReservedAndUsedPortsAreSkipped(t *testing.T) {
	var used int
	t.Run("a server outlives its test", func(inner *testing.T) {
		used = Reserve(inner)
		server, err := net.Listen("tcp", loopback(used+Block-1))
		if err != nil {
			inner.Fatal(err)
		}
		t.Cleanup(func() { server.Close() })
	})
	taken := map[int]bool{used: true}
	for range 5 {
		tried.Store(0) // Start at the same block, as another process may.
		first := Reserve(t)
		if taken[first] {
			t.Fatalf("Reserve returned port %d again; want a port other than %v", first, taken)
		}
		taken[first] = true
	}
}
