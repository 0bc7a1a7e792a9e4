package systemtest

import (
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"positivity-exchange/client/tui/termtest"
	"positivity-exchange/comms"
)

// sshUser is a user of the SSH library, whose connection can stop responding.
type sshUser struct {
	net.Conn
	t      *testing.T
	client *ssh.Client
	frozen sync.RWMutex // held while nothing is delivered to the client
	keys   io.Writer

	output       syncBuffer
	isFullScreen bool
}

// The size of an sshUser's terminal.
const sshColumns, sshRows = 200, 24

// dialSSH logs in. Like OpenSSH without a terminal, it answers questions with empty lines.
func dialSSH(t *testing.T, addr, user string, keys ...ssh.Signer) *sshUser {
	t.Helper()
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	u := &sshUser{Conn: nc, t: t}
	conn, channels, requests, err := ssh.NewClientConn(u, addr, &ssh.ClientConfig{
		User: user, HostKeyCallback: func(string, net.Addr, ssh.PublicKey) error { return nil },
		Auth: []ssh.AuthMethod{ssh.PublicKeys(keys...), ssh.KeyboardInteractive(func(_, _ string, questions []string, _ []bool) ([]string, error) {
			return make([]string, len(questions)), nil
		})},
	})
	if err != nil {
		t.Fatal(err)
	}
	u.client = ssh.NewClient(conn, channels, requests)
	return u
}

func (u *sshUser) Read(b []byte) (int, error) {
	n, err := u.Conn.Read(b)
	u.frozen.RLock()
	defer u.frozen.RUnlock()
	return n, err
}

// freeze makes the connection dead until the test ends.
func (u *sshUser) freeze() {
	u.frozen.Lock()
	u.t.Cleanup(u.frozen.Unlock)
}

func (u *sshUser) session() *ssh.Session {
	u.t.Helper()
	s, err := u.client.NewSession()
	if err != nil {
		u.t.Fatal(err)
	}
	return s
}

func (u *sshUser) run(command string) (string, error) {
	out, err := u.session().CombinedOutput(command)
	return string(out), err
}

// chat opens the client in a terminal of some type.
func (u *sshUser) chat(term string) *sshUser {
	u.t.Helper()
	s := u.session()
	s.Stdout, u.isFullScreen = &u.output, term == "xterm"
	var err error
	if u.keys, err = s.StdinPipe(); err == nil {
		err = s.RequestPty(term, sshRows, sshColumns, nil)
	}
	if err == nil {
		err = s.Shell()
	}
	if err != nil {
		u.t.Fatal(err)
	}
	return u
}

func (u *sshUser) line(text string) {
	u.t.Helper()
	if _, err := io.WriteString(u.keys, text+"\r"); err != nil {
		u.t.Fatal(err)
	}
}

// see waits until the terminal's text matches a pattern, and returns that text. In line mode, that is all output.
func (u *sshUser) see(pattern string) (output string) {
	u.t.Helper()
	defer func() {
		if u.t.Failed() {
			u.t.Logf("output: %q", output)
		}
	}()
	await(u.t, pattern, func() bool {
		output = u.output.String()
		if u.isFullScreen {
			output = termtest.Screen(output, sshColumns, sshRows)
		}
		return regexp.MustCompile(pattern).MatchString(output)
	})
	return output
}

func newSSHSigner(t *testing.T) ssh.Signer {
	t.Helper()
	signer, err := ssh.NewSignerFromKey(newKey(t))
	if err != nil {
		t.Fatal(err)
	}
	return signer
}

// softFIDO signs like an ed25519-sk authenticator (OpenSSH's PROTOCOL.u2f).
type softFIDO struct {
	public  ssh.PublicKey
	private ed25519.PrivateKey
	flags   byte // 1: the user has touched the authenticator
}

func newSoftFIDO(t *testing.T, flags byte) softFIDO {
	t.Helper()
	private := newKey(t)
	public, err := ssh.ParsePublicKey(ssh.Marshal(struct{ Type, Key, Application string }{ssh.KeyAlgoSKED25519, string(private[ed25519.SeedSize:]), "ssh:"}))
	if err != nil {
		t.Fatal(err)
	}
	return softFIDO{public, private, flags}
}

func (k softFIDO) PublicKey() ssh.PublicKey { return k.public }

func (k softFIDO) Sign(_ io.Reader, data []byte) (*ssh.Signature, error) {
	application, message := sha256.Sum256([]byte("ssh:")), sha256.Sum256(data)
	flagsAndCounter := []byte{k.flags, 0, 0, 0, 1}
	signature := ed25519.Sign(k.private, slices.Concat(application[:], flagsAndCounter, message[:]))
	return &ssh.Signature{Format: ssh.KeyAlgoSKED25519, Blob: signature, Rest: flagsAndCounter}, nil
}

