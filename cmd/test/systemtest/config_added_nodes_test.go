package systemtest

import (
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/settings"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// settingsProbe observes the effects of cluster settings through one router.
type settingsProbe struct {
	*scripted
	bob, gil *client.Session // bob is in #general and in their conversation, and gil in no room
	topicURL string
	pushes   chan string // the link and the text of each notification
}

// startPushServer starts the test's own push server, and returns its host.
func (p *settingsProbe) startPushServer() string {
	p.pushes = make(chan string, 100)
	topic := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		p.pushes <- r.Header.Get("Click") + " " + string(body)
	}))
	p.t.Cleanup(topic.Close)
	p.topicURL = topic.URL
	return topic.Listener.Addr().String()
}

func (p *settingsProbe) addUsers() {
	users := registerUsers(p.t, p.router.addr("client"), "bob", "gil")
	p.bob, p.gil = users["bob"], users["gil"]
	drainEvents(p.bob)
	drainEvents(p.gil)
	for _, room := range []string{"general", "bob+gil"} {
		await(p.t, "bob in "+room, func() bool { return p.bob.Join(testContext(p.t), room, nil) == nil })
	}
}

// keeps returns the retention period that a room's shard applies.
func (p *settingsProbe) keeps(room string) time.Duration {
	facts, err := p.bob.Facts(testContext(p.t), room)
	if i := slices.IndexFunc(facts, func(f comms.Fact) bool { return f.Key == comms.FactKeeps }); err == nil && i >= 0 {
		return comms.Keeps(facts[i].Value)
	}
	return 0
}

// joinAsGuest returns a new guest in #general.
func (p *settingsProbe) joinAsGuest() (*client.Session, client.Joined) {
	s := connectTo(p.t, "guest"+strings.ToLower(rand.Text()[:8]), p.router.addr("client"))
	if err := s.Join(testContext(p.t), "general", nil); err != nil {
		p.t.Fatal(err)
	}
	return s, awaitEvent(p.t, s, func(client.Joined) bool { return true })
}

func (p *settingsProbe) isThrottledToOnePerSecond() bool {
	s, _ := p.joinAsGuest()
	defer s.Close()
	began := time.Now()
	for i := range 103 { // The burst is 100.
		if _, err := s.Post("general", fmt.Sprint(i)); err != nil {
			p.t.Fatal(err)
		}
	}
	awaitEvent(p.t, s, func(m client.Message) bool { return m.User == s.User() && m.Content == "102" })
	return time.Since(began) > 2*time.Second
}

func (p *settingsProbe) shortensUserList() bool {
	s, joined := p.joinAsGuest()
	defer s.Close()
	return len(joined.Users) < joined.Count
}

func (p *settingsProbe) limitsLocalhost() bool {
	s, _ := p.joinAsGuest()
	defer s.Close()
	for _, room := range roomsOfOnePartition(400) {
		if err := s.Create(testContext(p.t), room, ""); err != nil && strings.Contains(err.Error(), "limit of 100 new rooms") {
			return true
		}
	}
	return false
}

func (p *settingsProbe) status() comms.StatusReport {
	s := connectTo(p.t, "", p.router.addr("client"))
	defer s.Close()
	report, _ := s.Status(testContext(p.t)) // An empty report fails every probe.
	return report
}

func (p *settingsProbe) readsAnonymously() bool {
	status, _ := request(p.t, http.MethodGet, p.router.addr("hooks")+"/rooms/general", "", "")
	return status == http.StatusOK
}

// pushesEarly reports whether a direct message is pushed with a link, before the default delay has passed.
func (p *settingsProbe) pushesEarly() bool {
	if p.gil.SetPhone(testContext(p.t), comms.Phone{URL: p.topicURL + "/topic", Text: true}) != nil {
		return false
	}
	text := rand.Text()
	if _, err := p.bob.Send(testContext(p.t), "bob+gil", text); err != nil {
		return false
	}
	for deadline := time.After(settings.DefaultPushDelay / 2); ; {
		select {
		case push := <-p.pushes:
			if strings.Contains(push, text) {
				return strings.HasPrefix(push, "https://chat.example.org/#")
			}
		case <-deadline:
			return false
		}
	}
}

// rejectsSubscription returns why a subscription at a host is rejected. Its key is wrong, so nothing is ever posted.
func (p *settingsProbe) rejectsSubscription(host string) string {
	key, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		p.t.Fatal(err)
	}
	encode := base64.RawURLEncoding.EncodeToString
	value := fmt.Sprintf("https://%s/x %s %s wrong", host, encode(key.PublicKey().Bytes()), encode(make([]byte, 16)))
	return fmt.Sprint(p.gil.ChangeName(testContext(p.t), comms.ChangeName{User: "gil", Do: comms.SetSubscription, Value: value}))
}

// settingCase is a setting with a value other than its default.
type settingCase struct {
	name, value string
	applies     func(*settingsProbe) bool // nil if only the fault can be observed
}

