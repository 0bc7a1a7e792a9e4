package systemtest

import (
	"bufio"
	"crypto/ed25519"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/demo"
	"positivity-exchange/resources/testkit/testlevel"
)

// processesOf returns the IDs of the processes whose command lines contain all words.
func processesOf(t *testing.T, words ...string) (pids []int) {
	t.Helper()
	files, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	if len(files) == 0 {
		t.Skip("this system has no /proc")
	}
	for _, file := range files {
		line, _ := os.ReadFile(file)
		if !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(string(line), word) }) {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
			pids = append(pids, pid)
		}
	}
	return pids
}

// awaitCleanup waits until a directory is empty and no process uses it.
func awaitCleanup(t *testing.T, dir string) {
	t.Helper()
	await(t, "the end of all that the demo has made", func() bool {
		files, err := os.ReadDir(dir)
		return err == nil && len(files) == 0 && len(processesOf(t, dir+"/px-demo-")) == 0
	})
}

// demoRoom is a demo without a terminal, and a user in its room.
type demoRoom struct {
	t      *testing.T
	cmd    *exec.Cmd
	dir    string // its home and temporary directory
	router string // address for clients
	user   *client.Session
}

func startDemo(t *testing.T, env ...string) *demoRoom {
	t.Helper()
	d := &demoRoom{t: t, dir: t.TempDir(), cmd: exec.Command(pxBinary(), "demo", "--listen", "127.0.0.1:0")}
	d.cmd.Env, d.cmd.Stderr = append(append(os.Environ(), env...), "TMPDIR="+d.dir, "HOME="+d.dir), t.Output()
	out, err := d.cmd.StdoutPipe()
	if err == nil {
		err = d.cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.end(syscall.SIGTERM) }) //nolint:errcheck // it has already exited, unless the test failed
	for lines := bufio.NewScanner(out); d.router == "" && lines.Scan(); {
		if m := regexp.MustCompile(`^Other users can join with px client --router (\S+)`).FindStringSubmatch(lines.Text()); m != nil {
			d.router = m[1]
		}
	}
	d.user = connectTo(t, "bob", d.router)
	if err := d.user.Join(testContext(t), demo.Room, nil); err != nil {
		t.Fatal(err)
	}
	return d
}

func (d *demoRoom) end(s syscall.Signal) error {
	return errors.Join(d.cmd.Process.Signal(s), d.cmd.Wait())
}

// sendAndAwait sends text, unless it is empty, and waits for a message from the host that matches pattern.
func (d *demoRoom) sendAndAwait(text, pattern string) {
	d.t.Helper()
	if text != "" {
		if _, err := d.user.Post(demo.Room, text); err != nil {
			d.t.Fatal(err)
		}
	}
	for over := testContext(d.t).Done(); ; {
		select {
		case e := <-d.user.Events():
			if m, ok := e.(client.Message); ok && m.User == demo.HostName {
				if d.t.Log(m.Content); regexp.MustCompile(pattern).MatchString(m.Content) {
					return
				}
				if strings.HasPrefix(m.Content, "🔴") {
					d.t.FailNow()
				}
			}
		case <-over:
			d.t.Fatalf("the host does not say %q", pattern)
		}
	}
}

// TestDemoIsIsolatedAndCleansUp has a user kill and freeze shards through the public port. The demo tests are
// not parallel, because under that load the shards would declare each other dead.
func TestDemoIsIsolatedAndCleansUp(t *testing.T) {
	other, err := net.Listen("tcp", "127.0.0.1:0") // stands in for another cluster
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	go func() {
		if _, err := other.Accept(); err == nil {
			t.Error("the demo has gone to another cluster")
		}
	}()
	addr, data := other.Addr().String(), t.TempDir()
	d := startDemo(t, "PX_JOIN="+addr, "PX_STORE=nats://"+addr, "PX_ROUTER="+addr, "PX_SSH="+addr, "PX_DATA="+data, "PX_SECRET=wrong", "PX_TLS_CERT=none")
	_, key, _ := ed25519.GenerateKey(nil)
	for _, opts := range []client.Options{{User: demo.HostName}, {User: demo.HostName, Key: key, Claim: true}, {User: "sim-bob"}} {
		opts.Routers = []string{d.router}
		if _, err := client.Connect(testContext(t), opts); !errors.As(err, new(*client.RefusedError)) {
			t.Errorf("another user as %s: %v, want a refusal", opts.User, err)
		}
	}
	d.sendAndAwait("Kill!", `^bob killed s\d\. \d+ rooms moved; .* 0 of [\d,]+ messages lost\.$`)
	d.sendAndAwait("freeze", `^bob froze s\d\. .* 0 of [\d,]+ messages lost\.$`)
	if err := d.end(syscall.SIGTERM); err != nil {
		t.Error(err)
	}
	awaitCleanup(t, d.dir)
	awaitCleanup(t, data)
}

// TestLongDemoSurvivesExternalKills kills every shard from outside, and then the demo itself while a shard is frozen.
func TestLongDemoSurvivesExternalKills(t *testing.T) {
	testlevel.Long(t)
	d := startDemo(t)
	for n := 1; n <= 5; n++ {
		for _, pid := range processesOf(t, d.dir, fmt.Sprintf("--name\x00s%d\x00", n)) {
			syscall.Kill(pid, syscall.SIGKILL) //nolint:errcheck // the host's message confirms it
		}
		d.sendAndAwait("", fmt.Sprintf(`^s%d exited unexpectedly.* 0 of [\d,]+ messages lost`, n))
	}
	d.sendAndAwait("kill", `^s5 is the last running shard`)
	d.sendAndAwait("add", `^bob added s1`)
	d.sendAndAwait("freeze s1", `^bob froze s1`)
	d.end(syscall.SIGKILL) //nolint:errcheck // it exits with a signal
	awaitCleanup(t, d.dir)
}

// TestLongDemoInATerminal closes the terminal, and checks that no files are left in the user's home.
func TestLongDemoInATerminal(t *testing.T) {
	testlevel.Long(t)
	term, dir := newTerminal(t), t.TempDir()
	w := term.open("demo", 80, 24, fmt.Sprintf("HOME=%s XDG_STATE_HOME= XDG_CACHE_HOME= TMPDIR=%[1]s USER=Ada exec %s demo", dir, pxBinary()))
	w.seeText("Watch in a second terminal")
	w.line("drain s1")
	w.seeText("ada drained s1.")
	w.tmux("kill-session", "-t", w.name)
	awaitCleanup(t, dir)
}

func TestDemoRejectsUnreachableAddresses(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]string{
		"--listen 0.0.0.0:0":               "add --public",
		"--listen :0":                      "add --public",
		"--public 127.0.0.1:1":             "--listen",
		"--listen 127.0.0.1:0 --public me": "use the host and port",
		"--ssh nowhere":                    "use host:port",
	} {
		if _, stderr, code := px(strings.Fields("demo " + args)...); code != exitUsage || !strings.Contains(stderr, want) {
			t.Errorf("px demo %s exited with %d and %q, want %d and %q", args, code, stderr, exitUsage, want)
		}
	}
}
