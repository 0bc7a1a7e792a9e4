package systemtest

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os/exec"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/test/released"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestSendKeepsReadingWhileThrottled checks that the producing program does not block. More lines are throttled than fit
// into the pipe and the in-flight window of px send.
func TestSendKeepsReadingWhileThrottled(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const rate, slowed = 50, 600
	const atOnce, lines = rate * app.BurstSeconds, rate*app.BurstSeconds + slowed
	startShard(t, dir, "s1", "--rate-limit", fmt.Sprint(rate))
	router := startRouter(t, dir)
	ada := connectTo(t, "ada", router.addr("client"))
	if err := ada.Join(t.Context(), "general", nil); err != nil {
		t.Fatal(err)
	}
	sender := exec.Command(pxBinary(), "send", "--router", router.addr("client"), "--room", "general", "--user", "ci")
	input, err := sender.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := sender.Start(); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	for i := range lines {
		length := 20
		if i >= atOnce {
			length = 15_000
		}
		fmt.Fprintf(input, "%d %s\n", i, strings.Repeat("x", length))
	}
	input.Close()
	written := time.Now()
	later := 0 // messages stored after all lines had been written
	for i := range lines {
		m := awaitEvent(t, ada, func(client.Message) bool { return true })
		if !strings.HasPrefix(m.Content, fmt.Sprint(i, " ")) {
			t.Fatalf("got %.20q, want line %d", m.Content, i)
		}
		if time.UnixMilli(m.Time).After(written) {
			later++
		}
	}
	if err := sender.Wait(); err != nil {
		t.Errorf("px send: %v", err)
	}
	if later < slowed/2 {
		t.Errorf("whoever feeds px send waited until all but %d of %d slowed messages were stored", later, slowed)
	}
	// px_slowed_total would be no evidence: it stays zero if the machine is slower than the limit.
	if took, least := time.Since(began), (slowed-1)*time.Second/rate; took < least {
		t.Errorf("the messages were stored in %s, but the rate limit requires %s", took, least)
	}
}

// TestThrottledClientDoesNotDelayOthersAtRouter covers both a relayed client and a legacy client.
func TestThrottledClientDoesNotDelayOthersAtRouter(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1", "--rate-limit", "2")
	addr := freeAddr(t)
	start(t, "router", "--data", dir, "--listen", addr, "--http", "", "--gossip", "127.0.0.1:0", "--public", addr)
	ada, eve := connectRestricted(t, "ada", addr), connectRestricted(t, "eve", addr)
	for _, s := range []*client.Session{ada, eve} {
		if err := s.Join(t.Context(), "general", nil); err != nil {
			t.Fatal(err)
		}
	}
	drainEvents(ada)
	drainEvents(eve)
	original, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer original.Close()
	go io.Copy(io.Discard, bufio.NewReader(original))
	fmt.Fprintln(original, `{"_ct":"join_room","r":"general"}`)
	for range 4 * app.BurstSeconds {
		fmt.Fprintln(original, `{"_ct":"send_message","r":"general","c":"faster"}`)
		if _, err := eve.Post("general", "faster"); err != nil {
			t.Fatal(err)
		}
	}
	await(t, "eve is slowed", func() bool { return len(eve.Unacknowledged()) < 2*app.BurstSeconds })
	for range 10 {
		start := time.Now()
		if _, err := ada.Send(t.Context(), "general", "hello"); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(start); took > 5*time.Second {
			t.Errorf("ada waited for %s", took)
		}
	}
	if len(eve.Unacknowledged()) == 0 {
		t.Error("eve was not slowed")
	}
}

