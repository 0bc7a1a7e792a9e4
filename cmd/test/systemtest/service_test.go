package systemtest

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"positivity-exchange/comms/tlsconn"
)

// TestServersReloadCertificatesOnSIGHUP checks that servers survive the signal, which log rotation and reloads send. They also
// pick up new certificates without it, after a delay, while users stay connected.
func TestServersReloadCertificatesOnSIGHUP(t *testing.T) {
	t.Parallel()
	c := newTLSCluster(t)
	shard := c.shard("s1")
	router := c.startRouter()
	up := start(t, append([]string{"up", "--no-client", "--shards", "1", "--data", t.TempDir(), "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--gossip", "127.0.0.1:0"}, c.flags()...)...)
	serial := func(addr string) int64 {
		nc, err := tlsconn.Dial(t.Context(), addr, c.roots)
		if err != nil {
			t.Fatal(err)
		}
		defer nc.Close()
		return nc.(*tlsconn.Conn).ConnectionState().PeerCertificates[0].SerialNumber.Int64()
	}
	all := []*process{shard, router, up}
	for _, p := range all {
		if got := serial(p.addr("client")); got != 2 {
			t.Errorf("%s: certificate %d", p.cmd.Args[1], got)
		}
	}
	ada := c.connect("ada")
	if err := ada.Join(t.Context(), "go", nil); err != nil {
		t.Fatal(err)
	}
	c.sign()
	for _, addr := range []string{c.router, strings.TrimPrefix(router.addr("hooks"), "https://"), shard.addr("client")} {
		await(t, "new certificate at "+addr, func() bool { return serial(addr) == 3 })
	}
	if _, err := ada.Send(t.Context(), "go", "still here"); err != nil {
		t.Error(err)
	}
	c.sign()
	for _, p := range all {
		p.signal(syscall.SIGHUP)
	}
	for i, member := range []string{"s1", "router-", "s1"} { // the node that each first ready line names
		p := all[i]
		awaitLog(t, p, `"reloaded the TLS files" member=`+member)
		if got := serial(p.addr("client")); got != 4 {
			t.Errorf("%s: certificate %d", p.cmd.Args[1], got)
		}
	}
	if err := os.WriteFile(c.files.Key, []byte("half"), 0o600); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		shard.signal(syscall.SIGHUP)
		awaitLog(t, shard, "cannot reload the TLS files")
	}
	c.px("send", "--room", "go", "still", "here")
	for _, p := range all {
		p.signal(syscall.SIGTERM)
		<-p.exited
		if code := p.cmd.ProcessState.ExitCode(); code != 0 {
			t.Errorf("%s exited with %d", p.cmd.Args[1], code)
		}
	}
}

// TestServersSurviveClosedOutputPipe covers a reader that only wanted the ready line.
func TestServersSurviveClosedOutputPipe(t *testing.T) {
	t.Parallel()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	r.Close()
	router := freeAddr(t)
	cmd := exec.Command(pxBinary(), "up", "--no-client", "--shards", "2", "--data", t.TempDir(), "--listen", router, "--http", "127.0.0.1:0", "--gossip", "127.0.0.1:0")
	cmd.Stdout, cmd.Stderr = w, w
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	w.Close()
	await(t, "router", func() bool {
		nc, err := net.Dial("tcp", router) // px send would only wait ten seconds.
		if err == nil {
			nc.Close()
		}
		return err == nil
	})
	if _, errs, code := px("send", "--router", router, "--room", "go", "hello"); code != 0 {
		t.Error(errs)
	}
	cmd.Process.Signal(syscall.SIGTERM)
	if err := cmd.Wait(); err != nil {
		t.Errorf("ended with %v", err)
	}
}

func TestClosingTerminalStopsServer(t *testing.T) {
	t.Parallel()
	for name, how := range map[string]string{"in front": "exec ", "behind": "set -m; "} {
		term := newTerminal(t)
		dir := t.TempDir()
		out := filepath.Join(dir, "out")
		command := how + pxBinary() + " up --no-client --shards 1 --listen 127.0.0.1:0 --http 127.0.0.1:0 --gossip 127.0.0.1:0 --data " + dir + " > " + out + " 2>&1"
		if name == "behind" {
			command = "bash --norc -ic '" + strings.TrimPrefix(command, how) + " & echo $! > " + out + ".pid; read line'"
		}
		w := term.open("service", 80, 24, command)
		await(t, "ready line", func() bool { b, _ := os.ReadFile(out); return strings.Contains(string(b), "ready router") })
		pid := strings.TrimSpace(w.tmux("display-message", "-p", "-t", "service", "#{pane_pid}"))
		if name == "behind" {
			await(t, "number of the process", func() bool { // The shell writes it after starting px.
				b, err := os.ReadFile(out + ".pid")
				pid = strings.TrimSpace(string(b))
				return err == nil && pid != ""
			})
		}
		n, err := strconv.Atoi(pid)
		if err != nil {
			t.Fatal(err)
		}
		// A manual SIGHUP does not stop it.
		if err := syscall.Kill(n, syscall.SIGHUP); err != nil {
			t.Fatal(err)
		}
		await(t, "px that goes on "+name, func() bool {
			b, _ := os.ReadFile(out)
			return strings.Contains(string(b), "no TLS files to reload")
		})
		w.tmux("kill-session", "-t", "service")
		await(t, "end "+name, func() bool { return hasExited(n) })
	}
}

// TestDataFlagIsRequiredWithoutHome also checks that px points to existing data below the current directory.
func TestDataFlagIsRequiredWithoutHome(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	run := func(args ...string) string {
		cmd := exec.Command(pxBinary(), args...)
		cmd.Dir, cmd.Env = dir, []string{"PX_NAME=s1"}
		out, _ := cmd.CombinedOutput()
		return string(out)
	}
	for _, args := range [][]string{
		{"shard"}, {"router"}, {"up", "--no-client"}, {"export", "x"}, {"import", "x"}, {"drain", "s1"},
		{"user", "list"}, {"user", "block", "eve"}, {"room", "go", "close"}, {"delete", "go", "1"},
	} {
		if out := run(args...); !strings.HasPrefix(out, "px: usage: px ") || !strings.Contains(out, " requires --data DIR or PX_DATA, because HOME") {
			t.Errorf("px %s: %s", args, out)
		}
	}
	for _, args := range [][]string{
		{"drain", "--secret-file", "x", "s1"}, {"user", "--secret-file", "x", "block", "eve"}, {"delete", "--secret-file", "x", "go", "1"},
		{"room", "go"}, {"user", "register", "ada"}, {"device", "add", "ada"}, {"delete", "--user", "ada", "go", "1"},
	} {
		if out := run(append(args, "--router", "127.0.0.1:1:1")...); strings.Contains(out, "--data") {
			t.Errorf("px %s needs no data: %s", args, out)
		}
	}
	if out := run("shard", "--help"); !strings.Contains(out, "--data DIR") {
		t.Errorf("help: %s", out)
	}
	if made, err := os.ReadDir(dir); err != nil || len(made) > 0 {
		t.Errorf("px made %v, %v", made, err)
	}
	if err := os.MkdirAll(filepath.Join(dir, ".local/share/positivity-exchange"), 0o700); err != nil {
		t.Fatal(err)
	}
	if out := run("export", "x"); !strings.HasPrefix(out, "px: HOME is not set") || !strings.Contains(out, "no cluster data in "+filepath.Join(dir, ".local/share/positivity-exchange")) {
		t.Errorf("data in the current directory: %s", out)
	}
}
