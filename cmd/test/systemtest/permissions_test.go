package systemtest

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"golang.org/x/crypto/ssh"

	"positivity-exchange/client"
	"positivity-exchange/client/profile"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/rightstest"
)

// accessCluster is a cluster with every access method, and the credentials of rightstest.Users.
type accessCluster struct {
	t                        *testing.T
	dir, home                string
	router, relay, http, ssh string
	keys                     map[string]ed25519.PrivateKey
	signers                  map[string]ssh.Signer
	webhooks, readers        map[string]client.Hook
}

func TestLongPermissionsOverEveryAccessMethod(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c := startAccessCluster(t)
	for _, user := range rightstest.Users() {
		if user.Name != rightstest.Guest {
			c.register(user.Name)
		}
		for _, step := range user.Steps {
			c.apply(user.Name, step)
		}
	}
	ways := []rightstest.Way{
		c.clientWay("client", c.router), c.clientWay("relayed client", c.relay),
		{
			Name: "shell",
			Read: func(user string) error { return c.shell("tail", "--user", user, "--room", "general", "--no-follow") },
			Post: func(user string) error { return c.shell("send", "--user", user, "--room", "general", "hi") },
		},
		{
			Name: "SSH",
			Read: func(user string) error { return c.overSSH(user, "tail general --no-follow") },
			Post: func(user string) error { return c.overSSH(user, "send general hi") },
		},
		{Name: "webhook", AccountsOnly: true, Post: func(user string) error { return c.request(http.MethodPost, c.webhooks[user].Address, "") }},
		{Name: "HTTP reader", Read: func(user string) error {
			return c.request(http.MethodGet, c.http+"/rooms/general", c.readers[user].Secret)
		}},
	}
	c.tryToLiftOwnMute()
	rightstest.CheckWays(t, false, ways...)
	c.must(c.shell("registration", "--data", c.dir, "closed"))
	for _, way := range ways[:2] {
		await(t, "closed registration", func() bool { return way.Read(rightstest.Guest) != nil && way.Post("account") != nil })
	}
	c.tryToLiftOwnMute()
	rightstest.CheckWays(t, true, ways...)
}

func startAccessCluster(t *testing.T) *accessCluster {
	c := &accessCluster{
		t: t, dir: t.TempDir(), home: t.TempDir(), relay: freeAddr(t),
		keys: map[string]ed25519.PrivateKey{}, signers: map[string]ssh.Signer{}, webhooks: map[string]client.Hook{}, readers: map[string]client.Hook{},
	}
	startShard(t, c.dir, "s1")
	router := start(t, "router", "--data", c.dir, "--listen", "127.0.0.1:0", "--http=", "--gossip", "127.0.0.1:0", "--webhook-listen", "127.0.0.1:0",
		"--anonymous-read", "on")
	start(t, "router", "--data", c.dir, "--listen", c.relay, "--public", c.relay, "--http=", "--gossip", "127.0.0.1:0")
	c.router, c.http = router.addr("client"), router.addr("hooks")
	c.ssh = start(t, "ssh", "--router", c.router, "--data", c.dir, "--listen", "127.0.0.1:0").addr("ssh")
	return c
}