// TestPerAddressLimits covers new rooms, new accounts and idle connections. Both users and operators are told why
// a request is rejected.
func TestPerAddressLimits(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1", "--limit-exempt", "none")
	router := start(t, "router", "--data", dir, "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--gossip", "127.0.0.1:0", "--limit-exempt", "none")
	addr := router.addr("client")
	s := connectTo(t, "ada", addr)
	made := 0
	var err error
	for _, room := range roomsOfOnePartition(1000) {
		if err = s.Create(t.Context(), room, ""); err != nil {
			break
		}
		made++
	}
	if want := "limit of 100 new rooms"; err == nil || !strings.Contains(err.Error(), want) || made < 100 || made > 110 {
		t.Errorf("after %d rooms: %v, want %s", made, err, want)
	}
	var why error
	names := 0
	for ; why == nil && names < 120; names++ {
		s, err := client.Connect(t.Context(), client.Options{Routers: []string{addr}, User: fmt.Sprint("new", names), Key: newKey(t), Claim: true})
		if err != nil {
			t.Fatal(err)
		}
		why = s.WhyGuest()
		s.Close()
	}
	if want := "limit of 100 new names"; why == nil || !strings.Contains(why.Error(), want) || names < 100 {
		t.Errorf("after %d names: %v, want %s", names, why, want)
	}
	await(t, "px status with --limit-exempt", func() bool { // A shard that responds late is omitted.
		out, _, code := px("status", "--router", addr)
		return code == 0 && strings.Contains(out, "--limit-exempt")
	})
	var first net.Conn
	for range 600 {
		nc, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		defer nc.Close()
		if first == nil {
			first = nc
		}
	}
	first.SetReadDeadline(time.Now().Add(commandTimeout))
	if _, err := io.Copy(io.Discard, first); err != nil {
		t.Errorf("the oldest silent connection is still there: %v", err)
	}
	connectTo(t, "bob", addr)
	awaitMetric(t, router, `px_turned_away_total\{.*\} [1-9].*`)
	h := startSSH(t, &cluster{dir: dir, router: addr}) // skips the rest without OpenSSH
	for from, want := range map[string]string{"127.0.0.1": "logged in as a guest: your address has reached the limit of 100 new names", "127.0.0.2": ""} {
		name := "from" + from[len(from)-1:]
		command := append([]string{"ssh", "-q", "-b", from}, h.ssh(name, h.newKey(name, "ed25519"))[1:]...)
		if _, errs, exit := h.run("hi", command, "send", "general"); exit != 0 || !strings.Contains(errs, want) || want == "" && errs != "" {
			t.Errorf("over ssh from %s: %d, %s", from, exit, errs)
		}
	}
}

// roomsOfOnePartition returns n room names in one partition, so that a shard creates one file instead of n.
func roomsOfOnePartition(n int) (rooms []string) {
	for i := 0; len(rooms) < n; i++ {
		if room := fmt.Sprint("room-", i); membership.Partition(room) == 0 {
			rooms = append(rooms, room)
		}
	}
	return rooms
}

// releasedSender is a program for the first release's SDK. It exceeds the rate limit, and fails if a message is
// rejected or reordered.
const releasedSender = `package main

import (
	"context"
	"fmt"
	"os"

	"positivity-exchange/client"
)

func main() {
	session, err := client.Connect(context.Background(), client.Options{Routers: os.Args[1:2], User: "bot"})
	if err != nil {
		panic(err)
	}
	go func() {
		if err := session.Join(context.Background(), "go", nil); err != nil {
			panic(err)
		}
		for i := range 110 {
			if _, err := session.Post("go", fmt.Sprint(i)); err != nil {
				panic(err)
			}
		}
	}()
	for next := 0; next < 110; {
		switch event := (<-session.Events()).(type) {
		case client.Message:
			if event.Content != fmt.Sprint(next) {
				panic("got " + event.Content + ", want " + fmt.Sprint(next))
			}
			next++
		case client.SendFailed:
			panic(event.Err)
		case client.RoomLink:
			if event.State == client.LinkReconnecting {
				panic(event.Err)
			}
		}
	}
}
`

// TestLongReleasedProgramIsThrottled checks that no message is rejected, and that the program does not reconnect.
func TestLongReleasedProgramIsThrottled(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	talker := released.Build(t, releasedSender)
	dir := t.TempDir()
	startShard(t, dir, "s1", "--rate-limit", "1") // A busy machine may be slower than the default limit.
	router := startRouter(t, dir)
	if out, err := exec.Command(talker, router.addr("client")).CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
	awaitMetric(t, router, `px_slowed_total\{.*\} [1-9].*`)
}
