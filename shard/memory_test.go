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

// sessionBytes is the heap budget of an idle session in 5 rooms. Stacks and runtime memory are only logged: they grow
// in large steps with the number of threads, which depends on machine load.
const sessionBytes = 3800

// inUse returns the memory statistics and the heap usage after garbage collection.
func inUse() (m runtime.MemStats, sum uint64) {
	runtime.GC()
	runtime.GC() // the second cycle frees the stacks of finished goroutines
	runtime.ReadMemStats(&m)
	return m, m.HeapAlloc + m.MSpanInuse
}

// accountSessionBytes is the heap budget of an idle session in 5 rooms, plus its user's personal room.
const accountSessionBytes = 6400

// staySilent parks sessions soon, and never pings them. On a busy machine, the test outlasts the usual interval. Each
// ping would then give its session a goroutine for a moment, and unanswered pings would end the session.
func staySilent(s *Server) {
	parkSoon(s)
	s.timing.pingAfter = 24 * time.Hour
}

// TestIdleSessionMemoryIsBounded uses raw sockets as clients, so that they add nothing to the Go heap.
func TestIdleSessionMemoryIsBounded(t *testing.T) {
	t.Run("of a guest", func(t *testing.T) { checkIdleMemory(t, serveWith(t, staySilent), false, sessionBytes) })
	t.Run("with a personal room", func(t *testing.T) {
		opts := optionsOn(t, memlog.NewStore().Open())
		opts.Accounts = accounts.New()
		for i := range idleSessions {
			user := fmt.Sprint("user", i)
			opts.Accounts.Apply(comms.Position{Seq: uint64(i) + 1, Epoch: 1}, comms.Fact{Key: user, Value: accountKey(user)}, true)
		}
		addr := run(t, opts, staySilent).opts.Listener.Addr().String()
		operator, opened := loginOperator(t, addr), map[int]bool{} // open all partitions first, as few personal rooms share each one here
		for i := 0; len(opened) < membership.Partitions; i++ {
			if name := fmt.Sprint("opens-", i); !opened[membership.Partition(name)] {
				opened[membership.Partition(name)] = true
				operator.errorCode(comms.CreateRoom{Room: name})
			}
		}
		checkIdleMemory(t, addr, true, accountSessionBytes)
	})
}

// idleSessions is the number of sessions that are measured.
const idleSessions = 600

// checkIdleMemory fails if an idle session uses more than limit bytes. If own is set, each session has an account and
// also joins its personal room.
func checkIdleMemory(t *testing.T, addr string, own bool, limit uint64) {
	const sessions, rooms, each = idleSessions, 24, 5
	founder := login(t, addr, "founder")
	for r := range rooms {
		if e, ok := founder.ask(comms.CreateRoom{Room: fmt.Sprint("room-", r)}).(comms.RoomCreated); !ok {
			t.Fatalf("got %+v", e)
		}
	}
	buf := make([]byte, 256<<10)
	fds := []int{attach(t, addr, "first", "", 0, rooms, rooms, buf)} // loads all rooms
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
			for n := 1; n > 0; { // drain presence events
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

// attach logs in over a raw socket and joins count rooms, starting at first. With a key, it also joins the user's
// personal room.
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
