package systemtest

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn"
	"positivity-exchange/comms/tlsconn/testcert"
)

// tlsCluster is a cluster that uses TLS.
type tlsCluster struct {
	t         testing.TB
	dir       string
	authority *testcert.Authority
	files     testcert.Files
	roots     *tls.Config
	router    string
	web       string
}

func newTLSCluster(t testing.TB) *tlsCluster {
	t.Helper()
	c := &tlsCluster{t: t, dir: t.TempDir()}
	var err error
	if c.authority, err = testcert.NewAuthority(t.TempDir()); err != nil {
		t.Fatal(err)
	}
	c.sign()
	if c.roots, err = tlsconn.Roots(c.files.CA); err != nil {
		t.Fatal(err)
	}
	return c
}

func (c *tlsCluster) sign() {
	c.t.Helper()
	var err error
	if c.files, err = c.authority.Sign(time.Now().Add(time.Hour), "localhost", "127.0.0.1"); err != nil {
		c.t.Fatal(err)
	}
}

func (c *tlsCluster) flags() []string {
	return []string{"--tls-cert", c.files.Cert, "--tls-key", c.files.Key, "--tls-ca", c.files.CA}
}

func (c *tlsCluster) shard(name string) *process {
	c.t.Helper()
	return startShard(c.t, c.dir, name, c.flags()...)
}

func (c *tlsCluster) startRouter() *process {
	c.t.Helper()
	p := start(c.t, append([]string{"router", "--data", c.dir, "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--webhook-listen", "127.0.0.1:0", "--gossip", "127.0.0.1:0"}, c.flags()...)...)
	c.router, c.web = p.addr("client"), p.addr("http")
	return p
}

// px runs a client command over TLS, and fails the test unless it succeeds.
func (c *tlsCluster) px(args ...string) string {
	c.t.Helper()
	out, errs, code := px(slices.Concat(args[:1], []string{"--router", c.router, "--tls-ca", c.files.CA}, args[1:])...)
	if code != 0 {
		c.t.Fatalf("px %s exited with %d: %s%s", strings.Join(args, " "), code, out, errs)
	}
	return out
}

func (c *tlsCluster) connect(user string) *client.Session {
	c.t.Helper()
	s, err := client.Connect(testContext(c.t), client.Options{Routers: []string{c.router}, User: user, TLS: c.roots})
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { s.Close() })
	return s
}

// TestClusterUnderTLS exercises every kind of connection, including queries between nodes and rooms that move.
func TestClusterUnderTLS(t *testing.T) {
	t.Parallel()
	c := newTLSCluster(t)
	c.shard("s1")
	c.shard("s2")
	c.startRouter()
	ada, bob := c.connect("ada"), c.connect("bob")
	for _, s := range []*client.Session{ada, bob} {
		if err := s.Join(t.Context(), "go", nil); err != nil {
			t.Fatal(err)
		}
	}
	sent := 0
	send := func() {
		t.Helper()
		sent++
		if _, err := ada.Send(testContext(t), "go", fmt.Sprint("message ", sent)); err != nil {
			t.Fatal(err)
		}
	}
	send()
	owner := func() string {
		_, name, _ := strings.Cut(c.px("where", "go", "--json"), `"shard":"`)
		name, _, _ = strings.Cut(name, `"`)
		return name
	}
	was := owner()
	c.shard("s3")
	await(t, "drained shard", func() bool { // A busy router may briefly not know the shard.
		_, _, code := px("drain", was, "--data", c.dir, "--router", c.router, "--tls-ca", c.files.CA)
		return code == 0
	})
	send()
	if now := owner(); now == was {
		t.Errorf("the room is still at %s", now)
	}
	c.px("send", "--room", "go", "from", "a", "command")
	sent++
	c.px("create", "baking", "--topic", "Bread and butter")
	await(t, "list with the new room", func() bool { // The shard first reports all rooms that it has taken over.
		return strings.Contains(c.px("rooms", "--prefix", "baking"), "Bread")
	})
	if out := c.px("tail", "--room", "go", "--since", "0", "--count", "3"); strings.Count(out, "\n") != 3 {
		t.Errorf("tail: %s", out)
	}
	if out := c.px("stress", "small", "--room-count", "3", "--sessions", "9", "--warmup", "0s", "--duration", "200ms"); !strings.Contains(out, "lost, doubled, out of order, altered  0, 0, 0, 0") {
		t.Errorf("stress: %s", out)
	}
	for seq := uint64(1); seq <= uint64(sent); seq++ {
		if m := awaitEvent(t, bob, func(client.Message) bool { return true }); m.Seq != seq {
			t.Fatalf("bob got #%d, want #%d", m.Seq, seq)
		}
	}
	// Readiness shows that the router can watch the shards' rooms and query their health.
	await(t, "ready router", func() bool {
		r, err := http.Get("http://" + c.web + "/readyz")
		if err != nil {
			t.Fatal(err)
		}
		r.Body.Close()
		return r.StatusCode == http.StatusOK
	})
	if out := c.px("status", "--json"); !strings.Contains(out, `"owned":`) || !strings.Contains(out, `"sessions":`) {
		t.Errorf("status: %s", out)
	}
	c.checkLegacyClient()
}

