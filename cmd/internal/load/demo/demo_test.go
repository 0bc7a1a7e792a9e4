//go:build unix

package demo

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/cmd/internal/load/simuser"
	"positivity-exchange/cmd/test/faulttest"
	"positivity-exchange/resources/testkit/testlevel"
)

// testDemo is a running demo, with the user ada in its room.
type testDemo struct {
	*Demo
	ada  *client.Session
	stop func() // ends Run
}

// startDemo builds px and runs a demo until the test ends.
func startDemo(t *testing.T, opts Options) *testDemo {
	t.Helper()
	program, err := faulttest.Build(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	d, err := Start(t.Context(), program, opts)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- d.Run(ctx) }()
	r := &testDemo{Demo: d, stop: sync.OnceFunc(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})}
	t.Cleanup(func() {
		r.stop()
		if err := d.Close(); err != nil {
			t.Error(err)
		}
	})
	if r.ada, err = register(ctx, d.Router, "ada"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.ada.Close() })
	if err := r.ada.Join(ctx, Room, client.FromStart); err != nil {
		t.Fatal(err)
	}
	return r
}

func (r *testDemo) post(t *testing.T, text string) {
	t.Helper()
	if _, err := r.ada.Post(Room, text); err != nil {
		t.Fatal(err)
	}
}

// nextHostMessage waits for the host's next message and returns it.
func (r *testDemo) nextHostMessage() string {
	for e := range r.ada.Events() {
		if m, ok := e.(client.Message); ok && m.User == HostName {
			return m.Content
		}
	}
	return ""
}

// TestLongDemoAgreesWithTheChecker kills, freezes or drains shards and compares the host's replies with a
// second checker. That checker gets the recorded history without the demo's read-back and forget events, followed by
// a final read-back through new processes, as in the fault tests. PX_DEMO_SEED replays a run.
func TestLongDemoAgreesWithTheChecker(t *testing.T) {
	testlevel.Long(t)
	testRandomCommands(t, 8)
}

func TestSoakDemoAgreesWithTheChecker(t *testing.T) {
	testlevel.Soak(t)
	testRandomCommands(t, 50)
}

func TestSoakDemoSpreadsHeatedRooms(t *testing.T) {
	testlevel.Soak(t)
	outcomes := make(chan outcome, 10)
	r := startDemo(t, Options{onOutcome: func(o outcome) { outcomes <- o }})
	for _, text := range []string{"heat s2", "kill s3", "add", "heat s1"} {
		r.post(t, text)
		o := <-outcomes
		t.Log(o.text())
		if strings.HasPrefix(o.text(), redMark) || o.Moved == 0 {
			t.Fatalf("%s: got %q, want moved rooms and no failure", text, o.text())
		}
		if o.Verb == heat && o.Load.After > o.Load.Before/2 {
			t.Errorf("%s: got the shares %+v, want the load halved", text, o.Load)
		}
	}
}

func TestLongDemoFollowsAnOperatorsPins(t *testing.T) {
	testlevel.Long(t)
	outcomes := make(chan outcome, 10)
	r := startDemo(t, Options{onOutcome: func(o outcome) { outcomes <- o }})
	pin := exec.Command(r.host.cluster.program, "room", Room, "move", "s1", "--router", r.Router, "--data", r.Data)
	pin.Env = append(os.Environ(), "XDG_STATE_HOME="+t.TempDir(), "PX_REQUEST_TIMEOUT=1m")
	if out, err := pin.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	r.post(t, "kill s3")
	if o := <-outcomes; o.Trouble != "" || o.Shards.Here != "s1" {
		t.Errorf("got %q, want the room on s1 and no failure", o.text())
	}
}

func testRandomCommands(t *testing.T, commands int) {
	seed, _ := strconv.ParseUint(os.Getenv("PX_DEMO_SEED"), 10, 64)
	seed = cmp.Or(seed, rand.Uint64N(1e6))
	t.Logf("PX_DEMO_SEED=%d", seed)
	var history strings.Builder
	r := startDemo(t, Options{history: &history, checkInterval: 3 * time.Second})
	r.nextHostMessage() // the help text
	answers := r.runRandomCommands(t, rand.New(rand.NewPCG(seed, 0)), commands)
	r.stop()
	r.host.users.leave()

	second, acknowledged := replay(t, history.String()+r.readBackAfterRestart(t))
	if second.Breached > 0 || second.Wrong() > 0 {
		t.Errorf("the checker finds %v", second.Breaches)
	}
	var want []string
	for i, fault := range second.Events {
		if fault.Name != "" && fault.Name != string(check) && acknowledged[fault.Over] > 0 {
			want = append(want, numbersOf(second, i)+fmt.Sprintf(", %d of %d lost", second.Missing+second.Lost, acknowledged[fault.Over]))
		}
	}
	for i, answer := range answers {
		if got := numbersIn(answer); i >= len(want) || got != want[i] {
			t.Fatalf("answer %d is %q, that is %q; the checker has %q", i, answer, got, want[min(i, len(want)-1)])
		}
	}
	t.Logf("the demo's checker has forgotten %d records of the pulse", r.host.users.forgotten[pulseRoom()])
	t.Logf("%d answers agree; the checker has %d messages, %d moves and %d breaches", len(answers), second.Acknowledged, second.Moves, second.Breached)
}

