package systemtest

import (
	"fmt"
	"io"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// webhookCluster is a private cluster with a webhook for one room.
type webhookCluster struct {
	t       testing.TB
	dir     string
	room    string
	shards  []*process
	routers []*process
	token   string // token of the webhook "alerts"
}

// startWebhookCluster starts shards, and routers that accept webhooks.
func startWebhookCluster(t testing.TB, shards, routers int) *webhookCluster {
	c := &webhookCluster{t: t, dir: t.TempDir(), room: "go"}
	for i := range shards {
		c.shards = append(c.shards, startShard(t, c.dir, fmt.Sprint("s", i+1)))
	}
	for range routers {
		c.routers = append(c.routers, startWebhookRouter(t, c.dir, "127.0.0.1:0"))
	}
	c.token = path.Base(createWebhook(t, c.routers[0], c.dir, "alerts", c.room))
	return c
}

func startWebhookRouter(t testing.TB, dir, hooks string, flags ...string) *process {
	t.Helper()
	args := []string{"router", "--data", dir, "--listen", "127.0.0.1:0", "--http=", "--gossip", "127.0.0.1:0", "--webhook-listen", hooks}
	return start(t, append(args, flags...)...)
}

// url returns the webhook URL at a router.
func (c *webhookCluster) url(router int) string {
	return c.routers[router].addr("hooks") + "/hook/" + c.token
}

// messages returns the current texts of the webhook's messages.
func (c *webhookCluster) messages() (texts []string) {
	c.t.Helper()
	s := connectTo(c.t, "", c.routers[len(c.routers)-1].addr("client"))
	defer s.Close()
	for from := uint64(1); ; {
		page, err := s.History(testContext(c.t), comms.History{Room: c.room, From: from, Limit: comms.MaxPage})
		if err != nil {
			c.t.Fatal(err)
		}
		if len(page.Records) == 0 {
			return texts
		}
		for _, r := range page.Records {
			if r.User == "alerts" && !r.Fields.ChangesMessages() {
				texts = append(texts, r.Content)
			}
			from = r.Seq + 1
		}
	}
}

// createWebhook creates a webhook for a name and room, and returns its URL.
func createWebhook(t testing.TB, router *process, dir, name, room string) string {
	t.Helper()
	out, errs, code := px("webhook", "create", "--router", router.addr("client"), "--data", dir, name, room)
	if code != 0 {
		t.Fatal(errs)
	}
	return strings.TrimSpace(out)
}

// post posts to a webhook, and retries on status 503, which a busy machine can cause. headers are name-value pairs.
func post(t testing.TB, url, body string, headers ...string) (status int, answer string) {
	t.Helper()
	for ctx := testContext(t); ; sleep(ctx, 100*time.Millisecond) {
		if status, answer = postOnce(t, url, body, headers...); status != 503 || ctx.Err() != nil {
			return status, answer
		}
	}
}

func postOnce(t testing.TB, url, body string, headers ...string) (status int, answer string) {
	t.Helper()
	req, err := http.NewRequest("POST", url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Error(err)
		return 0, ""
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	if err != nil {
		t.Error(err)
	}
	return res.StatusCode, string(text)
}

// TestPostsDuringADrainAndAKill checks that a sender that never retries loses nothing while the room's shards stop.
func TestPostsDuringADrainAndAKill(t *testing.T) {
	testPostsDuringADrainAndAKill(t, 300, true)
}

func TestLongPostsDuringADrainAndAKill(t *testing.T) {
	testlevel.Long(t)
	testPostsDuringADrainAndAKill(t, 6000, false)
}

func testPostsDuringADrainAndAKill(t *testing.T, posts int, mayRetry bool) {
	t.Parallel()
	c := startWebhookCluster(t, 3, 1)
	owner := func() *process {
		s := connectTo(t, "", c.routers[0].addr("client"))
		defer s.Close()
		at, err := s.Where(testContext(t), c.room)
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range c.shards {
			if p.addr("client") == at.Addr {
				return p
			}
		}
		t.Fatalf("no shard is at %s", at.Addr)
		return nil
	}
	var want []string
	late, longest := 0, time.Duration(0)
	var draining sync.WaitGroup
	defer draining.Wait()
	for i := range posts {
		switch i {
		case posts / 3:
			name := strings.Fields(owner().ready)[2]
			draining.Go(func() {
				if _, errs, code := px("drain", "--router", c.routers[0].addr("client"), "--data", c.dir, name); code != 0 {
					t.Errorf("px drain: %d, %s", code, errs)
				}
			})
		case posts * 2 / 3:
			draining.Wait() // Until then, the owner may still be the shard that drains.
			owner().signal(9)
		}
		text := fmt.Sprint("build ", i)
		began := time.Now()
		status, answer := postOnce(t, c.url(0), text)
		if status == 503 {
			late++
			status, answer = post(t, c.url(0), text)
		}
		if status != 200 || answer != "ok" {
			t.Fatalf("post %d: %d %s after %v", i, status, answer, time.Since(began))
		}
		longest = max(longest, time.Since(began))
		want = append(want, text)
	}
	t.Logf("%d posts, longest wait %v; %d took more than one", posts, longest, late)
	if !mayRetry && late > 0 {
		t.Error("a tool that never repeats would have lost something")
	}
	if got := c.messages(); !slices.Equal(got, want) {
		t.Errorf("%d of %d messages are stored: %q", len(got), len(want), got)
	}
}

// TestRepeatAfterAnotherRequestIsPosted covers a sender that retries without a delivery ID, at either of two routers.
func TestRepeatAfterAnotherRequestIsPosted(t *testing.T) {
	t.Parallel()
	c := startWebhookCluster(t, 1, 2)
	for i, text := range []string{"down", "up", "down", "down", "up", "up", "down"} {
		if status, answer := post(t, c.url(i%2), text, "User-Agent", "healthchecks.io"); status != 200 {
			t.Fatalf("post %d: %d %s", i, status, answer)
		}
	}
	if got, want := c.messages(), []string{"down", "up", "down", "up", "down"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// alert returns Alertmanager's payload for a group of alerts, each firing or resolved.
func alert(group string, fires ...bool) string {
	var alerts []string
	all := "resolved"
	for i, f := range fires {
		status, ends := "resolved", "2026-12-22T08:04:00Z"
		if f {
			status, ends, all = "firing", "0001-01-01T00:00:00Z", "firing"
		}
		alerts = append(alerts, fmt.Sprintf(`{"status":%q,"labels":{"alertname":%q,"disk":"%d"},"startsAt":"2026-12-22T08:00:00Z","endsAt":%q}`, status, group, i, ends))
	}
	return fmt.Sprintf(`{"version":"4","groupKey":"{}:{alertname=%s}","status":%q,"receiver":"px","externalURL":"http://am","commonLabels":{"alertname":%q},"alerts":[%s]}`, group, all, group, strings.Join(alerts, ","))
}

// TestWebhooksThroughTwoRouters checks that a delivery to both routers is stored once. An alert group has one message, which
// any router edits until it is resolved, and which shows who is handling it.
func TestWebhooksThroughTwoRouters(t *testing.T) {
	t.Parallel()
	c := startWebhookCluster(t, 2, 2)
	var pushes []string
	for i := range 20 {
		pushes = append(pushes, fmt.Sprint("push ", i))
		var both sync.WaitGroup
		for r := range c.routers {
			both.Go(func() {
				if status, answer := post(t, c.url(r), pushes[i], "X-Gitea-Delivery", pushes[i]); status != 200 {
					t.Errorf("router %d: %d %s", r, status, answer)
				}
			})
		}
		both.Wait()
	}
	if got := c.messages(); !slices.Equal(got, pushes) {
		t.Errorf("got %q", got)
	}
	tell := func(router int, fires ...bool) {
		t.Helper()
		if status, answer := post(t, c.url(router), alert("Disk", fires...)); status != 200 {
			t.Fatalf("%d %s", status, answer)
		}
	}
	shows := func(words ...string) {
		t.Helper()
		var got []string
		await(t, "messages with "+fmt.Sprint(words), func() bool {
			got = c.messages()[len(pushes):]
			for i, word := range words {
				if len(got) != len(words) || !strings.Contains(got[i], word) {
					return false
				}
			}
			return true
		})
	}
	defer func() {
		if t.Failed() {
			t.Logf("the room has %q", c.messages())
		}
	}()
	tell(0, true, true)
	shows("🔥 *Disk* · 2 alerts")
	ada := connectTo(t, "ada", c.routers[1].addr("client"))
	if err := ada.Join(testContext(t), c.room, &comms.Position{}); err != nil {
		t.Fatal(err)
	}
	line := awaitEvent(t, ada, func(m client.Message) bool { return strings.HasPrefix(m.Content, "🔥") })
	if _, err := ada.Answer(line, "I am on it"); err != nil {
		t.Fatal(err)
	}
	shows("ada has it")
	tell(1, true, false)
	shows("ada has it")
	c.routers[0].kill()
	c.shards[0].kill()
	c.routers[0] = startWebhookRouter(t, c.dir, "127.0.0.1:0")
	tell(0, true, false) // no change
	tell(0, false, false)
	shows("✅ *Disk* · 2 alerts")
	tell(1, false, false)
	tell(1, true, true) // same start time as the previous alerts
	shows("✅", "🔥")
	again := awaitEvent(t, ada, func(m client.Message) bool { return m.Seq > line.Seq && strings.HasPrefix(m.Content, "🔥") })
	if _, errs, code := px("delete", "--router", c.routers[0].addr("client"), "--data", c.dir, c.room, fmt.Sprint(again.Seq)); code != 0 {
		t.Fatal(errs)
	}
	shows("✅", comms.DeletedWords)
	tell(0, true, false)
	shows("✅", comms.DeletedWords, "🔥")

	// Retention removes all of that, so later deliveries are new messages.
	carl := connectWithKey(t, "carl", newKey(t), c.routers[0].addr("client"))
	if _, errs, code := px("room", "--router", c.routers[0].addr("client"), "--data", c.dir, c.room, "owner", "carl"); code != 0 {
		t.Fatal(errs)
	}
	if err := carl.SetFact(testContext(t), c.room, comms.Fact{Key: comms.FactKeeps, Value: "2000"}); err != nil {
		t.Fatal(err)
	}
	await(t, "the alerts are removed", func() bool { return len(c.messages()) == 0 })
	tell(1, false, false)
	await(t, "the end of the alerts", func() bool { said := c.messages(); return len(said) == 1 && strings.Contains(said[0], "✅") })
	if status, answer := post(t, c.url(0), "once more", "X-Gitea-Delivery", "once more"); status != 200 {
		t.Errorf("%d %s", status, answer)
	}
}

// TestManyAlertsResolveAtOnce needs more edits than a user may make in a minute.
func TestManyAlertsResolveAtOnce(t *testing.T) {
	both := useSharedCluster(t, "disks")
	t.Parallel()
	c := &webhookCluster{t: t, room: "disks", routers: both.nodes[2:3], token: path.Base(createWebhook(t, both.nodes[2], both.dir, "alerts", "disks"))}
	for _, fires := range []bool{true, false} {
		var all sync.WaitGroup
		for i := range 100 {
			all.Go(func() {
				if status, answer := post(t, c.url(0), alert(fmt.Sprint("Disk", i), fires)); status != 200 {
					t.Errorf("alert %d: %d %s", i, status, answer)
				}
			})
		}
		all.Wait()
	}
	if got := strings.Join(c.messages(), "\n"); strings.Count(got, "✅") != 100 || strings.Contains(got, "🔥") {
		t.Errorf("the room has %s", got)
	}
}

// TestWebhookResponses checks status codes and bodies, from which senders decide whether to retry.
func TestWebhookResponses(t *testing.T) {
	c := useSharedCluster(t, "builds", "locked")
	t.Parallel()
	router := c.nodes[2]
	hook, locked := createWebhook(t, router, c.dir, "builder", "builds"), createWebhook(t, router, c.dir, "locker", "locked")
	operate := func(args ...string) {
		t.Helper()
		if _, errs, code := px(append([]string{args[0], "--router", c.router, "--data", c.dir}, args[1:]...)...); code != 0 {
			t.Fatalf("px %s: %s", args, errs)
		}
	}
	operate("room", "locked", "ban", "locker")
	url, secret := router.addr("hooks"), path.Base(hook)
	for name, try := range map[string]struct {
		url, body string
		headers   []string
		status    int
		answer    string
	}{
		"text":                    {hook, "backup done", nil, 200, "ok"},
		"Slack":                   {url + "/services/T/B/" + secret, `{"text":"*done*"}`, nil, 200, "ok"},
		"ntfy":                    {url + "/" + secret, "ntfy", nil, 200, `"event":"message"`},
		"ntfy, with JSON":         {url, `{"topic":"` + secret + `","message":"ntfy"}`, nil, 200, `"event":"message"`},
		"Gotify":                  {url + "/message", `{"message":"gotify"}`, []string{"X-Gotify-Key", secret}, 200, "ok"},
		"a secret in the text":    {hook, "I am " + secret, nil, 200, "ok"},
		"a wrong secret":          {url + "/hook/abcdefghijklmnopqrstuvwxyz", "x", nil, 404, "no such webhook"},
		"no secret":               {url, "x", nil, 404, "no such webhook"},
		"nothing to show":         {hook, " ", nil, 400, "no text to post"},
		"nothing worth showing":   {hook, `{"action":"labeled","repository":{"full_name":"a/b"},"issue":{"number":1}}`, []string{"X-GitHub-Event", "issues"}, 200, "ok"},
		"too much":                {hook, strings.Repeat("x", 1<<20+1), nil, 413, "more than 1 MiB"},
		"a web page":              {hook, "x", []string{"Origin", "http://evil.example"}, 403, "a web page cannot post"},
		"somebody who is banned":  {locked, "x", nil, 403, "you are banned from #locked"},
		"alerts of the same":      {locked, alert("Disk", true), nil, 403, "you are banned from #locked"},
		"an id of something else": {hook, "two", []string{"Idempotency-Key", "1"}, 403, "another message has this id"},
	} {
		if name == "an id of something else" {
			post(t, hook, "one", "Idempotency-Key", "1")
		}
		if status, answer := post(t, try.url, try.body, try.headers...); status != try.status || !strings.Contains(answer, try.answer) || try.answer == "ok" && answer != "ok" {
			t.Errorf("%s: got %d %q, want %d %q", name, status, answer, try.status, try.answer)
		}
	}
	for _, path := range []string{"/metrics", "/", "/hook/" + secret} {
		res, err := http.Get(url + path)
		if err != nil {
			t.Fatal(err)
		}
		if res.Body.Close(); res.StatusCode != 405 {
			t.Errorf("GET %s: got %s", path, res.Status)
		}
	}
	out, _, code := px("tail", "--router", c.router, "--no-follow", "--room", "builds")
	if code != 0 || strings.Contains(out, secret) || strings.Contains(out, "x") || !strings.Contains(out, "I am …") {
		t.Errorf("the room has: %s", out)
	}
}
