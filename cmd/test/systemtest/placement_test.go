package systemtest

import (
	"encoding/json"
	"slices"
	"strings"
	"syscall"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
)

type listedShard struct {
	Shard      string
	Partitions int
	Rooms      []string
}

// awaitPlacement waits until px where lists these shards in this order, with the 24 default rooms.
func awaitPlacement(t *testing.T, router *process, want ...string) (shards []listedShard) {
	t.Helper()
	await(t, "px where to list "+strings.Join(want, ", "), func() bool {
		out, _, _ := px("where", "--json", "--router", router.addr("client"))
		shards = nil
		if json.Unmarshal([]byte(out), &shards) != nil {
			return false
		}
		var names, rooms []string
		for _, s := range shards {
			names, rooms = append(names, s.Shard), append(rooms, s.Rooms...)
		}
		return slices.Equal(names, want) && len(rooms) == 24
	})
	return shards
}

func TestWhereListsRoomsWithoutAcquiringPartitions(t *testing.T) {
	testlevel.System(t)
	t.Parallel()
	dir := t.TempDir()
	shards := []*process{startShard(t, dir, "s10"), startShard(t, dir, "s2")}
	router := startRouter(t, dir)
	listed := awaitPlacement(t, router, "s2", "s10")
	if got := listed[0].Partitions + listed[1].Partitions; got != membership.Partitions {
		t.Errorf("the shares add up to %d partitions, want %d", got, membership.Partitions)
	}
	if _, errs, code := px("top", "--data", dir, "--router", router.addr("client")); code != 0 {
		t.Errorf("px top: exit status %d: %s", code, errs)
	}
	for _, shard := range shards {
		if strings.Contains(shard.log(), "msg=acquired") {
			t.Errorf("a shard has acquired a partition:\n%s", shard.log())
		}
	}

	room := listed[0].Rooms[0]
	if got := ownerOf(t, router, room); got != "s2" {
		t.Errorf("#%s is served by %s, but is listed for s2", room, got)
	}
	if _, errs, code := px("room", room, "move", "s10", "--data", dir, "--router", router.addr("client")); code != 0 {
		t.Fatalf("px room move: exit status %d: %s", code, errs)
	}
	await(t, "the pinned room in the list of s10", func() bool {
		return slices.Contains(awaitPlacement(t, router, "s2", "s10")[1].Rooms, room)
	})
}

func TestDrainLogsOnlyPublicRooms(t *testing.T) {
	testlevel.System(t)
	t.Parallel()
	dir := t.TempDir()
	s1 := startShard(t, dir, "s1")
	router := startRouter(t, dir)
	ada := registerUsers(t, router.addr("client"), "ada")["ada"]
	private := comms.NewPrivateRoom("merger")
	if err := ada.Create(testContext(t), private, ""); err != nil {
		t.Fatal(err)
	}
	for _, room := range []string{"general", private} {
		if err := ada.Join(testContext(t), room, nil); err != nil {
			t.Fatal(err)
		}
	}
	s2 := startShard(t, dir, "s2")
	awaitLog(t, s1, `msg="handing over partitions" member=s1 count=146 to=s2 share=125/271`)
	awaitLog(t, s2, `msg="took over a room" member=s2 room=general from=s1`)
	awaitPlacement(t, router, "s1", "s2")

	s2.signal(syscall.SIGTERM)
	awaitLog(t, s2, `msg="handing over partitions" member=s2 count=146 to=s1 share=0/271`)
	awaitLog(t, s2, `msg="handed over a room" member=s2 room=general to=s1`)
	<-s2.exited
	if log := s1.log() + s2.log(); strings.Contains(log, "merger") {
		t.Errorf("the logs name a private room:\n%s", log)
	}
}
