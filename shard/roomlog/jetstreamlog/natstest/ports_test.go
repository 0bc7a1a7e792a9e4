package natstest

import "testing"

// A restarted server must find its ports still free.
func TestFreePortsAreUnique(t *testing.T) {
	given := map[int]bool{}
	for range 400 {
		for _, port := range freePorts(t, 3) {
			if given[port] {
				t.Fatalf("port %d is another server's, which may be started again", port)
			}
			given[port] = true
		}
	}
}
