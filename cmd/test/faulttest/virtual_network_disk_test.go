package faulttest

import (
	"errors"
	"testing"

	"positivity-exchange/cmd/test/faulttest/netns"
)

// newSite returns an isolated site for a cluster, or skips the test if none can be created.
func newSite(t *testing.T) *Site {
	t.Helper()
	s, err := NewSite()
	if errors.Is(err, netns.ErrUnavailable) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// diskSize is large enough for the data that TestFast writes.
const diskSize = 96 << 20
