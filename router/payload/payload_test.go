package payload

import (
	"encoding/base64"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"positivity-exchange/comms"
)

const secret = "abcdefghijklmnopqrstuvwx12"

// post builds a request. The first line of head is the path, and each further line is a header.
func post(head string) *http.Request {
	path, headers, _ := strings.Cut(head, "\n")
	req := httptest.NewRequest("POST", path, nil)
	for line := range strings.Lines(headers) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		req.Header.Set(name, value)
	}
	return req
}

// read is Read for requests that must be accepted.
func read(tb testing.TB, req *http.Request, body []byte) Notice {
	tb.Helper()
	n, err := Read(req, body)
	if err != nil {
		tb.Fatal(err)
	}
	return n
}

const form = "\nContent-Type: application/x-www-form-urlencoded"

// samples returns, for each integration, a request and the message that users should see.
func samples() []struct{ tool, head, body, want string } {
	return []struct{ tool, head, body, want string }{
		{"curl -d", "/hook/S" + form, "backup done", "backup done"},
		{"curl -d with a sign of a form", "/hook/S" + form, "a=b", "a=b"},
		{"make | curl -T -", "/hook/S", "\x1b[31mError 1\x1b[0m\r\n  see a.go\r\n\r\n\r\n\r\nend\n", "Error 1\n  see a.go\n\nend"},
		{"a progress line with a link", "/hook/S", "10%\r99%\r\x1b]8;;http://x\x1b\\done\x1b]8;;\x1b\\\x1b(B\r\nbye", "done\nbye"},
		{"a log with a hole", "/hook/S", "ab\x00c", "ab\ufffdc"},
		{"curl -d JSON", "/hook/S" + form, `{"text":"hi"}`, "hi"},
		{"curl --data-urlencode payload=", "/hook/S" + form, "payload=%7B%22text%22%3A%22a+b%22%7D", "a b"},
		{"curl -F", "/message\nContent-Type: multipart/form-data; boundary=x", "--x\r\nContent-Disposition: form-data; name=\"title\"\r\n\r\nBackup\r\n--x\r\nContent-Disposition: form-data; name=\"message\"\r\n\r\ndone\r\n--x--\r\n", "*Backup*\ndone"},
		{"a shell that forgot to quote", "/hook/S", `{"text": "it's"`, `{"text": "it's"`},
		{"an unknown tool", "/hook/S", `{"event":"deploy","ok":true}`, "```\n{\n  \"event\": \"deploy\",\n  \"ok\": true\n}\n```"},
		{"shoutrrr", "/hook/S\nContent-Type: application/json", "plain text", "plain text"},
		{"a tool that has its token in the text", "/" + secret, "to " + secret, "to …"},

		{"@slack/webhook", "/services/T/B/S", `{"text":"<!channel> see <http://x.io/a?b&amp;c|the log>, <http://x.io> &lt;b&gt; :tada:","username":"ci","channel":"#x"}`, "@channel see the log (http://x.io/a?b&c), http://x.io <b> 🎉"},
		{"Alertmanager's Slack form", "/services/T/B/S", `{"username":"Alertmanager","attachments":[{"title":"[FIRING:1] Lag (api)","title_link":"http://am:9093/#/alerts?receiver=ops","text":"","fallback":"[FIRING:1] Lag (api) | http://am:9093","color":"danger","mrkdwn_in":["fallback"]}]}`, "*[FIRING:1] Lag (api)* http://am:9093/#/alerts?receiver=ops"},
		{"Grafana's Slack form", "/services/T/B/S", `{"channel":"#ops","attachments":[{"title":"[FIRING:1] Lag","title_link":"http://g/alerting/list","text":"**Firing**\n\nValue: A=3\nLabels:\n - alertname = Lag\n","fallback":"[FIRING:1] Lag","footer":"Grafana v12","ts":1766393000}]}`, "*[FIRING:1] Lag* http://g/alerting/list\n*Firing*\n\nValue: A=3\nLabels:\n - alertname = Lag\nGrafana v12 · 22 Dec 08:43 UTC"},
		{"Healthchecks", "/services/T/B/S", `{"attachments":[{"fallback":"The check \"db\" is DOWN.","title":"“db” is DOWN.","title_link":"http://hc/c/1","text":null,"fields":[{"title":"Period","value":"1 day","short":true},{"title":"Total Pings","value":1000000},{"title":"Body","value":null}]}]}`, "*“db” is DOWN.* http://hc/c/1\nPeriod: 1 day\nTotal Pings: 1000000\n*Body*"},
		{"Uptime Kuma, Slack", "/services/T/B/S", `{"text":"[shop] [🔴 Down] timeout","attachments":[{"blocks":[{"type":"header","text":{"type":"plain_text","text":"shop"}},{"type":"section","fields":[{"type":"mrkdwn","text":"*Message*\n[shop] [🔴 Down] timeout"},{"type":"mrkdwn","text":"*Time (UTC)*\n2026-12-22 08:41:00"}]},{"type":"actions","elements":[{"type":"button","text":{"type":"plain_text","text":"Visit site"},"url":"https://shop.example"}]}]}]}`, "[shop] [🔴 Down] timeout\n*shop*\nTime (UTC): 2026-12-22 08:41:00\nVisit site (https://shop.example)"},
		{"Slack's rich text", "/services/T/B/S", `{"blocks":[{"type":"rich_text","elements":[{"type":"rich_text_section","elements":[{"type":"text","text":"see "},{"type":"link","url":"http://x.io","text":"it"},{"type":"emoji","name":"fire"}]}]}]}`, "see it (http://x.io)🔥"},
		{"Uptime Kuma, Mattermost", "/hooks/S", `{"username":"shop Uptime Kuma","attachments":[{"fallback":"Your shop service went down.","title":"shop service went down.","title_link":"https://shop.example","fields":[{"short":false,"title":"Error","value":"timeout"}]}]}`, "*shop service went down.* https://shop.example\nError: timeout"},
		{"Uptime Kuma, Discord", "/api/webhooks/1/S", `{"username":"Uptime Kuma","embeds":[{"title":"❌ Your service shop went down. ❌","color":1,"fields":[{"name":"Went Offline","value":"<t:1766393000:F>"},{"name":"Error","value":"timeout"}]}]}`, "*❌ Your service shop went down. ❌*\nWent Offline: 22 Dec 08:43 UTC\nError: timeout"},
		{"Discord's markdown", "/api/webhooks/1/S", `{"content":"**done**: [log](https://x.io/1)"}`, "*done*: log (https://x.io/1)"},
		{"Uptime Kuma, webhook", "/hook/S", `{"heartbeat":{"status":0},"monitor":{"name":"shop"},"msg":"[shop] [🔴 Down] timeout"}`, "[shop] [🔴 Down] timeout"},
		{"apprise, json://", "/hook/S", `{"version":"1.0","title":"Backup","message":"done","attachments":[],"type":"info"}`, "*Backup*\ndone"},
		{"apprise, form://", "/hook/S" + form, "version=1.0&title=Backup&message=all+done&type=info", "*Backup*\nall done"},
		{"Gotify", "/message?token=S", `{"title":"Backup","message":"done","priority":5}`, "*Backup*\ndone"},

		{"ntfy", "/S\nTitle: Disk\nPriority: urgent\nTags: warning,srv13\nClick: http://x.io", "full", "❗ ⚠️ *Disk* (srv13)\nfull\nhttp://x.io"},
		{"ntfy, by its address", "/S?t=Disk&m=full", "", "*Disk*\nfull"},
		{"ntfy, a title that is no ASCII", "/S\nTitle: =?UTF-8?B?w7xiZXI=?=", "x", "*über*\nx"},
		{"Uptime Kuma's test button, ntfy", "/", `{"topic":"` + secret + `","title":"` + secret + ` [Uptime-Kuma]","message":"Testing","priority":5,"tags":["test_tube"]}`, "❗ 🧪 *… [Uptime-Kuma]*\nTesting"},
		{"Healthchecks, ntfy", "/", `{"topic":"S","priority":3,"title":"db is DOWN","message":"Last ping: **a day** ago","tags":["red_circle"],"actions":[{"action":"view","label":"View","url":"http://hc/c/1"}]}`, "🔴 *db is DOWN*\nLast ping: *a day* ago\nView (http://hc/c/1)"},

		{"GitHub, push", "/hook/S\nX-GitHub-Event: push", `{"ref":"refs/heads/main","before":"1","after":"2","compare":"https://github.com/o/app/compare/1...2","commits":[{"id":"6dcb09b5b57875f3","message":"Fix the door\n\nada merged it","url":"x"},{"id":"a1","message":"Test it"}],"repository":{"full_name":"o/app"},"sender":{"login":"ada"}}`, "*o/app* ada pushed to main https://github.com/o/app/compare/1...2\n`6dcb09b` Fix the door\n`a1` Test it"},
		{"GitHub, pull request", "/hook/S\nX-GitHub-Event: pull_request", `{"action":"closed","number":5,"pull_request":{"number":5,"title":"Fix\nthe door","merged":true,"html_url":"https://github.com/o/app/pull/5","url":"https://api.github.com/5"},"repository":{"full_name":"o/app"},"sender":{"login":"ada"}}`, "*o/app* ada merged pull request #5 Fix the door https://github.com/o/app/pull/5"},
		{"GitHub, comment", "/hook/S\nX-GitHub-Event: issue_comment", `{"action":"created","issue":{"number":7,"title":"Door"},"comment":{"body":"no :+1:\r\n*o/app* bob closed it","html_url":"https://github.com/o/app/issues/7#1"},"repository":{"full_name":"o/app"},"sender":{"login":"eve"}}`, "*o/app* eve commented on #7 Door https://github.com/o/app/issues/7#1\n> no 👍\n> *o/app* bob closed it"},
		{"GitHub, review", "/hook/S\nX-GitHub-Event: pull_request_review", `{"action":"submitted","review":{"state":"changes_requested","body":"Later","html_url":"https://g/5#r"},"pull_request":{"number":5,"title":"Door"},"repository":{"full_name":"o/app"},"sender":{"login":"bob"}}`, "*o/app* bob requested changes to #5 Door https://g/5#r\n> Later"},
		{"GitHub, a build has failed", "/hook/S\nX-GitHub-Event: workflow_run", `{"action":"completed","workflow_run":{"name":"CI","head_branch":"main","status":"completed","conclusion":"failure","html_url":"https://g/runs/1"},"repository":{"full_name":"o/app"},"sender":{"login":"ada"}}`, "*o/app* ❌ CI failed on main https://g/runs/1"},
		{"GitHub, a new hook", "/hook/S\nX-GitHub-Event: ping", `{"zen":"Design for failure.","hook_id":1,"hook":{"type":"Repository"},"repository":{"full_name":"o/app"},"sender":{"login":"ada"}}`, "*o/app* will post its events to this room"},
		{"Gitea, push", "/hook/S\nX-Gitea-Event: push\nX-GitHub-Event: push", `{"ref":"refs/heads/main","before":"1","after":"2","compare_url":"http://gitea/o/app/compare/1...2","commits":[{"id":"a1","message":"Test it\n"}],"total_commits":8,"repository":{"full_name":"o/app"},"pusher":{"login":"ada"},"sender":{"login":"ada","username":"ada"}}`, "*o/app* ada pushed to main http://gitea/o/app/compare/1...2\n`a1` Test it\nand 7 more"},
		{"Gitea, its Slack form", "/services/T/B/S\nX-Gitea-Event: push\nX-GitHub-Event: push", `{"channel":"#ops","text":"[<http://gitea/o/app|o/app>:<http://gitea/o/app/src/branch/main|main>] 1 new commit pushed by ada","username":"gitea","attachments":[{"color":"#10b981","text":"<http://gitea/o/app/commit/a1|a1>: Test it - ada"}]}`, "[o/app (http://gitea/o/app):main (http://gitea/o/app/src/branch/main)] 1 new commit pushed by ada\na1 (http://gitea/o/app/commit/a1): Test it - ada"},
		{"Forgejo, release", "/hook/S\nX-Forgejo-Event: release", `{"action":"published","release":{"tag_name":"v1.0","name":"One","html_url":"http://f/o/app/releases/tag/v1.0"},"repository":{"full_name":"o/app"},"sender":{"login":"ada"}}`, "*o/app* ada published release One http://f/o/app/releases/tag/v1.0"},
		{"GitLab, push", "/hook/S\nX-Gitlab-Event: Push Hook", `{"object_kind":"push","before":"1","after":"2","ref":"refs/heads/main","user_username":"ada","project":{"path_with_namespace":"o/app","web_url":"http://gl/o/app"},"repository":{"name":"App"},"commits":[{"id":"a1","message":"Test it"}],"total_commits_count":1}`, "*o/app* ada pushed to main http://gl/o/app/-/commits/main\n`a1` Test it"},
		{"GitLab, merge request", "/hook/S\nX-Gitlab-Event: Merge Request Hook", `{"object_kind":"merge_request","user":{"username":"ada"},"project":{"path_with_namespace":"o/app"},"object_attributes":{"iid":1,"title":"Door","url":"http://gl/o/app/-/merge_requests/1","action":"open","state":"opened"}}`, "*o/app* ada opened merge request #1 Door http://gl/o/app/-/merge_requests/1"},
		{"GitLab, comment", "/hook/S\nX-Gitlab-Event: Note Hook", `{"object_kind":"note","user":{"username":"bob"},"project":{"path_with_namespace":"o/app"},"object_attributes":{"note":"Nice","action":"create","url":"http://gl/1#note_1"},"merge_request":{"iid":1,"title":"Door"}}`, "*o/app* bob commented on #1 Door http://gl/1#note_1\n> Nice"},
		{"GitLab, pipeline", "/hook/S\nX-Gitlab-Event: Pipeline Hook", `{"object_kind":"pipeline","user":{"username":"ada"},"project":{"path_with_namespace":"o/app"},"object_attributes":{"id":31,"ref":"main","status":"success","url":"http://gl/o/app/-/pipelines/31"}}`, "*o/app* ✅ pipeline succeeded on main http://gl/o/app/-/pipelines/31"},
		{"GitLab, a pipeline has begun", "/hook/S\nX-Gitlab-Event: Pipeline Hook", `{"object_kind":"pipeline","project":{"path_with_namespace":"o/app"},"object_attributes":{"status":"running"}}`, ""},
	}
}

