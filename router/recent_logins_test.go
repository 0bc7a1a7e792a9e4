package router

import (
	"fmt"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// TestRecentLoginsAreBounded simulates a raid with many names. The router drops the oldest logins, and lists a returning user
// once.
func TestRecentLoginsAreBounded(t *testing.T) {
	t.Parallel()
	var a recentLogins
	now := time.Now()
	a.record("early", loginEntry{at: now.Add(-loginRetention - time.Minute)})
	a.record("ada", loginEntry{at: now.Add(-time.Minute)})
	for i := range 2 * maxLogins {
		a.record(fmt.Sprintf("eve-%07d", i), loginEntry{at: now})
	}
	a.record("eve-0199999", loginEntry{at: now, registered: true})
	all := a.list(comms.ListArrivals{Limit: 3 * maxLogins})
	if n := len(all); n < maxLogins/2 || n > maxLogins || all[n-1].User != "eve-0199999" || !all[n-1].Own || all[n-2].User != "eve-0199998" {
		t.Errorf("of %d, the last are %+v", n, all[max(0, n-2):])
	}
	if page := a.list(comms.ListArrivals{After: "eve-0199997", Limit: 1}); len(page) != 1 || page[0].User != "eve-0199998" {
		t.Errorf("the next page has %+v", page)
	}
}

func TestRecentLoginsExpireAfterOneDay(t *testing.T) {
	t.Parallel()
	var a recentLogins
	now := time.Now()
	for user, ago := range map[string]time.Duration{"early": 25 * time.Hour, "ada": 23 * time.Hour, "bob": time.Hour} {
		a.record(user, loginEntry{at: now.Add(-ago)})
	}
	for since, want := range map[time.Duration]int{48 * time.Hour: 2, 2 * time.Hour: 1} {
		if got := a.list(comms.ListArrivals{Since: now.Add(-since).UnixMilli(), Limit: 10}); len(got) != want {
			t.Errorf("since %v: got %+v", since, got)
		}
	}
}
