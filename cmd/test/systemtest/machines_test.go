package systemtest

import (
	"cmp"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
)

// machineHost is one of several machines, which all run on the loopback interface. Its secret is outside its data
// directory.
type machineHost struct {
	t                 *testing.T
	addr, data, other string // other is a directory for the secret, the home directory and systemd's socket

	binary string // empty for the usual px
}

func newMachineHost(t *testing.T) machineHost {
	other, err := os.MkdirTemp("", "px") // The path of a socket must be short.
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(other) })
	return machineHost{t: t, addr: freeAddr(t), data: filepath.Join(t.TempDir(), "data"), other: other}
}

var reservedCPUs = make(chan struct{}, runtime.NumCPU())

// reserveCPU waits until the test may start three machines. With several such clusters for each CPU, each
// takes several times as long to settle, and a machine may be isolated for lack of CPU time.
func reserveCPU(t *testing.T) {
	reservedCPUs <- struct{}{}
	t.Cleanup(func() { <-reservedCPUs })
}

// newFirstMachineHost is like newMachineHost, and writes a new secret.
func newFirstMachineHost(t *testing.T) machineHost {
	h := newMachineHost(t)
	if err := os.WriteFile(filepath.Join(h.other, "secret"), []byte(membership.Secret{Present: membership.NewSecret()}.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	return h
}

func (h machineHost) command(args ...string) *exec.Cmd {
	cmd := exec.Command(cmp.Or(h.binary, pxBinary()), args...)
	cmd.Env = append(os.Environ(), "HOME="+h.other, "XDG_STATE_HOME="+h.other, "PX_DATA="+h.data, "PX_ROUTER="+h.addr,
		"PX_SECRET_FILE="+filepath.Join(h.other, "secret"), "NOTIFY_SOCKET="+filepath.Join(h.other, "notify"))
	return cmd
}

// px runs a command that must succeed, and returns its output.
func (h machineHost) px(args ...string) string {
	h.t.Helper()
	out, errs, status := runCommand(h.command(args...))
	if status != 0 {
		h.t.Fatalf("px %s: status %d: %s", strings.Join(args, " "), status, errs)
	}
	return out
}

// up runs px up until it tells systemd that it has started. All its ports accept connections by then.
func (h machineHost) up(flags ...string) *process {
	h.t.Helper()
	path := filepath.Join(h.other, "notify")
	systemd, err := net.ListenPacket("unixgram", path)
	if err != nil {
		h.t.Fatal(err)
	}
	defer os.Remove(path)
	defer systemd.Close()
	p, _, err := spawn(h.t, h.command(append([]string{"up", "--machine", h.addr, "--http", "off"}, flags...)...))
	if err != nil {
		h.t.Fatal(err)
	}
	ctx := testContext(h.t)
	go func() {
		select {
		case <-p.exited:
		case <-ctx.Done():
		}
		systemd.Close()
	}()
	if _, _, err := systemd.ReadFrom(make([]byte, 64)); err != nil {
		h.t.Fatalf("px up did not start: %v", err)
	}
	return p
}

func (h machineHost) await(want string, args ...string) {
	h.t.Helper()
	await(h.t, strings.Join(args, " ")+": "+want, func() bool {
		out, _, _ := runCommand(h.command(args...))
		return strings.Contains(out, want)
	})
}

// awaitThreeMachines waits until the rooms are replicated, and every machine's router knows all shards and routers and
// can change accounts.
func awaitThreeMachines(machines ...machineHost) {
	t := machines[0].t
	t.Helper()
	machines[0].await("10 of 10 streams have 3 current replicas", "machine", "list")
	for i, h := range machines {
		h.await("general", "rooms")
		for _, other := range slices.Concat(machines[:i], machines[i+1:]) {
			h.await(other.name()+"-s1", "status")
			awaitRouterList(t, h.addr, other.addr)
		}
		awaitAccounts(t, h.command)
	}
}

func TestBadJoinTokensAreNotRetriedAndLeaveNoFile(t *testing.T) {
	if testing.Short() {
		t.Skip("starts two clusters")
	}
	t.Parallel()
	first, foreign, joining := newFirstMachineHost(t), newFirstMachineHost(t), newMachineHost(t)
	foreign.addr = first.addr
	gone := foreign.up()
	wrong := foreign.px("machine", "token")
	gone.kill()
	first.up()
	valid, expired := first.px("machine", "token"), first.px("machine", "token", "--expires", "1s")
	token, err := machine.ParseToken(expired)
	if err != nil {
		t.Fatal(err)
	}
	await(t, "the token's expiry", func() bool { return token.CheckExpiry(time.Now()) != nil })
	for cause, token := range map[string]string{"belongs to another cluster": wrong, "truncated": valid[:len(valid)-9], "expired at": expired} {
		_, errs, status := runCommand(joining.command("up", "--machine", joining.addr, "--http", "off", "--join", strings.TrimSpace(token)))
		if status != exitUsage || !strings.Contains(errs, cause) {
			t.Errorf("status %d: %s; want %q", status, errs, cause)
		}
		for _, path := range []string{joining.data, filepath.Join(joining.other, "secret")} {
			if _, err := os.Stat(path); err == nil {
				t.Errorf("%s: %s was created", cause, path)
			}
		}
	}
}

// TestLongOperatorToolsWorkOnThreeMachines covers the gateways, px top, additional shards and backups.
func TestLongOperatorToolsWorkOnThreeMachines(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	reserveCPU(t)
	first, second, third := newFirstMachineHost(t), newMachineHost(t), newMachineHost(t)
	first.up()
	token, sshAddr, webAddr := strings.TrimSpace(first.px("machine", "token")), freeAddr(t), freeAddr(t)
	restarted := second.up("--join", token)
	lost := third.up("--join", token)
	awaitThreeMachines(first, second, third)

	path, content := randomFile(t, "a.bin", 1<<20)
	second.px("user", "register", "ada")
	second.px("send", "--user", "ada", "--room", "general", "--file", path)

	// The packages run a shard named s1, which must not be mistaken for the shard of another px up.
	if _, err := launch(t, second.command("shard", "--name", "s1")); err != nil {
		t.Fatal(err)
	}
	restarted.signal(syscall.SIGTERM)
	<-restarted.exited
	second.up("--ssh", sshAddr, "--web", webAddr)
	awaitThreeMachines(first, second, third)
	first.await("s1 ", "top", "--once")
	user := dialSSH(t, sshAddr, "bob", newSSHSigner(t)).chat("dumb")
	user.line("/search a.bin")
	user.see(`ada: \[file\] a.bin`)
	await(t, "the web client", func() bool {
		response, err := http.Get("http://" + webAddr)
		return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
	})

	lost.kill()
	first.await("does not respond", "status")
	restored := newFirstMachineHost(t)
	export, files := filepath.Join(restored.other, "rooms.jsonl"), filepath.Join(restored.other, "files")
	await(t, "an export while a machine is down", func() bool {
		_, errs, status := runCommand(first.command("export", "--files", files, export))
		if strings.Contains(errs, "secret") {
			t.Fatal(errs)
		}
		return status == 0
	})
	restored.px("import", "--files", files, export)
	restored.up()
	if got := restored.px("get", "general", "1"); got != string(content) {
		t.Errorf("the restored file has %d bytes that differ from the original", len(got))
	}
}

// A recovery leaves such a machine, and advises a rotation.
func TestOnlyMachineRotatesItsSecret(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a cluster")
	}
	t.Parallel()
	h := newFirstMachineHost(t)
	h.up()
	savedSecret := func() membership.Secret {
		secret, err := membership.ReadSecret(h.data, filepath.Join(h.other, "secret"), "")
		if err != nil {
			t.Fatal(err)
		}
		return secret
	}
	before := savedSecret()
	h.px("secret", "rotate")
	after := savedSecret()
	if slices.Equal(after.Present, before.Present) {
		t.Error("the secret has not changed")
	}
	if len(after.Others()) > 0 {
		t.Error("a second secret is still accepted")
	}
	h.px("machine", "list") // The running machine accepts the new secret.
}