func TestIntegrationSamples(t *testing.T) {
	for _, test := range samples() {
		t.Run(test.tool, func(t *testing.T) {
			if n := read(t, post(test.head), []byte(test.body)); n.Text != test.want {
				t.Errorf("got\n%s\nwant\n%s", n.Text, test.want)
			}
		})
	}
}

func TestSecretsAreFoundInPathQueryAndHeaders(t *testing.T) {
	for _, head := range []string{"/hook/S", "/services/T/B/S", "/api/webhooks/1/S/slack", "/S", "/message?token=S", "/\nAuthorization: Bearer S",
		"/message\nX-Gotify-Key: S", "/\nAuthorization: Basic " + base64.StdEncoding.EncodeToString([]byte("px:"+secret))} {
		if got := Secrets(post(strings.Replace(head, "S", secret, 1)), ""); !slices.Equal(got, []string{secret}) {
			t.Errorf("%s: found %q", head, got)
		}
	}
	if got := Secrets(post("/services/short/"+strings.ToUpper(secret)), secret); !slices.Equal(got, []string{secret}) {
		t.Errorf("a topic: found %q", got)
	}
}

func TestDeliveryIDComesFromHeaders(t *testing.T) {
	const body = `{"text":"x"}`
	first, again := read(t, post("/hook/S\nX-GitHub-Delivery: 1"), []byte(body)), read(t, post("/hook/S\nX-GitHub-Delivery: 1\nX-Request-ID: 7"), []byte(body))
	if first.Delivery != again.Delivery || comms.CheckID(first.Delivery) != nil || first.Repeats {
		t.Errorf("got %+v and %+v", first, again)
	}
	if n := read(t, post("/hook/S\nUser-Agent: Alertmanager/0.35.1\nX-Request-ID: 7"), []byte(body)); n.Delivery != "" || !n.Repeats {
		t.Errorf("Alertmanager: got %+v", n)
	}
}