func (c *accessCluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// register creates an account with a key for clients, an SSH key, a webhook and a read token.
func (c *accessCluster) register(user string) {
	await(c.t, "the account "+user, func() bool { return c.shell("user", "register", user) == nil })
	var err error
	c.keys[user], err = profile.ReadKey(c.keyFile(user))
	c.must(err)
	s := connectWithKey(c.t, user, c.keys[user], c.router)
	defer s.Close()
	drainEvents(s)
	c.webhooks[user], err = s.NewHook(c.t.Context(), user, "general", false)
	c.must(err)
	c.readers[user], err = s.NewHook(c.t.Context(), user, "general", true)
	c.must(err)
	code, err := s.NewDeviceCode(c.t.Context())
	c.must(err)
	c.signers[user], err = ssh.NewSignerFromKey(newKey(c.t))
	c.must(err)
	conn, err := c.dialSSH(user, code)
	c.must(err)
	conn.Close()
}

// keyFile returns the file that px user register has made.
func (c *accessCluster) keyFile(user string) string {
	files, err := filepath.Glob(filepath.Join(c.home, "positivity-exchange", "keys", user+"_*"))
	if err != nil || len(files) != 1 {
		c.t.Fatalf("key of %s: %v, %v", user, files, err)
	}
	return files[0]
}

// apply performs a step of a rightstest.User.
func (c *accessCluster) apply(user, step string) {
	if step == rightstest.Drop {
		c.must(c.shell("room", "--user", user, "general", "reset", user))
		return
	}
	word := strings.NewReplacer(comms.RoleMuted, "mute", comms.RoleBanned, "ban").Replace(step)
	c.must(c.shell("room", "--data", c.dir, "general", word, user))
}

// tryToLiftOwnMute has muted users try every way that can change a role.
func (c *accessCluster) tryToLiftOwnMute() {
	const want = "cannot lift your own mute"
	check := func(way string, err error) {
		if err == nil || !strings.Contains(err.Error(), want) {
			c.t.Errorf("%s: got %v, want %q", way, err, want)
		}
	}
	for word, value := range map[string]string{"reset": "", "unmute": comms.LiftMute} {
		check("shell", c.shell("room", "--user", "muted-former", "general", word, "muted-former"))
		for _, router := range []string{c.router, c.relay} {
			check("client", c.withSession("muted", router, func(ctx context.Context, s *client.Session) error {
				return s.SetFact(ctx, "general", comms.Fact{Key: comms.FactRole + "muted", Value: value})
			}))
		}
	}
	c.typeOverSSH("muted-owner", "/unmute muted-owner", want)
}

func (c *accessCluster) shell(command string, args ...string) error {
	if out, code := pxInHome(c.home, append([]string{command, "--router", c.router}, args...)...); code != 0 {
		return fmt.Errorf("px %s exits with %d: %s", command, code, out)
	}
	return nil
}

func (c *accessCluster) withSession(user, router string, do func(context.Context, *client.Session) error) error {
	ctx := testContext(c.t)
	s, err := client.Connect(ctx, client.Options{Routers: []string{router}, User: user, Key: c.keys[user], EventBuffer: -1})
	if err != nil {
		return err
	}
	defer s.Close()
	return do(ctx, s)
}

func (c *accessCluster) clientWay(name, router string) rightstest.Way {
	return rightstest.Way{
		Name: name,
		Read: func(user string) error {
			return c.withSession(user, router, func(ctx context.Context, s *client.Session) error {
				_, err := s.History(ctx, comms.History{Room: "general", From: 1, Limit: 1})
				return err
			})
		},
		Post: func(user string) error {
			return c.withSession(user, router, func(ctx context.Context, s *client.Session) error {
				err := s.Join(ctx, "general", nil)
				if err == nil {
					_, err = s.Send(ctx, "general", "hi")
				}
				return err
			})
		},
	}
}

// dialSSH logs in at the gateway, and answers with code if the gateway asks for one.
func (c *accessCluster) dialSSH(user, code string) (*ssh.Client, error) {
	var auth []ssh.AuthMethod
	if signer := c.signers[user]; signer != nil {
		auth = append(auth, ssh.PublicKeys(signer))
	}
	auth = append(auth, ssh.KeyboardInteractive(func(_, _ string, questions []string, _ []bool) ([]string, error) {
		return []string{code}[:len(questions)], nil
	}))
	return ssh.Dial("tcp", c.ssh, &ssh.ClientConfig{User: user, Auth: auth, HostKeyCallback: ssh.InsecureIgnoreHostKey()})
}

func (c *accessCluster) overSSH(user, command string) error {
	conn, err := c.dialSSH(user, "")
	if err != nil {
		return err
	}
	defer conn.Close()
	session, err := conn.NewSession()
	if err != nil {
		return err
	}
	if out, err := session.CombinedOutput(command); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

// sshScreen collects what the gateway draws.
type sshScreen struct {
	mu    sync.Mutex
	drawn bytes.Buffer
}

func (s *sshScreen) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.drawn.Write(p)
}

func (s *sshScreen) has(text string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Contains(s.drawn.String(), text)
}

// typeOverSSH types a line into the terminal client once it shows #general, and waits for a text.
func (c *accessCluster) typeOverSSH(user, line, want string) {
	conn, err := c.dialSSH(user, "")
	c.must(err)
	defer conn.Close()
	session, err := conn.NewSession()
	c.must(err)
	screen := &sshScreen{}
	session.Stdout = screen
	keyboard, err := session.StdinPipe()
	c.must(errors.Join(err, session.RequestPty("xterm", 100, 120, nil), session.Shell()))
	width := 120
	typeAndAwait := func(keys, text string) {
		_, err := io.WriteString(keyboard, keys)
		c.must(err)
		await(c.t, text+" over SSH", func() bool {
			width ^= 1 // A resize redraws the whole screen, so that the text arrives in one piece.
			c.must(session.WindowChange(100, width))
			return screen.has(text)
		})
	}
	typeAndAwait("", "unbanned-muted")
	typeAndAwait(line, line)
	typeAndAwait("\r", want)
}

func (c *accessCluster) request(method, url, token string) error {
	request, err := http.NewRequestWithContext(testContext(c.t), method, url, strings.NewReader("hi"))
	c.must(err)
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := http.DefaultClient.Do(request)
	c.must(err)
	defer response.Body.Close()
	if body, err := io.ReadAll(response.Body); err != nil || response.StatusCode/100 != 2 {
		return fmt.Errorf("%s: %s", response.Status, body)
	}
	return nil
}
