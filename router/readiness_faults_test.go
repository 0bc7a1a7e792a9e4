package router

import (
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/health"
)

// TestExpiredCertificatesMakeRouterUnready checks that one shard with a valid certificate is enough, provided that the
// router's own is valid.
func TestExpiredCertificatesMakeRouterUnready(t *testing.T) {
	past, soon := time.Now().Add(-time.Minute), time.Now().Add(time.Hour)
	for name, c := range map[string]struct {
		router, s1, s2 time.Time // certificate expiry times
		proxy          bool
		want           string
	}{
		"the router's":              {router: past, s1: soon, s2: soon, want: "certificate of this router has expired"},
		"the one behind a proxy":    {router: past, s1: soon, s2: soon, proxy: true, want: "not reported"},
		"that of one shard":         {router: soon, s1: past, s2: soon, want: "not reported"},
		"those of all shards":       {router: soon, s1: past, s2: past, want: "certificates of all shards have expired"},
		"a router's without any":    {s1: past, s2: past, want: "certificates of all shards have expired"},
		"none, since there is none": {want: "not reported"},
	} {
		t.Run(name, func(t *testing.T) {
			gossip := &fakeGossip{}
			gossip.set(shardAt("s1", "127.0.0.1:1"), shardAt("s2", "127.0.0.1:2"))
			r := New(Options{Name: "r1", Gossip: gossip, Keys: comms.NewKeys(make([]byte, 32)), BehindProxy: c.proxy, Health: &health.Registry{CertificateExpiry: func() time.Time { return c.router }}})
			for boot, ends := range map[string]time.Time{"s1-boot": c.s1, "s2-boot": c.s2} {
				status := comms.MemberStatus{Boot: boot}
				if !ends.IsZero() {
					status.CertificateEnds = ends.UnixMilli()
				}
				r.shardStatus.record(boot, comms.StatusReport{Members: []comms.MemberStatus{status}})
			}
			if why := r.notReadyReason(); !strings.Contains(why, c.want) {
				t.Errorf("unready: %q, want %q", why, c.want)
			}
		})
	}
}