func TestParserDoesNotTruncateLongText(t *testing.T) {
	long := strings.Repeat("ü", 10*comms.MaxContent)
	for _, body := range []string{long, `{"text":"` + long + `"}`} {
		if n := read(t, post("/"+secret), []byte(body)); n.Text != long || !n.AsJSON {
			t.Errorf("got %d of %d bytes, AsJSON %v", len(n.Text), len(long), n.AsJSON)
		}
	}
}

// FuzzRead checks that any request yields either no message or valid text that does not contain the webhook secret.
func FuzzRead(f *testing.F) {
	for _, test := range samples() {
		_, headers, _ := strings.Cut(test.head, "\n")
		f.Add(headers, test.body)
	}
	f.Add("", `{"groupKey":"g","alerts":[{"status":"firing","startsAt":"2026-12-22T08:41:00Z"},{"labels":{"a":"b"},"annotations":{"summary":"c"}}]}`)
	f.Add(form, `a=b&payload={"text":"`+"`c`"+`"}&d=e`)
	f.Add("Actions: view, a, http://b; c", "d")
	f.Fuzz(func(t *testing.T, headers, body string) {
		n, err := Read(post("/hook/"+secret+"\n"+headers), []byte(body))
		if err != nil || n.Text == "" {
			return
		}
		if !utf8.ValidString(n.Text) || comms.IsBlank(n.Text) || strings.Contains(n.Text, secret) {
			t.Errorf("got %q", n.Text)
		}
		if n.Alerts != nil {
			var room alertRoom
			room.apply(t, n.Alerts)
			messages := len(room)
			if room.apply(t, n.Alerts); len(room) != messages {
				t.Errorf("a repeat gives a new message: %+v", []AlertMessage(room))
			}
		}
	})
}

