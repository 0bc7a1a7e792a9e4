package agent

import (
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testwait"
)

// TestRoomFailsOverFromAKilledMachine lets the race detector see a replicated cluster form and fail over. The system and
// fault tests run px as a separate program, which the detector does not see. The race step of .ci/run selects it by name.
func TestRoomFailsOverFromAKilledMachine(t *testing.T) {
	testlevel.System(t)
	if testing.Short() {
		t.Skip("runs three NATS servers")
	}
	if os.Getenv("CHILD_MACHINE_TOKEN") != "" {
		runChildMachine(t)
		return
	}
	t.Parallel()
	first := startMachine(t, t.TempDir(), Options{Addr: freeAddr(t)})
	second := first.join(t)
	addr := freeAddr(t)
	kill := startChildMachine(t, addr, first.token(time.Hour))
	testwait.Until(t, "the rooms are replicated", func() bool { return first.roster().Replicated })
	supervisedCluster{{testMachine: first}}.await(t, "all replicas are current", isHealthy)

	ctx := testwait.Context(t)
	ada, err := client.Connect(ctx, client.Options{Routers: []string{string(first.Self().Addr)}, User: "ada", EventBuffer: -1})
	must(t, err)
	defer ada.Close()
	// The other shards must have started before the kill.
	roomOn(t, ada, first.Self().Name)
	roomOn(t, ada, second.Self().Name)
	members := first.roster().Members
	child := members[slices.IndexFunc(members, func(m machine.Member) bool { return m.Addr == addr })]
	room := roomOn(t, ada, child.Name)
	must(t, ada.Join(ctx, room, nil))

	_, err = ada.Send(ctx, room, "before")
	must(t, err)
	_, err = ada.Post(room, "in flight")
	must(t, err)
	kill()
	_, err = ada.Send(ctx, room, "after")
	must(t, err)

	var page comms.HistoryPage
	testwait.Until(t, "the history is readable", func() bool {
		page, err = ada.History(ctx, comms.History{Room: room, From: 1, Limit: comms.MaxPage})
		return err == nil
	})
	var got []string
	for _, record := range page.Records {
		if record.Kind == comms.KindMessage {
			got = append(got, record.Content)
		}
	}
	if want := []string{"before", "in flight", "after"}; !slices.Equal(got, want) {
		t.Errorf("the room has %q, want %q", got, want)
	}

	// The cleanup stops one machine after the other, and the last one's nodes would wait in vain for a majority.
	var stopping sync.WaitGroup
	for _, m := range []*testMachine{first, second} {
		stopping.Go(func() { t.Logf("machine %s has stopped: %v", m.Self().Name, m.stop()) })
	}
	stopping.Wait()
}

// roomOn returns a default room that belongs to a shard of the named machine.
func roomOn(t *testing.T, session *client.Session, name string) (room string) {
	t.Helper()
	ctx, attempt := testwait.Context(t), 0
	testwait.Until(t, "a room belongs to machine "+name, func() bool {
		list, err := session.Rooms(ctx, comms.ListRooms{})
		if err != nil || len(list.Rooms) == 0 {
			return false
		}
		attempt++
		room = list.Rooms[attempt%len(list.Rooms)].Name
		at, err := session.Where(ctx, room)
		return err == nil && strings.HasPrefix(at.Shard, name)
	})
	return room
}

// startChildMachine runs the current test in another process, where it must call runChildMachine. A machine in the
// test's own process cannot be killed: it hands its rooms over when it stops.
func startChildMachine(t *testing.T, addr machine.Addr, token *machine.Token) (kill func()) {
	t.Helper()
	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), "GORACE=halt_on_error=1",
		"CHILD_MACHINE_TOKEN="+token.Encode(), "CHILD_MACHINE_ADDR="+string(addr), "CHILD_MACHINE_DATA="+t.TempDir())
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	_, err := cmd.StdinPipe()
	must(t, err)
	must(t, cmd.Start())
	kill = sync.OnceFunc(func() {
		cmd.Process.Kill()
		if err := cmd.Wait(); cmd.ProcessState.Exited() {
			t.Errorf("the child machine ended before it was killed: %v", err)
		}
	})
	t.Cleanup(kill)
	return kill
}

// runChildMachine runs a machine until the end of the parent process closes standard input.
func runChildMachine(t *testing.T) {
	token, err := machine.ParseToken(os.Getenv("CHILD_MACHINE_TOKEN"))
	must(t, err)
	startMachine(t, os.Getenv("CHILD_MACHINE_DATA"), Options{Addr: machine.Addr(os.Getenv("CHILD_MACHINE_ADDR")), Token: &token})
	io.Copy(io.Discard, os.Stdin)
}
