package roomlog_test

import (
	"errors"
	"testing"
	"testing/synctest"

	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

func TestAccountsAreNeverTruncated(t *testing.T) {
	if err := roomlog.CheckCut(accounts.Room); !errors.Is(err, roomlog.ErrRefused) {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestUpgradeRequiresSupportedReleases(t *testing.T) {
	running := roomlog.ThisProcess()
	for name, c := range map[string]struct {
		stored       int
		node         roomlog.Process
		isRefused    bool
		want         int
		isRegistered bool
	}{
		"0.13.0 runs":        {roomlog.VersionFirst, roomlog.Process{OS: running, Release: "0.13.0"}, false, roomlog.Version4, true},
		"0.12.0 runs":        {roomlog.VersionFacts, roomlog.Process{OS: running, RequestsClaim: true}, true, roomlog.VersionFacts, true},
		"0.12.0 is silent":   {roomlog.VersionFacts, roomlog.Process{}, false, roomlog.Version4, false},
		"nothing to upgrade": {roomlog.Version6, roomlog.Process{Release: "0.13.0"}, false, roomlog.Version6, true},
	} {
		if known, _ := roomlog.ProcessGone(c.node.OS); !known && c.isRefused {
			continue // This system cannot tell that a process runs.
		}
		synctest.Test(t, func(t *testing.T) {
			log, ctx := memlog.NewStore().Open(), t.Context()
			c.node.Name, c.node.Boot, c.node.Role = "s1", "1", "shard"
			if err := errors.Join(log.SetVersion(ctx, c.stored), log.Register(ctx, c.node)); err != nil {
				t.Fatal(err)
			}
			err := roomlog.RequireVersion(ctx, log, roomlog.Version4)
			if _, isTooOld := errors.AsType[roomlog.TooOldError](err); isTooOld != c.isRefused || err != nil && !isTooOld {
				t.Errorf("%s: got %v", name, err)
			}
			if got, err := log.Version(ctx); got != c.want {
				t.Errorf("%s: got version %d, %v; want %d", name, got, err, c.want)
			}
			if entries, err := log.Entries(ctx); len(entries) == 1 != c.isRegistered {
				t.Errorf("%s: the registry has %v, %v", name, entries, err)
			}
		})
	}
}
