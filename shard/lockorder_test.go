package shard

import (
	"fmt"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog/memlog"
)

// TestPartitionIsFoundWithoutItsLock guards the lock order. A commit that changes a topic takes the Server's lock
// while holding the partition's, so nothing may take them in the opposite order.
func TestPartitionIsFoundWithoutItsLock(t *testing.T) {
	server := serverOn(t, memlog.NewStore().Open())
	login(t, server.opts.Listener.Addr().String(), "ada").join("go", nil)
	partition := membership.Partition("go")
	h, err := server.manager.Hold(t.Context(), partition)
	if err != nil {
		t.Fatal(err)
	}
	p := server.findPartition(partition)
	found := make(chan error, 1)
	p.mu.Lock()
	defer p.mu.Unlock()
	go func() {
		_, err := server.openPartition(t.Context(), h)
		found <- err
	}()
	select {
	case err := <-found:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(time.Minute):
		t.Error("openPartition waits for the partition's lock while holding the Server's")
	}
}

// TestTopicsChangeWhileRoomsAreLocated checks that the two operations do not deadlock.
func TestTopicsChangeWhileRoomsAreLocated(t *testing.T) {
	const n = 1000
	addr := serveOn(t, memlog.NewStore().Open())
	ada := login(t, addr, "ada")
	ada.join("go", nil)
	commands := map[*testClient]func(i int) comms.Command{
		ada: func(i int) comms.Command { return comms.SetTopic{Room: "go", Topic: "gophers", ID: fmt.Sprint("t", i)} },
	}
	for _, user := range []string{"bob", "carol", "eve"} {
		commands[login(t, addr, user)] = func(int) comms.Command { return comms.Locate{Room: "go"} }
	}
	done := make(chan struct{}, len(commands))
	for c, command := range commands {
		go func() {
			for i := range n {
				c.send(command(i))
			}
			c.send(comms.Ping{N: n})
			done <- struct{}{}
		}()
	}
	for c := range commands {
		for c.next() != comms.Event(comms.PongEvent{N: n}) {
		}
	}
	for range commands {
		<-done
	}
}
