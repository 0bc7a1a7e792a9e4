package jetstreamlog

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestResumedLeaderIsTrustedOnlyAfterNewReplies(t *testing.T) {
	const long, ms = 10 * time.Second, time.Millisecond
	for name, c := range map[string]struct {
		leader                      string
		suspended, running, silence time.Duration
		want                        bool
	}{
		"never suspended":          {"local", 0, long, 2000 * ms, true},
		"too short for elections":  {"local", 2000 * ms, 0, 0, true},
		"before the timer has run": {"local", long, 0, 0, false},
		"reading old replies":      {"local", long, 600 * ms, 0, false},
		"only old replies":         {"local", long, 2000 * ms, 1900 * ms, false},
		"a new reply":              {"local", long, 2000 * ms, 400 * ms, true},
		"silent long after":        {"local", long, long, followerTimeout, false},
		"another machine leads":    {"other", long, 0, 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := &Log{embedded: &Embedded{LocalName: "local"}}
				l.suspensions.watch()
				defer l.suspensions.stop()
				l.suspensions.mu.Lock()
				l.suspensions.aliveAt = time.Now().Add(-c.suspended)
				l.suspensions.mu.Unlock()
				time.Sleep(c.running)
				var info streamInfo
				info.Cluster.Leader = c.leader
				info.Cluster.Replicas = []replica{{Name: "a", Active: c.silence}, {Name: "b", Offline: true}}
				if got := l.trustsLeader(info); got != c.want {
					t.Errorf("got %v, want %v", got, c.want)
				}
			})
		})
	}
}
