package systemtest

import (
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"positivity-exchange/comms"
)

// TestTailExitsWhenRoomIsGone simulates a room that storage has lost. px tail would otherwise stay silent forever.
func TestTailExitsWhenRoomIsGone(t *testing.T) {
	t.Parallel()
	var joins atomic.Int32
	router := fakeServer(t, func(addr string, command comms.Command) []comms.Event {
		join, ok := command.(comms.JoinRoom)
		if !ok {
			return nil
		}
		if joins.Add(1) > 1 {
			return []comms.Event{comms.Error{Code: comms.CodeNoRoom, Message: "there is no room #go", Room: join.Room}}
		}
		return []comms.Event{
			comms.UserJoinedRoom{Room: join.Room, Users: []string{"ada"}, Count: 1, Epoch: 1},
			comms.RoomMoved{Rooms: []string{join.Room}, Shard: "fake", Addr: addr},
		}
	})
	p, _, err := spawn(t, exec.Command(pxBinary(), "tail", "--room", "go", "--router", router))
	if err != nil {
		t.Fatal(err)
	}
	<-p.exited
	if got, code := p.logWithoutNotices(), p.cmd.ProcessState.ExitCode(); code != exitFailed || got != "px: stopped following #go: there is no room #go\n" {
		t.Errorf("exited with %d, %s", code, got)
	}
}

// TestCommandsReportTemporaryShardErrors checks that a full disk does not look like an unreachable cluster.
func TestCommandsReportTemporaryShardErrors(t *testing.T) {
	addr := fakeServer(t, func(addr string, command comms.Command) []comms.Event {
		full := comms.Error{Code: comms.CodeStorage, Message: "the disk is full", Retry: 100}
		switch command := command.(type) {
		case comms.JoinRoom:
			return []comms.Event{comms.UserJoinedRoom{Room: command.Room, Users: []string{"ada"}, Count: 1, Epoch: 1}}
		case comms.SendMessage:
			full.Room, full.ID = command.Room, command.ID
			return []comms.Event{full}
		case comms.CreateRoom:
			full.Room = command.Room
			return []comms.Event{full}
		case comms.Status:
			return onlyShard(addr)
		case comms.SetFact:
			full.Room = command.Room
			return []comms.Event{full}
		}
		return nil
	})
	var waiting sync.WaitGroup
	const wait = "px: waiting for a shard that serves #go\n"
	const notDone = wait + "px: timed out after 10s: the disk is full\n"
	for command, want := range map[string]string{
		"create go": notDone,
		"room go ban eve --secret-file " + secretFile(t): notDone,
		"send --room go --timeout 10s hi":                "px: #go: the disk is full; trying again\npx: timed out: 1 message not acknowledged and possibly not stored; IDs: ",
	} {
		waiting.Go(func() {
			name, rest, _ := strings.Cut(command, " ")
			args := append([]string{name, "--router", addr}, strings.Fields(rest)...)
			_, errs, code := pxWithDefaultTimeout(args...)
			if name == "send" {
				errs = strings.TrimPrefix(errs, wait) // printed if joining takes a second
			}
			if code != exitFailed || !strings.HasPrefix(errs, want) {
				t.Errorf("px %s: %d, %s", command, code, errs)
			}
		})
	}
	t.Parallel()
	waiting.Wait()
}