func startGateway(t *testing.T, c *cluster) (addr string) {
	return start(t, "ssh", "--router", c.router, "--data", c.dir, "--listen", "127.0.0.1:0").addr("ssh")
}

func TestSSHScriptsSendExactlyOrFail(t *testing.T) {
	t.Parallel()
	c := useSharedCluster(t, "sshexact")
	addr := startGateway(t, c)
	texts := []string{"one\ntwo\n\n  three", "  a  b\t'c' \"d\" \\e $f ", "-5 degrees, use --json or --id", "--- a\n+++ b\n", "# a comment"}
	owner := dialSSH(t, addr, "exa", newSoftFIDO(t, 0))
	for _, text := range texts {
		if out, err := owner.run("send sshexact " + text); err != nil || out != "" {
			t.Errorf("%q: %v: %s", text, err, out)
		}
	}
	certificate := &ssh.Certificate{Key: newSSHSigner(t).PublicKey(), CertType: ssh.UserCert, ValidPrincipals: []string{"exb"}}
	if err := certificate.SignCert(strings.NewReader(strings.Repeat("x", 64)), newSSHSigner(t)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, user, command string
		keys                []ssh.Signer
		fails               bool
	}{
		{"a wrong key", "exa", "send sshexact no", []ssh.Signer{newSSHSigner(t)}, true},
		{"a wrong key, reading", "exa", "tail sshexact --no-follow", []ssh.Signer{newSSHSigner(t)}, true},
		{"no key", "exa", "send sshexact no", nil, true},
		{"an unsupported key", "exb", "send sshexact no", []ssh.Signer{softFIDO{public: certificate}}, true},
		{"a guest who reads", "exa", "rooms", nil, false},
		{"a touched FIDO key", "exc", "send sshexact touched", []ssh.Signer{newSoftFIDO(t, 1)}, false},
	} {
		out, err := dialSSH(t, addr, c.user, c.keys...).run(c.command)
		if (err != nil) != c.fails || c.fails && !strings.Contains(out, "px: authentication") {
			t.Errorf("%s: %v: %s", c.name, err, out)
		}
	}
	want := append(texts, "touched")
	page, err := connectTo(t, "exr", c.router).History(testContext(t), comms.History{Room: "sshexact", From: 1, Limit: 20})
	var got []string
	for _, record := range page.Records {
		got = append(got, record.Content)
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("stored %q, %v; want %q", got, err, want)
	}
}

func TestSSHLineModeAndTimeZones(t *testing.T) {
	t.Parallel()
	c := useSharedCluster(t, "sshlines")
	addr, key := startGateway(t, c), newSSHSigner(t)
	if out, err := dialSSH(t, addr, "lio", key).run("send sshlines good morning"); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	lio, other := dialSSH(t, addr, "lio", key).chat("dumb"), dialSSH(t, addr, "liv", newSSHSigner(t)).chat("")
	for u, zone := range map[*sshUser]string{lio: "Asia/Kathmandu", other: "Pacific/Marquesas"} {
		u.line("/join sshlines")
		u.see("#sshlines lio: good morning\r\n")
		u.line("/set timezone " + zone)
		u.see("on all your devices")
	}
	lio.line("a typi\x7fo")
	other.see("lio: a typo\r\n")
	lio.line("/invite")
	lio.see(`ssh -p \d+ NAME@127.0.0.1\r\n`)

	page, err := connectTo(t, "lir", c.router).Search(testContext(t), comms.SearchRoom{Room: "sshlines", Text: "good morning", Limit: 10})
	if err != nil || len(page.Records) != 1 {
		t.Fatalf("%v, %+v", err, page)
	}
	sentIn := func(name string) string {
		zone, err := time.LoadLocation(name)
		if err != nil {
			t.Fatal(err)
		}
		return time.UnixMilli(page.Records[0].Time).In(zone).Format("15:04")
	}
	for u, zone := range map[*sshUser]string{lio: "Asia/Kathmandu", other: "Pacific/Marquesas"} {
		u.line("/find good morning")
		if output := u.see(sentIn(zone) + " #sshlines"); strings.Contains(output, "\x1b") {
			t.Errorf("escape sequences in line mode: %q", output)
		}
	}
	if out, err := lio.run("tail sshlines --no-follow"); err != nil || !strings.Contains(out, sentIn("Asia/Kathmandu")+" lio: good morning") {
		t.Errorf("tail: %v: %s", err, out)
	}
	screen := dialSSH(t, addr, "lio", key).chat("xterm")
	screen.see("▸")
	screen.line("/join sshlines")
	screen.see("morning")
	screen.line("/set timezone")
	screen.see("Asia/Kathmandu")
}

