//go:build linux && !race

package shard

import (
	"bytes"
	"fmt"
	"net"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog/memlog"
)

// sessionBytes bounds the objects of a silent session in 5 rooms. Stacks and the runtime's own memory are printed alone:
// they grow in large steps with the number of threads, which depends on what else the machine does.
const sessionBytes = 3800

// inUse is what the process's objects use after a collection.
func inUse() (m runtime.MemStats, sum uint64) {
	runtime.GC()
	runtime.GC() // the stacks of goroutines that have ended go with the next one
	runtime.ReadMemStats(&m)
	return m, m.HeapAlloc + m.MSpanInuse
}

// accountSessionBytes bounds what a silent session in 5 rooms costs together with the room that its
// person alone is in.
const accountSessionBytes = 6400

// TestIdleSessionMemoryIsBounded: the peers are bare sockets, which use no memory of the Go
// runtime.
func TestIdleSessionMemoryIsBounded(t *testing.T) {
	t.Run("of a guest", func(t *testing.T) { checkIdleMemory(t, serveWith(t, parkSoon), false, sessionBytes) })
	t.Run("with a personal room", func(t *testing.T) {
		opts := optionsOn(t, memlog.NewStore().Open())
		opts.Accounts = accounts.New()
		for i := range idleSessions {
			user := fmt.Sprint("user", i)
			opts.Accounts.Apply(comms.Position{Seq: uint64(i) + 1, Epoch: 1}, comms.Fact{Key: user, Value: accountKey(user)}, true)
		}
		addr := run(t, opts, parkSoon).opts.Listener.Addr().String()
		operator, opened := loginOperator(t, addr), map[int]bool{} // personal rooms lie in all partitions, and are few in each here
		for i := 0; len(opened) < membership.Partitions; i++ {
			if name := fmt.Sprint("opens-", i); !opened[membership.Partition(name)] {
				opened[membership.Partition(name)] = true
				operator.errorCode(comms.CreateRoom{Room: name})
			}
		}
		checkIdleMemory(t, addr, true, accountSessionBytes)
	})
}

// idleSessions is how many sessions are measured.
const idleSessions = 600

// checkIdleMemory fails if a silent session costs more than limit. If the name is its own, it is in
// its personal room, too.
func checkIdleMemory(t *testing.T, addr string, own bool, limit uint64) {
	const sessions, rooms, each = idleSessions, 24, 5
	founder := login(t, addr, "founder")
	for r := range rooms {
		if e, ok := founder.ask(comms.CreateRoom{Room: fmt.Sprint("room-", r)}).(comms.RoomCreated); !ok {
			t.Fatalf("got %+v", e)
		}
	}
	buf := make([]byte, 256<<10)
	fds := []int{attach(t, addr, "first", "", 0, rooms, rooms, buf)} // opens all
	t.Cleanup(func() {
		for _, fd := range fds {
			syscall.Close(fd)
		}
	})
	fds = slices.Grow(fds, sessions)
	await(t, "all are silent", func() bool { return readers() == 0 })
	before, empty := inUse()
	for i := range sessions {
		user, key := fmt.Sprint("user", i), ""
		if own {
			key = accountKey(user)
		}
		fds = append(fds, attach(t, addr, user, key, i, each, rooms, buf))
	}
	var after runtime.MemStats
	var sum uint64
	end := time.Now().Add(time.Minute)
	for {
		for _, fd := range fds {
			for n := 1; n > 0; { // who came and went, until there is no more of it
				n, _, _ = syscall.Recvfrom(fd, buf, syscall.MSG_DONTWAIT)
			}
		}
		after, sum = inUse()
		if sum-empty < sessions*limit && readers() == 0 || time.Now().After(end) {
			break
		}
	}
	per := func(a, b uint64) float64 { return float64(int64(a-b)) / sessions }
	t.Logf("bytes a session: %.0f; of them objects %.0f in %.1f, stacks %.0f, spans %.0f, the runtime's %.0f", per(sum, empty), per(after.HeapAlloc, before.HeapAlloc),
		per(after.HeapObjects, before.HeapObjects), per(after.StackInuse, before.StackInuse), per(after.MSpanInuse, before.MSpanInuse), per(after.OtherSys, before.OtherSys))
	if got := per(sum, empty); got > float64(limit) {
		t.Errorf("a silent session costs %.0f bytes, more than %d", got, limit)
	}
	if got := readers(); got != 0 {
		t.Errorf("%d of %d silent sessions have a goroutine", got, sessions)
	}
}

// attach logs a session in through a bare socket and joins rooms from first on. With a key, it also
// joins the user's personal room.
func attach(t *testing.T, addr, user, key string, first, count, rooms int, buf []byte) (fd int) {
	t.Helper()
	at, err := net.ResolveTCPAddr("tcp4", addr)
	if err != nil {
		t.Fatal(err)
	}
	if fd, err = syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Connect(fd, &syscall.SockaddrInet4{Port: at.Port, Addr: [4]byte(at.IP.To4())}); err != nil {
		t.Fatal(err)
	}
	out := comms.AppendCommand(nil, comms.Hello{Version: comms.Version, User: user, Ticket: keys.IssueOwner(user, key, time.Now()).Ticket})
	for j := range count {
		out = comms.AppendCommand(out, comms.JoinRoom{Room: fmt.Sprint("room-", (first+j)%rooms)})
	}
	if key != "" {
		out = comms.AppendCommand(out, comms.JoinRoom{Room: comms.PersonalRoom(user)})
		count++
	}
	if _, err := syscall.Write(fd, out); err != nil {
		t.Fatal(err)
	}
	for joined := 0; joined < count; {
		n, err := syscall.Read(fd, buf)
		if err != nil || n == 0 {
			t.Fatalf("%s read %d: %v", user, n, err)
		}
		joined += bytes.Count(buf[:n], []byte(`"_et":"user_joined_room"`))
	}
	return fd
}
