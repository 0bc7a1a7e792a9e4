package systemtest

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/comms"
)

// topOf returns the report of px top --once --json.
func topOf(t *testing.T, args ...string) (report comms.StatusReport) {
	t.Helper()
	out, errs, _ := px(append([]string{"top", "--once", "--json"}, args...)...)
	if err := json.Unmarshal([]byte(out), &report); err != nil {
		t.Fatalf("px top %s: %v: %s", strings.Join(args, " "), err, errs)
	}
	return report
}

// TestTopInATerminal finds a room, drains its shard, restarts the shard with the displayed command, and survives the
// loss of a router.
func TestTopInATerminal(t *testing.T) {
	t.Parallel()
	term, dir := newTerminal(t), filepath.Join(t.TempDir(), "it's here")
	shards := map[string]*process{"s1": startShard(t, dir, "s1"), "s2": startShard(t, dir, "s2")}
	first, second := startRouter(t, dir), startRouter(t, dir)
	ada := connectTo(t, "ada", second.addr("client"))
	drainEvents(ada)
	if err := ada.Join(testContext(t), "general", nil); err != nil {
		t.Fatal(err)
	}
	w := term.open("top", 300, 30, fmt.Sprintf("exec %s top --router %s,%s --data %s", pxBinary(), first.addr("client"), second.addr("client"), syntax.ShellQuote(dir)))
	w.seeText("#general")
	w.typeText("/general")
	w.keys("Enter")
	owner := regexp.MustCompile(`ada +#general +0 +(s\d)`)
	name := owner.FindStringSubmatch(w.see("ada's connection", owner.MatchString))[1]
	w.keys("Down", "d")
	w.seeText("Drain " + name + " (y/N)?")
	w.keys("y")
	awaitState(t, shards[name], 'Z')
	w.seeText(name + " has left")
	w.keys("Escape")
	w.seeText("moved from " + name)
	beside := regexp.MustCompile(name + ` +drained +to start it: px (.*)`)
	again := beside.FindStringSubmatch(w.see("how to start it", beside.MatchString))[1]
	if p, err := launch(t, exec.Command("sh", "-c", "exec "+pxBinary()+" "+again)); err != nil {
		t.Fatalf("px %s: %v\n%s", again, err, p.log())
	}
	first.kill()
	w.seeText(name + " has joined")
	second.kill()
	w.seeText("no router answers")
	w.keys("q")
	w.awaitExit()
}

// TestTopRequiresOperator covers both the secret and an operator account. Neither sees the names of private rooms.
func TestTopRequiresOperator(t *testing.T) {
	c, home := useSharedCluster(t, "watched"), t.TempDir()
	t.Parallel()
	hedy := connectWithKey(t, "hedy", newKey(t), c.relay)
	drainEvents(hedy)
	for _, room := range []string{"watched", comms.PersonalRoom("hedy")} {
		if err := hedy.Join(testContext(t), room, nil); err != nil {
			t.Fatal(err)
		}
	}
	var rooms []string
	report := topOf(t, "--router", c.router, "--data", c.dir, "@hedy")
	for _, r := range report.Activity.Readers {
		if rooms = append(rooms, r.Room); r.User != "hedy" || r.Through == "" {
			t.Errorf("got the reader %+v", r)
		}
	}
	if slices.Sort(rooms); !slices.Equal(rooms, []string{"", "watched"}) || !strings.HasPrefix(report.Activity.Shards[0].Start, "px shard --name s") {
		t.Errorf("she is in %q, and the shards are %+v", rooms, report.Activity.Shards)
	}
	other := filepath.Join(home, "secret")
	if err := os.WriteFile(other, []byte(strings.Repeat("ab", 32)), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, try := range []struct{ args, want string }{
		{"top --user grace", "operator"},
		{"top --secret-file " + other, "another cluster's secret"},
		{"top --data " + c.dir + " #nowhere", "There is no such room."},
		{"top --data " + c.dir + " watched", "Nothing is slow"},
		{"user register grace", ""},
		{"operator add --data " + c.dir + " grace", ""},
	} {
		if out, _ := pxInHome(home, append(strings.Fields(try.args), "--router", c.router)...); !strings.Contains(out, try.want) {
			t.Errorf("px %s: got %q, want %q", try.args, out, try.want)
		}
	}
	await(t, "her view", func() bool {
		out, code := pxInHome(home, "top", "--router", c.router, "--user", "grace", "--once", "--json")
		if strings.Contains(out, c.dir) {
			t.Errorf("without the secret she reads where the data are: %s", out)
		}
		return code == 0
	})
}

func TestTopShowsSlowRelayedReader(t *testing.T) {
	c := useSharedCluster(t, "unread")
	t.Parallel()
	tail := exec.Command(pxBinary(), "tail", "--router", c.relay, "--room", "unread", "--user", "dozy")
	if err := tail.Start(); err != nil {
		t.Fatal(err)
	}
	defer tail.Wait()
	defer tail.Process.Kill()
	look := func() *comms.Activity { return topOf(t, "--router", c.relay, "--data", c.dir, "#unread").Activity }
	await(t, "reader in the room", func() bool { return len(look().Readers) > 0 })
	tail.Process.Signal(syscall.SIGSTOP)
	talker := connectTo(t, "wordy", c.router)
	drainEvents(talker)
	if err := talker.Join(testContext(t), "unread", nil); err != nil {
		t.Fatal(err)
	}
	await(t, "reader who is behind", func() bool {
		for range 100 {
			if _, err := talker.Send(testContext(t), "unread", strings.Repeat("x", comms.MaxContent)); err != nil {
				t.Fatal(err)
			}
		}
		a := look()
		return a.Rooms[0].Behind > 0 && a.Readers[0].User == "dozy" && a.Readers[0].Behind > 0
	})
}
