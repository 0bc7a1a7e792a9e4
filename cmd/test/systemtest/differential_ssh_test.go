package systemtest

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongKeysInAStallOverSSH checks that a real gateway gets a stall's keys as the simulated one in
// differential_terminal_test.go does.
func TestLongKeysInAStallOverSSH(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := newSSHDesk(t)
	d.link.hold()
	const keys = "at 5|<Backspace>|6|<Enter>|<Shift-Up>|<Enter>| pm|<Enter>|<Ctrl-O>|k|ps42|<Enter>|private|<Enter>"
	var typed string
	for _, k := range keystrokes(plainTerminal, keys) {
		typed += k.encode()
	}
	d.send(typed)
	d.link.repair()
	const want = "#general: at 6 pm; @ps42: private"
	d.await(want, func() bool { return runResult{stored: d.storedItems()}.outcome() == want })
}

func newSSHDesk(t *testing.T) *terminalDesk {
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
	d := &terminalDesk{office: newOffice(t, router, secret, dialTCP), link: &slowLink{dial: dialTCP}}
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
func (d *terminalDesk) logIn(gateway string) bool {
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
