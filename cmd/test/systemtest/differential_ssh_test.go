package systemtest

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"positivity-exchange/client/tui/term"
	"positivity-exchange/client/tui/termtest"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/resources/testkit/testlevel"
)

// This file runs the differential test against the terminal client, through the SSH gateway.

func TestLongKeysAtRandomOverSSH(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	sshDifferential().run(t, 2)
}

func TestSoakSameKeysOverSSH(t *testing.T) {
	testlevel.Soak(t)
	sshDifferential().run(t, 200)
}

// TestLongKeysInAStallOverSSH plays sequences whose effect has depended on latency.
func TestLongKeysInAStallOverSSH(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	for name, keys := range map[string]string{
		"no paste":      "at 5|<Backspace>|6|<Enter>|<Alt-K>|ps42|<Enter>|private|<Enter>",
		"lines only":    "/dm ps42|<Enter>|private|<Enter>",
		"edit the last": "one|<Enter>|<Shift-Up>|<Enter>| two|<Enter>|three|<Enter>|/edit four|<Enter>",
		"Esc is no Alt": "<Shift-Up>|<Esc>|/dm ps42 private|<Enter>",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sshDifferential().check(t, keystrokes(plainTerminal, keys)...)
		})
	}
}

func sshDifferential() differential[keystroke] {
	return differential[keystroke]{generate: generateKeystrokes, play: playOverSSH, parallel: 10}
}

// sshDesk is the user's SSH session in an office of its own. In a shared one, the finder would list other runs' rooms.
type sshDesk struct {
	*office
	link   *slowLink
	keys   io.Writer
	output syncBuffer
}

// playOverSSH discards a run, whatever its result, if a busy machine has stalled the cluster. The client takes that for an
// outage, during which keys do not wait.
func playOverSSH(t *testing.T, steps []pacedStep[keystroke], isHurried bool) (result runResult) {
	for attempt, hasStalled := 1, true; hasStalled && attempt <= 3 && !t.Failed(); attempt++ {
		t.Run(fmt.Sprint("attempt=", attempt), func(t *testing.T) {
			d := newSSHDesk(t)
			slowest := d.timeCluster()
			result = d.play(steps, isHurried)
			hasStalled = slowest() > time.Second
		})
	}
	return result
}

// timeCluster posts in a conversation of two colleagues until slowest is called.
func (d *sshDesk) timeCluster() (slowest func() time.Duration) {
	bob, room := d.sessions["bob"], comms.Conversation("bob", "bobby")
	postAll(d.t, bob, room, "hello")
	ctx, stop := context.WithCancel(d.t.Context())
	result := make(chan time.Duration, 1)
	go func() {
		const interval = 400 * time.Millisecond
		var longest time.Duration
		for began := time.Now(); ctxtime.Sleep(ctx, interval) == nil; began = time.Now() {
			bob.Send(ctx, room, "hello") //nolint:errcheck // only the time counts
			longest = max(longest, time.Since(began)-interval)
		}
		result <- longest
	}()
	return func() time.Duration {
		stop()
		return <-result
	}
}

func (d *sshDesk) play(steps []pacedStep[keystroke], isHurried bool) (result runResult) {
	if steps[0].step.terminal != plainTerminal && strings.Contains(d.output.String(), term.PasteQuery) {
		d.send("\x1b[?2004;1$y")
	}
	d.awaitQuiet(400 * time.Millisecond)
	if isHurried {
		playHurriedly(d.link, steps, func(k keystroke) {
			d.send(k.encode())
			time.Sleep(keyInterval)
		})
	} else {
		for _, s := range steps {
			if s.step.key == "Enter" && regexp.MustCompile(`▸ /(edit|delete)`).MatchString(d.screen()) {
				result.replaced = append(result.replaced, d.storedItems()...)
			}
			d.pressPatiently(s.step.encode())
		}
	}
	d.finish(steps)
	result.stored, result.screen = d.storedItems(), d.screen()
	result.hasStopped = strings.Contains(result.screen, "not sent") || strings.Contains(result.screen, "Enter confirms")
	result.recoverable, result.counts = result.screen, storesAfterChoice(steps, result.stored)
	return result
}

