package shard

import (
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/ratelimit"
	"positivity-exchange/shard/roomlog/memlog"
)

// TestFirstStorageVersionHasNoDefaultRateLimit also checks that an explicitly configured limit applies in every
// version.
func TestFirstStorageVersionHasNoDefaultRateLimit(t *testing.T) {
	for name, c := range map[string]struct {
		chosen, given bool
		want          uint64 // throttled messages
	}{
		"by itself":                 {false, false, 0},
		"with a chosen limit":       {true, false, 90},
		"once there are names":      {false, true, 90},
		"a chosen limit, and names": {true, true, 90},
	} {
		t.Run(name, func(t *testing.T) {
			opts := optionsOn(t, memlog.NewStore().Open())
			opts.Accounts, opts.Limits.MessageRate = disabledAccounts(), ratelimit.Limit{Burst: 10, Every: time.Hour}
			if c.chosen {
				opts.ExplicitLimits = opts.Limits
			}
			if c.given {
				opts.Accounts.Enable()
			}
			server := run(t, opts)
			eve := login(t, opts.Listener.Addr().String(), "eve")
			eve.join("go", nil)
			eve.flood("go", 100)
			await(t, "all is stored or held", func() bool { return server.totals.stored.Load()+server.totals.throttled.Load() >= 100 })
			if held := server.totals.throttled.Load(); held != c.want {
				t.Errorf("%d messages were throttled, want %d", held, c.want)
			}
		})
	}
}

// TestReservedNamesAreUsableUntilAccountsAreEnabled also checks that enabling accounts disconnects a user with a
// reserved name.
func TestReservedNamesAreUsableUntilAccountsAreEnabled(t *testing.T) {
	opts := optionsOn(t, memlog.NewStore().Open())
	opts.Accounts = disabledAccounts()
	run(t, opts)
	bot := login(t, opts.Listener.Addr().String(), comms.NoticeUser)
	bot.join("go", nil)
	if seq := bot.post("1", "hello"); seq != 1 {
		t.Errorf("got %d", seq)
	}
	opts.Accounts.Enable()
	bot.expectError(comms.CodeBadUser)
	if e, ok := bot.next().(comms.Goodbye); !ok || e.Reason != comms.CodeBadUser {
		t.Errorf("got %+v", e)
	}
}
