package app

import (
	"context"
	"os"
	"strings"
	"testing"

	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// slowLog is a room log that returns its heartbeat registry once, and then times out.
type slowLog struct {
	roomlog.Log
	entries []roomlog.Entry
}

func (l *slowLog) Entries(ctx context.Context) (entries []roomlog.Entry, err error) {
	if entries, l.entries = l.entries, nil; entries != nil {
		return entries, nil
	}
	<-ctx.Done()
	return nil, ctx.Err()
}

// TestRunningUpIsDetectedDespiteSlowLog checks that the last successful read of the heartbeat registry is used when later reads
// time out.
func TestRunningUpIsDetectedDespiteSlowLog(t *testing.T) {
	t.Parallel()
	_, start, err := roomlog.ProcessStat(os.Getppid())
	if err != nil {
		t.Skip("whether a process lives is not known here: ", err)
	}
	other := roomlog.ThisProcess()
	other.PID, other.Start = os.Getppid(), start
	log := &slowLog{entries: []roomlog.Entry{
		{Process: roomlog.Process{Name: "s1", Role: string(membership.RoleShard), OS: other}},
		{Process: roomlog.Process{Name: "router-1", Role: string(membership.RoleRouter), OS: other, Client: "10.0.0.7:8080"}},
	}}
	if err := (Config{Data: "/data"}).awaitShardNames(log, 1); err == nil || !strings.Contains(err.Error(), "a px up is already running on /data") {
		t.Errorf("got %v", err)
	}
}