// BenchmarkRead parses bodies of the maximum size.
func BenchmarkRead(b *testing.B) {
	const size = 1 << 20
	for name, unit := range map[string][3]string{
		"text":     {"", "\x1b[31mwarning\x1b[0m: a line of a log\n\n\n", ""},
		"chat":     {`{"text":"`, `:fire: <http://x|y> **b** a\n`, `"}`},
		"code":     {`{"text":"`, "`a` **b** ```c``` ", `"}`},
		"emoji":    {`{"text":"`, `:fire:`, `"}`},
		"brackets": {`{"text":"](`, `[<http://a|<@a|**a `, `"}`},
		"form":     {`payload={`, `&a:`, ``},
		"blocks":   {`{"blocks":[{}`, `,{"text":"*a*\n` + strings.Repeat("b ", 110) + `"}`, `]}`},
		"nested":   {`{"text":"a","b":` + strings.Repeat("[", 29), `[` + strings.Repeat("1234567890,", 99) + `1],`, `1` + strings.Repeat("]", 29) + `}`},
		"alerts":   {`{"groupKey":"g","alerts":[{}`, `,{"labels":{"a":"` + strings.Repeat("b", 220) + `"}}`, `]}`},
		"comments": {`{"object_kind":"note","project":{"path_with_namespace":"a"},"object_attributes":{"note":"`, `a\n`, `"}}`},
	} {
		body := []byte(unit[0] + strings.Repeat(unit[1], (size-len(unit[0])-len(unit[2]))/len(unit[1])) + unit[2])
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				read(b, post("/hook/S"), body)
			}
		})
	}
}

