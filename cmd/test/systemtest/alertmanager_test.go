package systemtest

import (
	"fmt"
	"io"
	"log"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// alertmanager is a real Alertmanager that groups by alert name and notifies a webhook.
type alertmanager struct {
	t   *testing.T
	url string
}

func requireAlertmanager(t *testing.T) {
	t.Helper()
	if _, err := exec.LookPath("alertmanager"); err != nil {
		t.Skip("alertmanager is not installed: go install github.com/prometheus/alertmanager/cmd/alertmanager@v0.28.1")
	}
}

func startAlertmanager(t *testing.T, webhook string) alertmanager {
	t.Helper()
	dir, addr := t.TempDir(), freeAddr(t)
	config := fmt.Sprintf(`
route: {receiver: px, group_by: [alertname], group_wait: 10ms, group_interval: 300ms, repeat_interval: 1s}
receivers: [{name: px, webhook_configs: [{url: %q}]}]
`, webhook)
	file := filepath.Join(dir, "alertmanager.yml")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	manager, _, err := spawn(t, exec.Command("alertmanager", "--config.file", file, "--storage.path", dir, "--web.listen-address", addr, "--cluster.listen-address="))
	if err != nil {
		t.Fatal(err)
	}
	awaitLog(t, manager, "Listening on")
	return alertmanager{t, "http://" + addr + "/api/v2/"}
}

func (m alertmanager) post(path, body string) {
	m.t.Helper()
	if status, answer := post(m.t, m.url+path, body, "Content-Type", "application/json"); status != 200 {
		m.t.Fatalf("%d %s", status, answer)
	}
}

// report sends an alert for each host. Alerts whose end has passed are resolved.
func (m alertmanager) report(start, end time.Time, hosts ...string) {
	m.t.Helper()
	var alerts []string
	for _, host := range hosts {
		alerts = append(alerts, fmt.Sprintf(`{"labels":{"alertname":"DiskFull","instance":%q},"annotations":{"summary":"The disk is full"},"startsAt":%q,"endsAt":%q}`,
			host, start.Format(time.RFC3339), end.Format(time.RFC3339)))
	}
	m.post("alerts", "["+strings.Join(alerts, ",")+"]")
}

// TestAlertmanagerAfterASilence checks that an outage whose end was silenced does not absorb the next one.
func TestAlertmanagerAfterASilence(t *testing.T) {
	requireAlertmanager(t)
	t.Parallel()
	c := startWebhookCluster(t, 1, 1)
	manager := startAlertmanager(t, c.url(0))
	ada := connectTo(t, "ada", c.routers[0].addr("client"))
	if err := ada.Join(testContext(t), c.room, &comms.Position{}); err != nil {
		t.Fatal(err)
	}
	// Only a new message counts as unread and notifies; an edit does neither.
	announcement := func(host string) client.Message {
		return awaitEvent(t, ada, func(m client.Message) bool {
			return !m.Fields.ChangesMessages() && strings.HasPrefix(m.Content, "🔥") && strings.Contains(m.Content, host)
		})
	}
	start, later := time.Now().Add(-time.Minute), time.Now().Add(time.Hour)
	manager.report(start, later, "db1")
	if _, err := ada.Answer(announcement("db1"), "I am on it"); err != nil {
		t.Fatal(err)
	}
	await(t, "the claim", func() bool { return strings.Contains(c.messages()[0], "ada has it") })
	manager.post("silences", fmt.Sprintf(`{"matchers":[{"name":"instance","value":"db1","isRegex":false}],"startsAt":%q,"endsAt":%q,"createdBy":"ada","comment":"known"}`,
		start.Format(time.RFC3339), later.Format(time.RFC3339)))
	manager.report(start, time.Now(), "db1")
	manager.report(time.Now(), later, "db7")
	announcement("db7")
	got := c.messages()
	if len(got) != 2 || !strings.Contains(got[0], "db1") || strings.Contains(got[0], "db7") || strings.Contains(got[1], "db1") || strings.Contains(got[1], "has it") {
		t.Errorf("got %q, want a message about db1 and an unclaimed one about db7", got)
	}
}

// TestAlertmanager sends notifications through a proxy to two routers. A second alert joins the first, a router and a shard
// are killed, and the alerts resolve one after the other. Each alert has exactly one message.
func TestAlertmanager(t *testing.T) {
	requireAlertmanager(t)
	t.Parallel()
	c := startWebhookCluster(t, 2, 2)
	var requests atomic.Int64
	proxy := httptest.NewServer(&httputil.ReverseProxy{ErrorLog: log.New(io.Discard, "", 0), Rewrite: func(r *httputil.ProxyRequest) {
		to, _ := url.Parse(c.routers[requests.Add(1)%2].addr("hooks"))
		r.SetURL(to)
	}})
	defer proxy.Close()

	manager, began := startAlertmanager(t, proxy.URL+"/hook/"+c.token), time.Now().Add(-time.Minute)
	shows := func(marks string) {
		t.Helper()
		await(t, "messages marked "+marks, func() bool {
			got := ""
			for _, text := range c.messages() {
				mark, _, _ := strings.Cut(text, " ")
				got += mark
			}
			return got == marks
		})
	}
	defer func() {
		if t.Failed() {
			t.Logf("the room has %q", c.messages())
		}
	}()
	manager.report(began, time.Now().Add(time.Hour), "a")
	shows("🔥")
	manager.report(began, time.Now().Add(time.Hour), "b")
	shows("🔥🔥")
	c.routers[0].kill()
	c.shards[0].kill()
	manager.report(began, time.Now(), "a")
	shows("✅🔥")
	manager.report(began, time.Now(), "b")
	shows("✅✅")
}
