package systemtest

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/crypto/ssh"
)

// sshHost is a running px ssh, and the directory of an OpenSSH user.
type sshHost struct {
	t    *testing.T
	dir  string // holds the user's keys and known hosts
	addr string
	key  string // fingerprint of the host key
}

// startSSH starts px ssh for a cluster. It skips the test if OpenSSH is missing.
func startSSH(t *testing.T, c *cluster, args ...string) *sshHost {
	t.Helper()
	requireOpenSSH(t)
	p := start(t, append([]string{"ssh", "--router", c.router, "--data", c.dir, "--listen", "127.0.0.1:0"}, args...)...)
	return &sshHost{t, t.TempDir(), p.addr("ssh"), p.addr("host-key")}
}

func requireOpenSSH(t *testing.T) {
	t.Helper()
	for _, program := range []string{"ssh", "ssh-keygen"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(program + " is not installed")
		}
	}
}

// newKey generates a key, and returns its path.
func (h *sshHost) newKey(name, kind string) string {
	h.t.Helper()
	file := filepath.Join(h.dir, name)
	if out, err := exec.Command("ssh-keygen", "-q", "-t", kind, "-N", "", "-f", file).CombinedOutput(); err != nil {
		h.t.Fatalf("%v: %s", err, out)
	}
	return file
}

// ssh returns the ssh command line for a user with the given keys.
func (h *sshHost) ssh(user string, keys ...string) []string {
	host, port, _ := net.SplitHostPort(h.addr)
	command := []string{"ssh", "-F", "none", "-o", "IdentityAgent=none", "-o", "IdentitiesOnly=yes", "-o", "StrictHostKeyChecking=accept-new", "-o", "UserKnownHostsFile=" + filepath.Join(h.dir, "known"), "-p", port}
	for _, key := range keys {
		command = append(command, "-i", key)
	}
	if len(keys) == 0 {
		command = append(command, "-o", "PubkeyAuthentication=no")
	}
	return append(command, user+"@"+host)
}

// run executes a command over ssh.
func (h *sshHost) run(input string, command []string, words ...string) (out, errs string, exit int) {
	h.t.Helper()
	cmd := exec.CommandContext(testContext(h.t), command[0], append(command[1:], words...)...)
	var stdout, stderr bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(input), &stdout, &stderr
	err := cmd.Run()
	var failed *exec.ExitError
	if err != nil && !errors.As(err, &failed) {
		h.t.Fatal(err)
	}
	return stdout.String(), stderr.String(), cmd.ProcessState.ExitCode()
}