// checkLegacyClient checks that a legacy client is greeted immediately over TLS, and relayed to a shard.
func (c *tlsCluster) checkLegacyClient() {
	t := c.t
	t.Helper()
	nc, err := tlsconn.Dial(t.Context(), c.router, c.roots)
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	if err := nc.SetDeadline(time.Now().Add(commandTimeout)); err != nil {
		t.Fatal(err)
	}
	in := bufio.NewReader(nc)
	expect := func(want string) {
		t.Helper()
		line, err := in.ReadString('\n')
		if err != nil || !strings.Contains(line, want) {
			t.Fatalf("got %q, %v; want %s", line, err, want)
		}
	}
	expect(`"login_successful"`)
	if _, err := io.WriteString(nc, `{"_ct":"join_room","r":"tea"}`+"\n"+`{"_ct":"send_message","r":"tea","c":"hello"}`+"\n"); err != nil {
		t.Fatal(err)
	}
	expect(`"user_joined_room"`)
	expect(`"room_participation"`)
	expect(`"c":"hello"`)
	if _, err := io.WriteString(nc, `{"_ct":"quit"}`+"\n"); err != nil {
		t.Fatal(err)
	}
	if _, err := in.ReadByte(); err != io.EOF {
		t.Errorf("got no clean end of the stream: %v", err)
	}
}

// TestTLSMismatchesAreExplained checks that each command fails promptly with one line.
func TestTLSMismatchesAreExplained(t *testing.T) {
	plain := useSharedCluster(t).router
	t.Parallel()
	c := newTLSCluster(t)
	shard := c.shard("s1")
	c.startRouter()
	stranger := newTLSCluster(t)
	for name, tc := range map[string]struct {
		args []string
		code int
		want string
	}{
		"plain send":          {[]string{"send", "--room", "go", "--router", c.router, "x"}, exitFailed, "the router requires TLS: use --tls or --tls-ca"},
		"plain stress":        {[]string{"stress", "small", "--router", c.router}, exitFailed, "the router requires TLS: use --tls or --tls-ca"},
		"plain, and a shard":  {[]string{"status", "--router", shard.addr("client")}, exitFailed, "the shard requires TLS"},
		"system's roots":      {[]string{"status", "--tls", "--router", c.router}, exitFailed, "signed by nobody trusted here"},
		"wrong authority":     {[]string{"tail", "--room", "go", "--tls-ca", stranger.files.CA, "--router", c.router}, exitFailed, "signed by nobody trusted here"},
		"stress, wrong":       {[]string{"stress", "small", "--tls-ca", stranger.files.CA, "--router", c.router}, exitFailed, "signed by nobody trusted here"},
		"plain router":        {[]string{"where", "go", "--tls-ca", c.files.CA, "--router", plain}, exitFailed, "does not speak TLS: leave out --tls"},
		"no file":             {[]string{"rooms", "--tls-ca", c.files.CA + "x", "--router", c.router}, exitFailed, "ca.pemx"},
		"one of two is wrong": {[]string{"send", "--room", "go", "--tls-ca", c.files.CA, "--router", plain + "," + c.router, "x"}, 0, ""},
		"no key":              {[]string{"shard", "--name", "s9", "--data", c.dir, "--tls-cert", c.files.Cert}, exitUsage, "--tls-key"},
		"authority alone":     {[]string{"shard", "--name", "s9", "--data", c.dir, "--tls-ca", c.files.CA}, exitFailed, "--tls-cert"},
		"nobody trusts it":    {[]string{"shard", "--name", "s9", "--data", c.dir, "--tls-cert", c.files.Cert, "--tls-key", c.files.Key}, exitFailed, "signed by nobody trusted here"},
		"another host's":      {append([]string{"shard", "--name", "s9", "--data", c.dir, "--advertise", "10.0.0.7"}, c.flags()...), exitFailed, "is not for 10.0.0.7 but for localhost, 127.0.0.1"},
	} {
		t.Run(name, func(t *testing.T) {
			start := time.Now()
			_, errs, code := px(tc.args...)
			if code != tc.code || !strings.Contains(errs, tc.want) || strings.Count(errs, "px: ") > 1 || strings.Count(errs, "\n") > 1 && tc.args[0] != "stress" {
				t.Errorf("exited with %d, %q; want %d and %q", code, errs, tc.code, tc.want)
			}
			if took := time.Since(start); took > commandTimeout {
				t.Errorf("that took %s", took)
			}
		})
	}
}

