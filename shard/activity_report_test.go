package shard

import (
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/ratelimit"
	"positivity-exchange/shard/roomlog/memlog"
)

// awaitRoom waits until the activity of #go satisfies is, and returns the shard's activity report.
func awaitRoom(t *testing.T, server *Server, what string, is func(comms.RoomActivity) bool) (a *comms.Activity) {
	t.Helper()
	await(t, what, func() bool {
		a = server.activityReport(comms.Focus{Room: "go", Limit: 10})
		return is(a.Rooms[0])
	})
	return a
}

func TestActivityReportsSlowStorage(t *testing.T) {
	t.Parallel()
	log := &stuckRoomLog{Log: memlog.NewStore().Open(), room: "go", unblock: make(chan struct{})}
	server := serverOn(t, log)
	answer := sync.OnceFunc(func() { close(log.unblock) })
	t.Cleanup(answer)
	ada := login(t, server.opts.Listener.Addr().String(), "ada")
	ada.join("go", nil)
	ada.flood("go", 3)
	awaitRoom(t, server, "three messages that wait", func(r comms.RoomActivity) bool { return r.Waiting == 3 && r.IsSlow() })
	answer()
	ada.expectMessages(3)
	awaitRoom(t, server, "how long they took", func(r comms.RoomActivity) bool { return r.Waiting == 0 && r.Flow.P99 > comms.SlowStore })
	if m := server.Status().Members[0]; m.Stored != 3 || m.Delays.Count() != 3 || m.Delays.P99() <= comms.SlowStore || m.BytesIn != 300 || m.BytesOut <= 300 {
		t.Errorf("the status is %+v", m)
	}
}

func TestActivityListsThrottledUsers(t *testing.T) {
	t.Parallel()
	server := serverOn(t, memlog.NewStore().Open(), withMessageRate(ratelimit.Limit{Burst: 2, Every: time.Hour}))
	eve := login(t, server.opts.Listener.Addr().String(), "eve")
	eve.join("go", nil)
	eve.flood("go", 5)
	awaitRoom(t, server, "eve's name", func(r comms.RoomActivity) bool { return slices.Equal(r.Slowed, []string{"eve"}) })
}

func TestActivityListsSlowReaders(t *testing.T) {
	t.Parallel()
	server := serverOn(t, memlog.NewStore().Open())
	addr := server.opts.Listener.Addr().String()
	slow, ada := login(t, addr, "slow"), login(t, addr, "ada")
	slow.join("go", nil)
	ada.join("go", nil)
	said, all := 0, comms.Focus{Limit: 10}
	isBehind := func(r comms.ReaderActivity) bool { return r.User == "slow" && r.Behind > 100 }
	for ; !slices.ContainsFunc(server.activityReport(all).Readers, isBehind); said++ { // until the socket buffers are full
		ada.send(comms.SendMessage{Room: "go", ID: strconv.Itoa(said), Content: strings.Repeat("x", 16<<10)})
		ada.message()
	}
	a := awaitRoom(t, server, "one reader behind", func(r comms.RoomActivity) bool { return r.Behind == 1 })
	if len(a.Readers) != 2 || !isBehind(a.Readers[0]) || a.Readers[0].From != slow.nc.LocalAddr().String() || a.Readers[1].User != "ada" {
		t.Errorf("the room's readers are %+v", a.Readers)
	}
	slow.expectMessages(said)
	await(t, "nobody behind", func() bool { return len(server.activityReport(all).Readers) == 0 })
}

func TestActivityIsNotForClients(t *testing.T) {
	t.Parallel()
	addr, _ := serve(t)
	ada := login(t, addr, "ada")
	ada.send(comms.Status{Focus: &comms.Focus{Limit: 10}})
	ada.expectError(comms.CodeNotAllowed)
}