// TestOpenSSHScripts uses every key type, and checks that there is no shell and no forwarding.
func TestOpenSSHScripts(t *testing.T) {
	t.Parallel()
	c := useSharedCluster(t, "sshd")
	h := startSSH(t, c)
	saskia := h.newKey("saskia", "ed25519")
	h.run("", h.ssh("saskia", saskia), "rooms") // The first connection prints a notice about the host key.
	for name, key := range map[string]string{"saskia": saskia, "sue": h.newKey("sue", "rsa"), "sid": h.newKey("sid", "ecdsa")} {
		if out, errs, exit := h.run("from "+name, h.ssh(name, key), "send", "sshd"); exit != 0 || out+errs != "" {
			t.Errorf("%s: %d, %s%s", name, exit, out, errs)
		}
		kind := map[string]string{"saskia": "ed25519", "sue": "rsa", "sid": "ecdsa"}[name]
		if out, _ := pxInHome(t.TempDir(), "device", "--router", c.router, "--data", c.dir, "list", name); !strings.HasPrefix(out, "ssh-"+kind+"-") {
			t.Errorf("%s has the devices %s", name, out)
		}
	}
	many := []string{}
	for i := range 9 {
		many = append(many, h.newKey("other"+string(rune('a'+i)), "ed25519"))
	}
	if out, exit := pxInHome(t.TempDir(), "user", "--data", c.dir, "--router", c.router, "reserve", "ssh-bot"); exit != 0 {
		t.Fatalf("%d, %s", exit, out)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	reached := make(chan struct{})
	go func() {
		if nc, err := listener.Accept(); err == nil {
			nc.Close()
			close(reached)
		}
	}()
	for _, c := range []struct {
		about, input string
		command      []string
		words        string
		out, errs    string
		exit         int
	}{
		{"the right one of ten keys comes last", "again", h.ssh("saskia", append(many, saskia)...), "send sshd", "", "", 0},
		{"a program whose name is kept", "from a bot", h.ssh("ssh-bot", many[0]), "send sshd", "", "", 0},
		{"a guest", "from a guest", h.ssh("zoe"), "send sshd", "", "", 0},
		{"a reader", "", h.ssh("saskia", saskia), "tail sshd --no-follow", "saskia: again", "", 0},
		{"a search", "", h.ssh("saskia", saskia), "search sshd guest", "from a guest", "px: 1 found", 0},
		{"another's name", "", append([]string{"ssh", "-o", "BatchMode=yes"}, h.ssh("saskia", many[0])[1:]...), "send sshd", "", "Permission denied", 255},
		{"what is no name", "", h.ssh("Sam.Smith", saskia), "send sshd", "", `px: "Sam.Smith" is not a valid username`, 1},
		{"a shell", "", h.ssh("saskia", saskia), "sh -c id", "", "px: this chat server has no shell", 1},
		{"scp", "", h.ssh("saskia", saskia), "scp -t /tmp", "", "px: this chat server has no shell", 1},
		{"sftp", "", append([]string{"ssh", "-s"}, h.ssh("saskia", saskia)[1:]...), "sftp", "", "px: this chat server does not support scp or sftp", 1},
		{"no terminal", "", h.ssh("saskia", saskia), "", "", "px: the chat needs a terminal", 1},
		{"a way to another host", "", append([]string{"ssh", "-W", listener.Addr().String()}, h.ssh("saskia", saskia)[1:]...), "", "", "does not support SSH forwarding", 255},
		{"a way back", "", append([]string{"ssh", "-o", "ExitOnForwardFailure=yes", "-R", "0:" + listener.Addr().String()}, h.ssh("saskia", saskia)[1:]...), "rooms", "", "remote port forwarding failed", 255},
	} {
		out, errs, exit := h.run(c.input, c.command, strings.Fields(c.words)...)
		if exit != c.exit || !strings.Contains(out, c.out) || !strings.Contains(errs, c.errs) || c.errs == "" && errs != "" {
			t.Errorf("%s: exited with %d\n%s%s", c.about, exit, out, errs)
		}
	}
	select {
	case <-reached:
		t.Error("a connection was forwarded")
	default:
	}
	if again := startSSH(t, c); again.key != h.key {
		t.Errorf("another px ssh shows the host key %s, and not %s", again.key, h.key)
	}
}

// TestIdleSSHSessionCountsTowardsLimit matters because the SSH library buffers data even for a session that runs nothing
// yet.
func TestIdleSSHSessionCountsTowardsLimit(t *testing.T) {
	t.Parallel()
	h := startSSH(t, useSharedCluster(t), "--max-sessions", "1")
	conn, err := ssh.Dial("tcp", h.addr, &ssh.ClientConfig{
		User: "ida", HostKeyCallback: ssh.InsecureIgnoreHostKey(),
		Auth: []ssh.AuthMethod{ssh.KeyboardInteractive(func(string, string, []string, []bool) ([]string, error) { return nil, nil })},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := conn.NewSession(); err != nil {
		t.Fatal(err)
	}
	if out, errs, exit := h.run("", h.ssh("ike"), "rooms"); exit != 255 || !strings.Contains(errs, "the server is full") {
		t.Errorf("the next one: %d, %s%s", exit, out, errs)
	}
	conn.Close()
	await(t, "the place is free again", func() bool {
		_, _, exit := h.run("", h.ssh("ike"), "rooms")
		return exit == 0
	})
}

// TestOnlyDeviceCodeAdmitsSSHKey checks that a client that has merely offered a key is not admitted, even if that key is added
// to the account during the code prompt.
func TestOnlyDeviceCodeAdmitsSSHKey(t *testing.T) {
	t.Parallel()
	c := useSharedCluster(t)
	h := startSSH(t, c)
	_, own, _ := ed25519.GenerateKey(nil)
	lena := connectWithKey(t, "lena", own, c.router)
	_, new, _ := ed25519.GenerateKey(nil)
	key, err := ssh.NewSignerFromKey(new)
	if err != nil {
		t.Fatal(err)
	}
	// comes logs in as lena, and calls code for each prompt.
	comes := func(key ssh.Signer, code func() string) (asked int, err error) {
		conn, err := ssh.Dial("tcp", h.addr, &ssh.ClientConfig{
			User: "lena", HostKeyCallback: ssh.InsecureIgnoreHostKey(),
			Auth: []ssh.AuthMethod{ssh.PublicKeys(key), ssh.KeyboardInteractive(func(_, _ string, questions []string, _ []bool) ([]string, error) {
				answers := make([]string, len(questions))
				for i := range answers {
					answers[i] = code()
					asked++
				}
				return answers, nil
			})},
		})
		if err == nil {
			conn.Close()
		}
		return asked, err
	}
	newCode := func() string {
		code, err := lena.NewDeviceCode(t.Context())
		if err != nil {
			t.Error(err)
		}
		return code
	}
	asked, err := comes(key, func() string {
		if asked, err := comes(key, newCode); err != nil || asked != 1 {
			t.Errorf("with the code: %d questions, %v", asked, err)
		}
		return "aaaa-bbbb-cccc" // The key now belongs to the account.
	})
	if err == nil || asked != 1 {
		t.Errorf("without the code: %d questions, %v", asked, err)
	}
	if asked, err := comes(key, newCode); err != nil || asked != 0 {
		t.Errorf("the second time: %d questions, %v", asked, err)
	}
}

// TestSSHClientStateFollowsUserAcrossGateways covers a draft, a rejected message and the open room, at a gateway with a
// separate disk. The last write wins, whichever connection has died.
func TestSSHClientStateFollowsUserAcrossGateways(t *testing.T) {
	t.Parallel()
	c := useSharedCluster(t, "sshdraft", "sshquiet")
	if out, exit := pxInHome(t.TempDir(), "room", "--router", c.router, "--data", c.dir, "sshquiet", "speak", "members"); exit != 0 {
		t.Fatalf("%d, %s", exit, out)
	}
	h, other := startSSH(t, c), startSSH(t, c, "--data", t.TempDir(), "--secret-file", filepath.Join(c.dir, "secret"))
	key := h.newKey("kim", "ed25519")
	term := newTerminal(t)
	open := func(name string, h *sshHost) *pane {
		return term.open(name, 80, 24, "exec "+strings.Join(h.ssh("kim", key), " "))
	}
	laptop := open("laptop", h)
	laptop.seeRegistered("kim")
	laptop.line("/join sshquiet")
	laptop.seeText("#sshquiet  ")
	laptop.seeText("only owners and exempt users can post")
	laptop.line("/dm #sshquiet hear me") // Plain text would stay in the draft, and never reach the outbox.
	laptop.seeText("1 failed")
	laptop.line("/join sshdraft")
	laptop.seeText("#sshdraft  ")
	laptop.typeText("half a thought")
	laptop.seeText("half a thought")
	laptop.end(syscall.SIGKILL)

	laptop = open("laptop-again", other)
	laptop.seeText("half a thought")
	laptop.seeText("#sshdraft  ")
	laptop.typeText(" at home")
	await(t, "the draft is stored", func() bool {
		out, _, _ := h.run("", h.ssh("kim", key), "tail", "@kim", "--no-follow", "--json")
		return strings.Contains(out, "half a thought at home")
	})
	if err := syscall.Kill(laptop.pid(), syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	phone := open("phone", h)
	phone.seeText("half a thought at home")
	phone.typeText(" and away")
	phone.seeText("and away")
	phone.end(syscall.SIGKILL)
	phone = open("phone-again", other)
	phone.seeText("half a thought at home and away")
	phone.keys("C-u")
	phone.line("/join sshquiet")
	phone.seeText("hear me")
}

// TestHostKeySurvivesSecretChange matters because a new host key would look like an attack.
func TestHostKeySurvivesSecretChange(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	secret, former := filepath.Join(dir, "secret"), filepath.Join(t.TempDir(), "former")
	up := func() *cluster {
		shard := start(t, "shard", "--name", "s1", "--data", dir, "--gossip", "127.0.0.1:0")
		router := start(t, "router", "--listen", "127.0.0.1:0", "--http", "", "--data", dir, "--gossip", "127.0.0.1:0")
		return &cluster{dir: dir, router: router.addr("client"), nodes: []*process{shard, router}}
	}
	c := up()
	key := startSSH(t, c).key
	c.kill()
	if err := os.Rename(secret, former); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(secret, []byte(strings.Repeat("5a", 32)), 0o600); err != nil {
		t.Fatal(err)
	}
	c = up()
	if out, exit := pxInHome(t.TempDir(), "ssh", "--router", c.router, "--data", dir, "--listen", "127.0.0.1:0"); exit != exitFailed || !strings.Contains(out, "--former-secret") {
		t.Errorf("with the new secret alone: %d, %s", exit, out)
	}
	var hosts []*sshHost
	for _, args := range [][]string{{"--former-secret", former}, nil} {
		h := startSSH(t, c, args...)
		if hosts = append(hosts, h); h.key != key {
			t.Errorf("%q: the host key is %s, and was %s", args, h.key, key)
		}
	}
	checkTypingDuringOutage(t, c, hosts[0], hosts[1])
}

// checkTypingDuringOutage has a user type and disconnect while the only shard is stopped. Once the shard resumes, the other
// gateway must show the draft, and the message exactly once.
func checkTypingDuringOutage(t *testing.T, c *cluster, h, other *sshHost) {
	t.Helper()
	shard, key, term := c.nodes[0], h.newKey("kit", "ed25519"), newTerminal(t)
	first := term.open("first", 80, 24, "exec "+strings.Join(h.ssh("kit", key), " "))
	first.seeRegistered("kit")
	shard.signal(syscall.SIGSTOP)
	first.line("is anybody there?")
	first.seeText("1 waiting to be sent")
	first.typeText("half a thought")
	first.seeText("half a thought")
	first.end(syscall.SIGKILL)
	shard.signal(syscall.SIGCONT)
	// An earlier login would find no draft, and could save its own state last.
	awaitOutput(t, t.TempDir(), 0, "half a thought", "export", "--data", c.dir, "--files", "off", "-")
	second := term.open("second", 80, 24, "exec "+strings.Join(other.ssh("kit", key), " "))
	second.seeText("kit ▸ half a thought")
	second.see("the message, which is stored", func(screen string) bool {
		return strings.Count(screen, "is anybody there? ✓") == 1
	})
}