// TestPlaintextShardInTLSCluster checks that both sides log the mismatch, and that no client is directed to that shard.
func TestPlaintextShardInTLSCluster(t *testing.T) {
	t.Parallel()
	c := newTLSCluster(t)
	plain := startShard(t, c.dir, "s1")
	router := c.startRouter()
	secure := c.shard("s2")
	awaitLog(t, secure, "does not speak TLS")
	awaitLog(t, plain, "the shard requires TLS")
	awaitLog(t, secure, "other shards serve its partitions")
	awaitLog(t, router, "other shards serve its partitions")
	ada := c.connect("ada")
	for _, room := range []string{"general", "go", "web", "rust", "music", "tea", "books", "games"} { // That shard would own half of these.
		if err := ada.Join(testContext(t), room, nil); err != nil {
			t.Fatal(err)
		}
		if _, err := ada.Send(testContext(t), room, "x"); err != nil {
			t.Fatal(err)
		}
	}
}

// TestStalledTLSHandshakesDoNotDelayUsers opens hundreds of them at both the router and the shard.
func TestStalledTLSHandshakesDoNotDelayUsers(t *testing.T) {
	c := newTLSCluster(t)
	shard := c.shard("s1")
	c.startRouter()
	for _, addr := range []string{c.router, shard.addr("client")} {
		for i := range 300 {
			nc, err := net.Dial("tcp", addr)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { nc.Close() })
			if _, err := io.WriteString(nc, "\x16\x03\x01\x02\x00\x01\x00"[:i%7]); err != nil {
				t.Fatal(err)
			}
		}
	}
	ada := c.connect("ada")
	if err := ada.Join(t.Context(), "go", nil); err != nil {
		t.Fatal(err)
	}
	var took []time.Duration
	lateness := measureLateness(t)
	for range 50 {
		start := time.Now()
		if _, err := ada.Send(t.Context(), "go", "x"); err != nil {
			t.Fatal(err)
		}
		took = append(took, time.Since(start))
	}
	slices.Sort(took)
	start := time.Now()
	c.px("send", "--room", "go", "hello")
	t.Logf("slowest of 50 messages %s; a new client's message %s", took[49], time.Since(start))
	if late := 10 * lateness(); took[48] > time.Second+late || time.Since(start) > comms.FrameTimeout/2+late {
		t.Error("they were waited for")
	}
}

func TestUpUnderTLS(t *testing.T) {
	t.Parallel()
	c := newTLSCluster(t)
	c.router = freeAddr(t) // The first ready line is a shard's.
	start(t, append([]string{"up", "--no-client", "--shards", "1", "--data", c.dir, "--listen", c.router, "--http", "127.0.0.1:0", "--gossip", "127.0.0.1:0"}, c.flags()...)...)
	c.px("send", "--room", "go", "hello")
	for _, with := range []struct {
		variable string
		code     int
		want     string
	}{{"PX_TLS_CA=" + c.files.CA, 0, "hello"}, {"PX_TLS=true", exitFailed, "nobody trusted here"}} {
		tail := exec.Command(pxBinary(), "tail", "--room", "go", "--since", "0", "--count", "1")
		tail.Env = append(os.Environ(), "PX_ROUTER="+c.router, with.variable)
		out, _ := tail.CombinedOutput()
		if code := tail.ProcessState.ExitCode(); code != with.code || !strings.Contains(string(out), with.want) {
			t.Errorf("with %s: exited with %d, %s", with.variable, code, out)
		}
	}
}