func TestDeadSSHConnectionReadsNothing(t *testing.T) {
	t.Parallel()
	pushes := make(chan string, 10)
	topic := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, err := io.ReadAll(r.Body); err == nil {
			pushes <- string(body)
		}
	}))
	defer topic.Close()
	awaitPush := func(want string) {
		t.Helper()
		for ctx := testContext(t); ; {
			select {
			case got := <-pushes:
				if strings.Contains(got, want) {
					return
				}
			case <-ctx.Done():
				t.Fatalf("no push notification with %q", want)
			}
		}
	}
	dir := t.TempDir()
	startShard(t, dir, "s1", "--push-host", strings.TrimPrefix(topic.URL, "http://"), "--push-delay", "2s")
	c := &cluster{dir: dir, router: startRouter(t, dir).addr("client")}
	addr, key := startGateway(t, c), newSSHSigner(t)
	screen := dialSSH(t, addr, "pia", key).chat("xterm")
	screen.see("Type")
	screen.line("/phone " + topic.URL + "/pia text")
	awaitPush("pia")
	screen.line("on the train")
	screen.see("✓")
	lines := dialSSH(t, addr, "pia", key).chat("dumb")
	lines.see("on the train")
	await(t, "the visit is stored", func() bool {
		out, err := lines.run("tail @pia --no-follow --json")
		return err == nil && strings.Contains(out, `visit`)
	})
	screen.freeze()
	lines.freeze()

	bob := connectTo(t, "bob", c.router)
	drainEvents(bob)
	err := bob.Join(testContext(t), "general", nil)
	for i := 0; i < 31 && err == nil; i++ {
		text := fmt.Sprint("line ", i)
		if i == 0 {
			text = "@pia please call back"
		}
		_, err = bob.Send(testContext(t), "general", text)
	}
	if err != nil {
		t.Fatal(err)
	}
	awaitPush("please call back")
	dialSSH(t, addr, "pia", key).chat("xterm").see("31 new")
}

// TestPrintedSSHCommandsWork enters the codes of /newcomer and /device as their instructions say.
func TestPrintedSSHCommandsWork(t *testing.T) {
	t.Parallel()
	dir, addr := t.TempDir(), freeAddr(t)
	_, port, _ := strings.Cut(addr, ":")
	ada := newTerminal(t).open("ada", 500, 30, "exec env HOME="+t.TempDir()+" "+pxBinary()+" up --shards 1 --user ada --listen 127.0.0.1:0 --gossip 127.0.0.1:0 --http '' --data "+dir+" --ssh "+addr)
	ada.seeText("ssh -p " + port + " NAME@127.0.0.1")
	ada.line("/newcomer 50")
	text := words(ada.seeText("expires in a week"))
	code := regexp.MustCompile(`this code: ([-\w]+)`).FindStringSubmatch(text)
	router := regexp.MustCompile(`--router (\S+)`).FindStringSubmatch(text)
	if code == nil || router == nil {
		t.Fatalf("no code or router in %s", text)
	}
	if out, exit := pxInHome(t.TempDir(), "registration", "--router", router[1], "--data", dir, "invited"); exit != 0 {
		t.Fatalf("%d: %s", exit, out)
	}
	bob := dialSSH(t, addr, "bob", newSSHSigner(t)).chat("dumb")
	bob.see("type a username")
	bob.line("bob " + code[1])
	bob.see("you are bob")

	ada.line("/device")
	ada.seeText("ssh -p " + port + " ada@127.0.0.1")
	answer := regexp.MustCompile(`username: (ada [-\w]+)`).FindStringSubmatch(words(ada.seeText("10 minutes")))
	conn, err := ssh.Dial("tcp", addr, &ssh.ClientConfig{
		User: "ada", HostKeyCallback: func(string, net.Addr, ssh.PublicKey) error { return nil },
		Auth: []ssh.AuthMethod{ssh.PublicKeys(newSSHSigner(t)), ssh.KeyboardInteractive(func(string, string, []string, []bool) ([]string, error) { return answer[1:], nil })},
	})
	if err != nil {
		t.Fatalf("with the code of /device: %v", err)
	}
	if err := conn.Close(); err != nil {
		t.Error(err)
	}
}
