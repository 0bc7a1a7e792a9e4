package store

import (
	"fmt"
	"slices"
	"testing"

	"github.com/nats-io/nats-server/v2/server"

	"positivity-exchange/resources/testkit/testwait"
)

func TestNextDrop(t *testing.T) {
	all := []string{"a", "b", "c", "d"}
	for name, test := range map[string]struct {
		current, up []string
		room        DiskRoom
		want        string
	}{
		"copying":             {all[:3], all, nil, ""},
		"complete":            {all, all, nil, "c"},
		"the target is down":  {all[:3], all[:3], nil, "d"},
		"the target is full":  {all[:3], all, DiskRoom{"d": -1}, "d"},
		"two are not current": {all[:2], all[:3], nil, ""},
	} {
		s := Stream{Replicas: withSpare, Leader: "a", Followers: all[1:], Current: test.current, Healthy: len(test.current) == withSpare}
		if _, got, ok := NextDrop([]Stream{s}, test.up, []string{"c"}, test.room); got != test.want || ok != (got != "") {
			t.Errorf("%s: got %q, %t; want %q", name, got, ok, test.want)
		}
		if _, ok := NextResize([]Stream{s}, 3); ok {
			t.Errorf("%s: NATS gets to choose the replica", name)
		}
	}
}

func TestSpareReplicaWaitsWhileNATSCouldChooseASmallDisk(t *testing.T) {
	streams := []Stream{{Replicas: 3, Leader: "a", Followers: []string{"b", "c"}, Bytes: 1 << 30, Healthy: true}}
	if move, ok := NextMove(streams, []string{"a", "b", "d", "e"}, []string{"c"}, DiskRoom{"e": 1 << 20}); ok {
		t.Errorf("got %+v", move)
	}
}

func TestOldReplicaStaysUntilTheNewOneIsComplete(t *testing.T) {
	t.Parallel()
	t.Run("four stores", func(t *testing.T) { testSpareReplica(t, "a", "b", "c", "d") })
	t.Run("five stores", func(t *testing.T) { testSpareReplica(t, "a", "b", "c", "d", "e") })
}

func testSpareReplica(t *testing.T, up ...string) {
	t.Parallel()
	ctx := t.Context()
	stores := startStores(t, up)
	s := stores["a"]
	config := server.StreamConfig{Name: testStream, Subjects: []string{"room"}, Storage: server.FileStorage, Replicas: 3}
	testwait.Until(t, "the stream exists", func() bool {
		return request(ctx, s.rooms, fmt.Sprintf(server.JSApiStreamCreateT, testStream), config, &server.ApiResponse{}) == nil
	})
	var stream Stream
	await := func(what string, done func() bool) {
		t.Helper()
		testwait.Until(t, what, func() bool {
			streams, err := s.ConfirmedStreams(ctx)
			if err != nil || len(streams) != 1 {
				return false
			}
			stream = streams[0]
			return done()
		})
	}
	await("the stream is large", func() bool {
		_, err := s.rooms.Request("room", make([]byte, maxLagBytes/2), requestTimeout)
		return err == nil && stream.needsSpare()
	})
	await("the stream is healthy", func() bool { return stream.Healthy })
	begin := func(from string) Move {
		move, _ := NextMove([]Stream{stream}, up, []string{from}, nil)
		return move
	}
	finish := func(from string) {
		await("the move has ended", func() bool {
			if _, store, ok := NextDrop([]Stream{stream}, up, []string{from}, nil); ok {
				t.Logf("drop %s: %v", store, s.Drop(ctx, stream, store))
			}
			return stream.Healthy && stream.Replicas == 3
		})
	}

	move := begin(stream.Leader) // NATS would never choose to drop the leader.
	if complete, _ := s.isComplete(ctx, stream, move.To); complete {
		t.Fatal("a store without the messages counts as complete")
	}
	await("the move has begun", func() bool { return s.Apply(ctx, move) == nil && stream.Replicas == withSpare })
	finish(move.From)
	if slices.Contains(stream.Holders(), move.From) {
		t.Fatalf("the holders are %v after %+v", stream.Holders(), move)
	}

	move, s = begin(stream.Followers[0]), stores[stream.Leader]
	up = stream.Holders()
	await("the move has begun", func() bool { return s.Apply(ctx, move) == nil && stream.Replicas == withSpare })
	await("NATS has chosen the target", func() bool { return len(stream.Holders()) == withSpare })
	move.To = slices.DeleteFunc(stream.Holders(), func(name string) bool { return slices.Contains(up, name) })[0]
	stores[move.To].shutdown()
	await("the target is not current", func() bool { return stream.Leader != "" && !slices.Contains(stream.Current, move.To) })
	finish(move.From)
	if !slices.Contains(stream.Holders(), move.From) {
		t.Fatalf("the holders are %v after the target of %+v has failed", stream.Holders(), move)
	}
}