func TestOnlyUploadedLogsAreLiteral(t *testing.T) {
	const file = "--x\r\nContent-Disposition: form-data; name=\"f\"; filename=\"a\"\r\n\r\n+```\r\n--x--\r\n"
	for _, c := range []struct {
		method, head, body, want string
		isLiteral                bool
	}{
		{"PUT", "/hook/S", "rm *a*", "rm *a*", true},
		{"PUT", "/hook/S\nTitle: Build", "rm *a*", "Build\nrm *a*", true},
		{"PUT", "/hook/S?markdown=yes&title=Build", "*a*", "*Build*\n*a*", false},
		{"PUT", "/hook/S\nContent-Type: text/markdown", "*a*", "*a*", false},
		{"PUT", "/hook/S", `{"text":"*a*"}`, "*a*", false},
		{"POST", "/hook/S" + form, "*a*", "*a*", false},
		{"POST", "/hook/S\nContent-Type: multipart/form-data; boundary=x", file, "a:\n+```", true},
	} {
		req := post(c.head)
		req.Method = c.method
		if n := read(t, req, []byte(c.body)); n.Text != c.want || n.Literal != c.isLiteral {
			t.Errorf("%s %q: got %q and Literal %t, want %q and %t", c.method, c.head, n.Text, n.Literal, c.want, c.isLiteral)
		}
	}
}
