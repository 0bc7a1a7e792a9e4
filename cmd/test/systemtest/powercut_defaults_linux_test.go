package systemtest

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// mixedLoad runs one server on a disk whose power is cut, and remembers what that server has acknowledged.
type mixedLoad struct {
	t      *testing.T
	disk   *disk
	flags  []string
	router string
	server *process
	key    ed25519.PrivateKey // ada's
	home   string             // bob's, who schedules messages in line mode

	mu    sync.Mutex
	acked map[string][]ackedAction // by kind, which is also the name of the action's room
}

type ackedAction struct {
	seq  uint64 // of the message; 0 for a scheduled one
	text string // unique
}

// actionKinds are the actions of a mixedLoad.
var actionKinds = []string{"messages", "edits", "reactions", "uploads", "scheduled"}

func startMixedLoad(t *testing.T, flags ...string) *mixedLoad {
	l := &mixedLoad{t: t, disk: newDisk(t), flags: flags, router: freeAddr(t), key: newKey(t), acked: map[string][]ackedAction{}}
	l.home = t.TempDir()
	l.start()
	s := connectWithKey(t, "ada", l.key, l.router)
	defer s.Close()
	if out, code := pxInHome(l.home, "user", "register", "--router", l.router, "bob"); code != 0 {
		t.Fatal(out)
	}
	for _, room := range actionKinds {
		if err := s.Create(testContext(t), room, ""); err != nil {
			t.Fatal(err)
		}
	}
	return l
}

func (l *mixedLoad) data() string { return filepath.Join(l.disk.dir, "data") }

func (l *mixedLoad) start() {
	l.server = startUpOn(l.t, l.data(), l.router, append(l.flags, "--rate-limit", "off")...)
}

// act performs one action, and returns once it is acknowledged.
func (l *mixedLoad) act(ctx context.Context, s *client.Session, kind, text string) (seq uint64, err error) {
	var m client.Message
	switch kind {
	case "messages":
		m, err = s.Send(ctx, kind, text)
	case "edits":
		if m, err = s.Send(ctx, kind, "a draft"); err == nil {
			err = s.Edit(ctx, kind, m.Seq, text)
		}
	case "reactions":
		if m, err = s.Send(ctx, kind, text); err == nil {
			err = s.React(ctx, kind, m.Seq, "👍")
		}
	case "uploads":
		var p client.Pending
		if p, err = s.Upload(ctx, client.Upload{Room: kind, Name: "a.txt", Content: strings.NewReader(text)}); err == nil {
			m, err = s.SendRecord(ctx, p)
		}
	case "scheduled":
		cmd := exec.CommandContext(ctx, pxBinary(), "client", "--router", l.router, "--user", "bob", "--room", kind)
		cmd.Env = append(cmd.Environ(), "HOME="+l.home, "XDG_STATE_HOME="+l.home)
		cmd.Stdin = strings.NewReader("/schedule 1s: " + text + "\n")
		if out, _ := cmd.CombinedOutput(); !bytes.Contains(out, []byte("Scheduled for")) {
			err = fmt.Errorf("px client printed %q", out)
		}
	}
	return m.Seq, err
}

// cutAfter repeats all actions side by side. Once each has succeeded, it waits for delay, and cuts the power.
func (l *mixedLoad) cutAfter(round int, delay time.Duration) {
	ctx, cancel := context.WithCancel(testContext(l.t))
	defer cancel()
	s := connectWithKey(l.t, "ada", l.key, l.router)
	drainEvents(s)
	var running, succeeded sync.WaitGroup
	for _, kind := range actionKinds {
		succeeded.Add(1)
		running.Go(func() {
			done := sync.OnceFunc(succeeded.Done)
			defer done()
			if err := s.Join(ctx, kind, nil); err != nil {
				l.t.Errorf("#%s: %v", kind, err)
				return
			}
			for n := 0; ctx.Err() == nil; n++ {
				text := fmt.Sprintf("(%s %d of round %d)", kind, n, round)
				seq, err := l.act(ctx, s, kind, text)
				if err != nil { // The power is off, or a limit is reached.
					if n == 0 {
						l.t.Errorf("%s: %v", text, err)
					}
					return
				}
				l.mu.Lock()
				l.acked[kind] = append(l.acked[kind], ackedAction{seq, text})
				l.mu.Unlock()
				done()
				sleep(ctx, 5*time.Millisecond)
			}
		})
	}
	succeeded.Wait()
	sleep(ctx, delay)
	l.server.kill()
	cancel()
	running.Wait()
	s.Close()
	l.disk.cut()
	l.start()
}

// lost stops the server, and returns the acknowledged actions that it lacks.
func (l *mixedLoad) lost() (lost []string) {
	s := connectWithKey(l.t, "ada", l.key, l.router)
	for _, kind := range actionKinds[:4] {
		stored := map[uint64]comms.Record{}
		for _, r := range readHistory(l.t, s, kind) {
			stored[r.Seq] = r
		}
		for _, a := range l.acked[kind] {
			text := stored[a.seq].Content
			if kind == "uploads" {
				var content strings.Builder
				s.Download(testContext(l.t), kind, a.seq, &content, nil) //nolint:errcheck // a failure leaves the wrong text
				text = content.String()
			}
			if text != a.text || kind == "reactions" && len(stored[a.seq].Fields.Reactions()) == 0 {
				lost = append(lost, a.text)
			}
		}
	}
	stopCleanly(l.server)
	export, _, _ := px("export", "--data", l.data(), "--files", "off", "-") // A scheduled message is in its room, or in its author's notes.
	for _, a := range l.acked["scheduled"] {
		if !strings.Contains(export, a.text) {
			lost = append(lost, a.text)
		}
	}
	return lost
}

func TestLongPowerCutsLoseNothingByDefault(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	l := startMixedLoad(t)
	for round := range 20 {
		l.cutAfter(round, rand.N(200*time.Millisecond))
	}
	if lost := l.lost(); len(lost) > 0 {
		t.Errorf("acknowledged, but lost: %v", lost)
	}
	for kind, acked := range l.acked {
		t.Logf("%d %s", len(acked), kind)
	}
}

// TestLongPowerCutsLoseActionsWithSyncNormal shows that the test of the default can fail.
func TestLongPowerCutsLoseActionsWithSyncNormal(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	l := startMixedLoad(t, "--sync", "normal")
	for round := range 20 {
		l.cutAfter(round, rand.N(200*time.Millisecond))
		if len(l.lost()) > 0 {
			return
		}
		l.start()
	}
	t.Error("nothing was lost")
}