// runRandomCommands kills, freezes or drains shards the given number of times, adding and thawing some in between. It returns
// every reply that contains figures.
func (r *testDemo) runRandomCommands(t *testing.T, rng *rand.Rand, commands int) (answers []string) {
	for done := 0; done < commands; {
		// Freezes are rare because they take longest. The host rejects commands for a missing shard or the last one.
		what := []verb{kill, kill, kill, drain, drain, drain, freeze, thaw, thaw, add, add, add, add, add, add}[rng.IntN(15)]
		text := string(what)
		if what != add && what != thaw && rng.IntN(2) == 0 {
			text += " " + shardName(1+rng.IntN(initialShards))
		}
		r.post(t, text)
		for isForAda := false; !isForAda; {
			answer := r.nextHostMessage()
			if strings.HasPrefix(answer, redMark) {
				t.Fatalf("%s: %s", text, answer)
			}
			hasFigures := strings.HasSuffix(answer, "messages lost.")
			if isForAda = !hasFigures || strings.HasPrefix(answer, "ada "); hasFigures {
				t.Log(answer)
				answers = append(answers, answer)
			}
			if hasFigures && isForAda && what != add && what != thaw {
				done++
			}
		}
	}
	return answers
}

// readBackAfterRestart kills all processes, and returns the history of a read-back through a new shard and a new router.
func (r *testDemo) readBackAfterRestart(t *testing.T) string {
	c := r.host.cluster
	for _, s := range c.shards {
		s.Kill()
	}
	c.others[0].Kill()
	if err := c.startShard(t.Context(), "fresh"); err != nil {
		t.Fatal(err)
	}
	router, err := c.startRouter(t.Context(), "fresh-router", anyPort)
	if err != nil {
		t.Fatal(err)
	}
	s, err := client.Connect(t.Context(), client.Options{Routers: []string{router}, User: lastReader, EventBuffer: -1})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	var lines strings.Builder
	history := checker.NewHistory(checker.Options{}, &lines)
	for _, room := range r.host.users.rooms {
		if _, err := simuser.ReadBack(t.Context(), s, room, history); err != nil {
			t.Fatal(err)
		}
	}
	return lines.String()
}

const lastReader = "last-reader"

// replay checks a recorded history. It also returns the number of messages acknowledged by the end of each fault,
// keyed by that time.
func replay(t *testing.T, history string) (_ *checker.Report, acknowledged map[int64]int) {
	c, acks := checker.New(checkerOptions()), 0
	acknowledged = map[int64]int{}
	for line := range strings.Lines(history) {
		e := parseEvent(t, line)
		switch e.Kind {
		case checker.Reread, checker.Forget, checker.Final, checker.Read:
			if e.Who != lastReader {
				continue
			}
		case checker.Ack:
			acks++
		case checker.Heal:
			acknowledged[e.Time] = acks
		}
		c.Add(e)
	}
	return c.Finish(), acknowledged
}

// parseEvent parses a line of a history.
func parseEvent(t *testing.T, line string) (e checker.Event) {
	fields := map[string]any{"id": &e.ID, "seq": &e.Seq, "epoch": &e.Epoch, "author": &e.Author, "hash": &e.Hash, "owner": &e.Owner}
	_, err := fmt.Sscan(line, &e.Time, &e.Kind, &e.Room, &e.Who)
	for _, word := range strings.Fields(line)[4:] {
		switch key, value, _ := strings.Cut(word, "="); {
		case err != nil:
		case key == "code":
			e.Code, err = url.PathUnescape(value)
		case key == "hash":
			_, err = fmt.Sscanf(value, "%x", &e.Hash)
		default:
			_, err = fmt.Sscan(value, fields[key])
		}
	}
	if err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	return e
}

// numbersOf summarizes the room moves caused by the report's i-th event, which is a fault.
func numbersOf(report *checker.Report, i int) string {
	fault := report.Events[i]
	before, now := map[string]string{}, map[string]string{}
	for _, move := range report.Events {
		switch {
		case move.Name != "" || move.At > fault.Over:
		case move.At < fault.At:
			before[move.Room] = move.Code
		default:
			now[move.Room] = move.Code
		}
	}
	moved := 0
	for room, owner := range now {
		if owner != before[room] { // otherwise the room moved away and back
			moved++
		}
	}
	text := fmt.Sprintf("%s: %d moved", fault.Code, moved)
	if owner := now[Room]; owner != "" && owner != before[Room] && fault.Name != string(ended) {
		text += ", paused for " + formatPause(report.Longest(pulseRoom(), fault))
	}
	return text
}

// numbersIn extracts the figures of a reply, in the format of numbersOf.
func numbersIn(answer string) string {
	find := func(pattern string) string {
		if m := regexp.MustCompile(pattern).FindStringSubmatch(answer); m != nil {
			return m[1]
		}
		return ""
	}
	text := fmt.Sprintf("%s: %s moved", find(`\b(s\d)\b`), cmp.Or(find(`(\d+) rooms? moved`), "0"))
	if pause := find(`(paused for \S+ m?s)`); pause != "" {
		text += ", " + pause
	}
	return text + ", " + strings.ReplaceAll(find(`(\S+ of \S+) messages lost`), ",", "") + " lost"
}