func newSSHDesk(t *testing.T) *sshDesk {
	dir, rooms := t.TempDir(), filepath.Join(t.TempDir(), "rooms.json")
	serve := func(args ...string) *process {
		p, err := launch(t, exec.Command(cmp.Or(userBinary, pxBinary()), append(args, "--data", dir, "--log-level", "warn")...))
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	if err := os.WriteFile(rooms, []byte(`[{"name": "general"}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	const anyPort = "127.0.0.1:0"
	serve("shard", "--name", "s1", "--rooms", rooms, "--gossip", anyPort)
	router := serve("router", "--listen", anyPort, "--http", "off", "--rooms", rooms, "--gossip", anyPort).addr("client")
	secret, err := membership.ReadSecret(dir, "", "")
	if err != nil {
		t.Fatal(err)
	}
	d := &sshDesk{office: newOffice(t, router, secret, dialTCP), link: &slowLink{dial: dialTCP}}
	t.Cleanup(d.link.close)
	gateway := serve("ssh", "--router", router, "--listen", anyPort).addr("ssh")
	d.await("the login", func() bool { return d.logIn(gateway) })
	d.await("the rooms", func() bool {
		screen := d.screen()
		return strings.Contains(screen, "good morning") && strings.Contains(screen, "team")
	})
	return d
}

// logIn adds an SSH key to the user's account, and starts the client. On a busy machine, the gateway may reject it.
func (d *sshDesk) logIn(gateway string) bool {
	conn, err := d.link.connect(d.t.Context(), gateway)
	d.must(err)
	code, err := d.sessions[randomUserName].NewDeviceCode(d.t.Context())
	d.must(err)
	key, err := ssh.NewSignerFromKey(newKey(d.t))
	d.must(err)
	enterCode := func(_, _ string, questions []string, _ []bool) ([]string, error) {
		return slices.Repeat([]string{code}, len(questions)), nil
	}
	client, channels, requests, err := ssh.NewClientConn(conn, "", &ssh.ClientConfig{
		User: randomUserName, HostKeyCallback: ssh.InsecureIgnoreHostKey(),
		Auth: []ssh.AuthMethod{ssh.PublicKeys(key), ssh.KeyboardInteractive(enterCode)},
	})
	if err != nil {
		d.t.Log(err)
		return false
	}
	session, err := ssh.NewClient(client, channels, requests).NewSession()
	d.must(err)
	session.Stdout = &d.output
	d.keys, err = session.StdinPipe()
	d.must(err)
	d.must(session.RequestPty("xterm-256color", sshRows, sshColumns, nil))
	d.must(session.Shell())
	return true
}

func (d *sshDesk) screen() string { return termtest.Screen(d.output.String(), sshColumns, sshRows) }

func (d *sshDesk) send(keys string) {
	_, err := io.WriteString(d.keys, keys)
	d.must(err)
}

// awaitQuiet waits until the client has drawn nothing for a while.
func (d *sshDesk) awaitQuiet(while time.Duration) {
	for drawn := -1; drawn != len(d.output.String()); time.Sleep(while) {
		drawn = len(d.output.String())
	}
}

// pressPatiently waits for the screen to change, which some keys do not cause, and then to settle.
func (d *sshDesk) pressPatiently(keys string) {
	drawn, end := len(d.output.String()), time.Now().Add(time.Second)
	d.send(keys)
	d.await("a frame", func() bool { return len(d.output.String()) > drawn || time.Now().After(end) })
	d.await("the screen to settle", func() bool {
		d.awaitQuiet(170 * time.Millisecond)
		return !showsProgress(d.screen())
	})
}

func showsProgress(screen string) bool {
	isAsking := strings.Contains(screen, "Enter confirms")
	return !isAsking && regexp.MustCompile(`waiting to be sent|─ opening| … ─|% ─|loading`).MatchString(screen)
}

// finish waits until all keys have run, which a last word on the screen proves. It answers the questions about bursts
// truthfully, and reports whether there were any.
func (d *sshDesk) finish(steps []pacedStep[keystroke]) (wasAsked bool) {
	d.awaitQuiet(600 * time.Millisecond)
	d.send("qqqq")
	d.await("the last key", func() bool {
		d.awaitQuiet(500 * time.Millisecond)
		screen := d.screen()
		if !strings.Contains(screen, "arrived at once") {
			return (strings.Contains(screen, "qqq") && !showsProgress(screen)) || strings.Contains(screen, "lines as one message")
		}
		wasAsked = true
		d.pressPatiently("\x1b[A") // selects "Typed" or "Esc"
		altKey := regexp.MustCompile(`(?m)Alt-\S+$`).FindString(screen)
		d.t.Log("asked about", cmp.Or(altKey, "a paste"))
		if altKey != "" && slices.ContainsFunc(steps, func(s pacedStep[keystroke]) bool { return s.step.key == altKey }) {
			d.pressPatiently("\x1b[B")
		}
		d.pressPatiently("\r")
		return false
	})
	return wasAsked
}
