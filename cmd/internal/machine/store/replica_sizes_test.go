package store

import (
	"slices"
	"testing"
)

func TestOnlyItsOwnStoreConfirmsAReplica(t *testing.T) {
	const size = 45 << 20
	for name, c := range map[string]struct {
		last     uint64
		bytes    int64
		replicas replicaStates
		want     bool
	}{
		"complete":                {200, size, replicaStates{testStream: {LastSeq: 200, Bytes: size}}, true},
		"ahead of the listing":    {200, size, replicaStates{testStream: {LastSeq: 900, Bytes: 2 * size}}, true},
		"a busy stream":           {200, size, replicaStates{testStream: {LastSeq: 198, Bytes: size - 500}}, true},
		"an unused stream":        {0, 0, replicaStates{testStream: {}}, true},
		"lacks large messages":    {200, size, replicaStates{testStream: {LastSeq: 176, Bytes: 39 << 20}}, false},
		"lacks small messages":    {900, 90_000, replicaStates{testStream: {LastSeq: 300, Bytes: 30_000}}, false},
		"lacks earlier messages":  {200, size, replicaStates{testStream: {LastSeq: 200, Bytes: 1 << 20}}, false},
		"has not begun":           {5, 500, replicaStates{testStream: {}}, false},
		"has no replica":          {0, 0, replicaStates{}, false},
		"the store did not reply": {200, size, nil, false},
	} {
		s := Stream{Name: testStream, Leader: "a", Current: []string{"a", "b", "c"}, Last: c.last, Bytes: c.bytes, Healthy: true}
		s.confirm("a", nil)
		s.confirm("c", c.replicas)
		if got := slices.Contains(s.Current, "c"); got != c.want || s.Healthy != c.want || s.Current[0] != "a" {
			t.Errorf("%s: got current %v and healthy %t, want %t", name, s.Current, s.Healthy, c.want)
		}
	}
}
