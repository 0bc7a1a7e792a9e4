package router

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlimit"
)

func TestStatedLimits(t *testing.T) {
	transfers := func(users int) func(int) error {
		return func(n int) error {
			var counter transferCounter
			return testlimit.Repeat(n, func(i int) error {
				_, err := counter.begin(fmt.Sprint(i % users))
				return err
			})
		}
	}
	testlimit.Check(t, []testlimit.Limit{
		{"transfers of a user", 4, "4 per user", transfers(1)},
		{"transfers", 256, "256 in total", transfers(100)},
		{"small files in a day, at 64 KiB each", 1600, "100", func(n int) error {
			var q uploadQuotas
			opts := FileOptions{Store: &measuredStore{}, Space: 1 << 40}
			return testlimit.Repeat(n, func(int) error {
				_, err := q.reserve(t.Context(), opts, "ada", 1, dailyUpload*comms.MaxFileSize, time.Now())
				return err
			})
		}},
	})
}

func TestRelayedClientJoinsThousandRoomsBesidesPersonalRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, stop := newPipeRouter()
		defer stop()
		r.opts.Dial = fakeShard{}.dial(r)
		ada := dialRemote(t, r)
		defer ada.nc.Close()
		join := func(room string, want ...string) {
			ada.send(`{"_ct":"join_room","r":"` + room + `"}`)
			ada.expect(want...)
		}
		join("@ada", "user_joined_room")
		for i := range 1000 {
			join(fmt.Sprint("room-", i), "user_joined_room")
		}
		join("another", comms.CodeTooMany, "at most 1000 rooms")
	})
}
