package roomlog_test

import (
	"testing"

	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// Earlier releases would delete the wrong messages in a truncated room.
func TestTruncationRequiresSupportOnAllNodes(t *testing.T) {
	for name, c := range map[string]struct {
		stored, member int // versions of the store and of the node
		room           string
		want           int // resulting version; 0 if refused
	}{
		"a new cluster":                  {roomlog.VersionFacts, roomlog.VersionCuts, "go", roomlog.VersionCuts},
		"again":                          {roomlog.VersionCuts, roomlog.VersionCuts, "go", roomlog.VersionCuts},
		"an earlier member":              {roomlog.VersionFacts, roomlog.VersionFacts, "go", 0},
		"a store of the first release":   {roomlog.VersionFirst, roomlog.VersionCuts, "go", 0},
		"the room with people's names":   {roomlog.VersionFacts, roomlog.VersionCuts, accounts.Room, 0},
		"a program of a version to come": {roomlog.NewestVersion + 1, roomlog.NewestVersion + 1, "go", roomlog.NewestVersion + 1},
	} {
		log, ctx := memlog.NewStore().Open(), t.Context()
		if err := log.SetVersion(ctx, c.stored); err != nil {
			t.Fatal(err)
		}
		if err := log.Register(ctx, roomlog.Process{Name: "s1", Boot: "1", Role: "shard", OS: roomlog.ThisProcess(), Version: c.member}); err != nil {
			t.Fatal(err)
		}
		err := roomlog.AllowCuts(ctx, log, c.room)
		got, versionErr := log.Version(ctx)
		want := c.want
		if want == 0 {
			want = c.stored
		}
		if (err != nil) != (c.want == 0) || versionErr != nil || got != want {
			t.Errorf("%s: %v; the store has version %d, %v; want %d", name, err, got, versionErr, want)
		}
	}
}