// settingCases covers all settings except tls-cert, because nodes that differ in that cannot connect to each other, and
// those of email, which have no flags.
func settingCases(t *testing.T, pushHost string) []settingCase {
	const day = 24 * time.Hour
	file := func(content string) string {
		path := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	cases := []settingCase{
		{"retention", "90d", func(p *settingsProbe) bool { return p.keeps("general") == 90*day }},
		{"private-retention", "30d", func(p *settingsProbe) bool { return p.keeps("bob+gil") == 30*day }},
		{"rate-limit", "1", (*settingsProbe).isThrottledToOnePerSecond},
		{"presence-limit", "1", (*settingsProbe).shortensUserList},
		{"file-space", "5KB", func(p *settingsProbe) bool { return p.status().FileSpace == 5<<10 }},
		{"anonymous-read", "on", (*settingsProbe).readsAnonymously},
		{"push-host", pushHost, (*settingsProbe).pushesEarly},
		{"push-delay", "100ms", (*settingsProbe).pushesEarly},
		{"web-push", "true", func(p *settingsProbe) bool {
			return strings.Contains(p.rejectsSubscription("127.0.0.1:1"), "does not send notifications to 127.0.0.1:1;")
		}},
		{"web-push-host", pushHost, func(p *settingsProbe) bool { return strings.Contains(p.rejectsSubscription(pushHost), "key") }},
		{"web-url", "https://chat.example.org", func(p *settingsProbe) bool { return p.status().Web == "https://chat.example.org" }},
		{"rooms", file(`[{"name": "general", "description": "Chat"}, {"name": "unused", "description": "Empty"}]`), nil},
		{"push-token-file", file("http://" + pushHost + " tk_a"), nil},
		{"limit-exempt", "off", (*settingsProbe).limitsLocalhost},
	}
	omitted := []string{settings.TLSCert, settings.SMTPURL, settings.SMTPPassword, settings.EmailFrom, settings.EmailDelay}
	for _, s := range settings.All() {
		if !slices.Contains(omitted, s.Name) && !slices.ContainsFunc(cases, func(c settingCase) bool { return c.name == s.Name }) {
			t.Errorf("the setting %s has no case", s.Name)
		}
	}
	return cases
}

// TestLongAddedNodesFollowTheCluster gives every setting by flag or by px config, adds a shard and a router without
// flags, and then removes the first nodes.
func TestLongAddedNodesFollowTheCluster(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	t.Run("flags", func(t *testing.T) { testAddedNodes(t, false) })
	t.Run("px config", func(t *testing.T) { testAddedNodes(t, true) })
}

func testAddedNodes(t *testing.T, stores bool) {
	t.Parallel()
	p := &settingsProbe{scripted: &scripted{t: t, dir: t.TempDir(), home: t.TempDir()}}
	cases := settingCases(t, p.startPushServer())
	settingOf := func(c settingCase) (s settings.Setting, isStored bool) {
		s, _ = settings.Find(c.name)
		return s, stores && s.Parse != nil
	}
	var shardFlags []string
	routerFlags := []string{"router", "--data", p.dir, "--listen", "127.0.0.1:0", "--http=", "--gossip", "127.0.0.1:0", "--webhook-listen", "127.0.0.1:0"}
	for _, c := range cases {
		switch s, isStored := settingOf(c); {
		case isStored, stores && s.Kind == settings.File:
		case s.Role&settings.Shard != 0:
			shardFlags = append(shardFlags, "--"+c.name+"="+c.value)
		default:
			routerFlags = append(routerFlags, "--"+c.name+"="+c.value)
		}
	}
	firstShard, firstRouter := startShard(t, p.dir, "s1", shardFlags...), start(t, routerFlags...)
	p.router = firstRouter
	for _, c := range cases {
		if _, isStored := settingOf(c); isStored {
			p.eventually("config set "+c.name+" "+c.value, "on all nodes")
		}
	}

	added := startShard(t, p.dir, "s2")
	p.startRouter()
	p.addUsers()
	await(t, "the move of #general", func() bool { return ownerOf(t, p.router, "general") == "s2" })
	check := func(fault string) {
		for _, c := range cases {
			s, isStored := settingOf(c)
			switch {
			case isStored, s.IsFollowed():
				await(t, "the effect of "+c.name, func() bool { return c.applies(p) })
			case !stores:
				p.eventually("status", fault+" --"+c.name)
			}
		}
		if !stores && (p.keeps("general") != 0 || p.readsAnonymously()) {
			t.Error("a risky flag has spread to an added node")
		}
		if rooms := p.expect("rooms", 0, "general"); !stores && (strings.Contains(rooms, "rust") || !strings.Contains(rooms, "unused")) {
			t.Errorf("the added nodes have changed the list of rooms: %s", rooms)
		}
		if faults := fmt.Sprint(p.status().Faults); stores && strings.Contains(faults, " --retention") {
			t.Errorf("got the faults %s", faults)
		}
	}
	check("the nodes disagree on")
	if !stores {
		awaitLog(t, added, "px config set retention")
	}

	p.eventually("drain s1", "")
	firstRouter.signal(syscall.SIGTERM)
	<-firstShard.exited
	<-firstRouter.exited
	await(t, "only the added nodes", func() bool { return len(p.status().Members) == 2 })
	check("no running node has the")

	// These nodes have never seen the flags.
	startShard(t, p.dir, "s3")
	secondRouter := p.router
	p.startRouter()
	p.eventually("drain s2", "")
	secondRouter.signal(syscall.SIGTERM)
	<-added.exited
	<-secondRouter.exited
	await(t, "only the newest nodes", func() bool { return len(p.status().Members) == 2 })
	check("no running node has the")
}
