package payload

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

var outageIDs = regexp.MustCompile(` \[[a-z2-7]{10}\]`)

func TestAlertText(t *testing.T) {
	const firing, over = `"status":"firing","startsAt":"2026-12-22T09:41:00+01:00","endsAt":"0001-01-01T00:00:00Z"`, `"status":"resolved","startsAt":"2026-12-22T08:41:00Z","endsAt":"2026-12-22T08:45:00Z"`
	const common = `"receiver":"ops","externalURL":"http://am:9093","groupKey":"{}:{alertname=\"Lag\"}","commonLabels":{"alertname":"Lag","job":"api"},`
	const grafana = `"groupKey":"g","externalURL":"http://g/","alerts":[{` + firing + `,"silenceURL":"http://g/s","generatorURL":"http://g/rule",`
	for _, test := range []struct{ about, body, want string }{
		{"one alert", `{` + common + `"commonAnnotations":{"summary":"p95 is above 2 s"},"alerts":[{` + firing + `}]}`,
			"🔥 *Lag* p95 is above 2 s · job=api · since 22 Dec 08:41 UTC · http://am:9093/#/alerts?receiver=ops"},
		{"it ends", `{` + common + `"commonAnnotations":{"summary":"p95 is above 2 s"},"alerts":[{` + over + `}]}`,
			"✅ *Lag* p95 is above 2 s · job=api · after 4 minutes · http://am:9093/#/alerts?receiver=ops"},
		{"host, severity, description and runbook", `{"groupKey":"g","alerts":[{` + firing + `,"labels":{"alertname":"Load","instance":"db1","severity":"page"},"annotations":{"summary":"High load","description":"On:\n- web1\n🔥 web2","runbook_url":"http://wiki/load"}}]}`,
			"🔥 *Load* High load · instance=db1 severity=page · since 22 Dec 08:41 UTC\nOn:\n- web1\n 🔥 web2\nrunbook_url: http://wiki/load"},
		{"one of two ends", `{` + common + `"alerts":[{` + over + `,"labels":{"alertname":"Lag","job":"api","instance":"a"}},{` + firing + `,"labels":{"alertname":"Lag","job":"api","instance":"b"},"annotations":{"summary":"b is slow.","description":"p95 is 3 s"}}]}`,
			"🔥 *Lag* · job=api · 1 of 2 alerts · since 22 Dec 08:41 UTC · http://am:9093/#/alerts?receiver=ops\n🔥 instance=b\n  b is slow: p95 is 3 s\n✅ instance=a"},
		{"different names, truncated by the sender", `{"groupKey":"g","truncatedAlerts":7,"alerts":[{` + firing + `,"labels":{"alertname":"Lag","instance":"a"}},{` + firing + `,"labels":{"alertname":"Down","instance":"a"}}]}`,
			"🔥 *Alerts* · instance=a · 2 alerts · since 22 Dec 08:41 UTC\nThe sender left out 7 more.\n🔥 *Down*\n🔥 *Lag*"},
		{"Grafana's values", `{"title":"[FIRING:1] Lag","message":"**Firing**\n\nValue: A=3\nLabels:\n - alertname = Lag\nAnnotations:\n",` + grafana + `"labels":{"alertname":"Lag","grafana_folder":"api","__alert_rule_uid__":"x"},"panelURL":"http://g/d/1?viewPanel=2","values":{"B":1,"A":3.5},"valueString":"[ var='A' ]","imageURL":"http://g/1.png"}]}`,
			"🔥 *Lag* · grafana_folder=api · since 22 Dec 08:41 UTC · http://g/d/1?viewPanel=2\nimage: http://g/1.png\nvalues: A=3.5 B=1"},
		{"Grafana's error and a custom message", `{"message":"Call **ada**",` + grafana + `"labels":{"alertname":"DatasourceError"},"annotations":{"summary":"CPU is high","Error":"connection refused"},"values":null,"valueString":"[ no data ]"}]}`,
			"🔥 *DatasourceError* CPU is high · since 22 Dec 08:41 UTC · http://g/rule\nError: connection refused\nvalues: [ no data ]\nCall *ada*"},
		{"the sender knows only the end", `{` + common + `"alerts":[{"status":"resolved","startsAt":"2026-12-22T08:45:00Z","endsAt":"2026-12-22T08:45:00Z"}]}`,
			"✅ *Lag* · job=api · http://am:9093/#/alerts?receiver=ops"},
		{"a secret, a numeric label and a bad time", `{"groupKey":"g","alerts":[{"status":"firing","startsAt":"now","labels":{"port":80,"url":"/hook/` + secret + `"}}]}`,
			"🔥 *Alerts* · port=80 url=/hook/…"},
	} {
		t.Run(test.about, func(t *testing.T) {
			n := read(t, post("/hook/"+secret), []byte(test.body))
			if got := outageIDs.ReplaceAllString(n.Text, ""); got != test.want || len(n.Group) != 16 {
				t.Errorf("Group %q, text\n%s\nwant\n%s", n.Group, got, test.want)
			}
		})
	}
}

func TestTextAddedToGrafanasDefaultsIsPosted(t *testing.T) {
	const title = "[FIRING:1, RESOLVED:1] Disk full (db1 ops)"
	const list = "\nValue: A=9.7e+06, B=1\nLabels:\n - alertname = Disk full\n - host = db1\n - team = ops\n" +
		"Annotations:\n - description = one\ntwo\nSource: http://g/rule\nSilence: http://g/s?a=b&c\n"
	const message = "**Firing**\n" + list + "\n\n**Resolved**\n" + list
	const body = `{"groupKey":"g","title":%q,"message":%q,"alerts":[{"generatorURL":"http://g/rule","silenceURL":"http://g/s?a=b&c",
		"labels":{"alertname":"Disk full","host":"db1","team":"ops"},"annotations":{"description":"one\ntwo"}}]}`
	for name, c := range map[string]struct{ title, message, want string }{
		"the defaults":     {title, message, ""},
		"appended":         {title, message + "@ada http://wiki/disks", "@ada http://wiki/disks"},
		"prepended":        {title, "@ada\n" + message, "@ada"},
		"inserted":         {title, strings.Replace(message, "Source:", "Runbook: http://wiki\nSource:", 1), "Runbook: http://wiki"},
		"a changed line":   {title, strings.Replace(message, "B=1", "B=1 (ask @ada)", 1), "Value: A=9.7e+06, B=1 (ask @ada)"},
		"a longer title":   {title + " @ada", message, title + " @ada"},
		"the same opening": {"[RESOLVED] Thanks", "**Firing**\nSilence: http://g/s", "[RESOLVED] Thanks\n*Firing*\nSilence: http://g/s"},
	} {
		if got := read(t, post("/hook/S"), fmt.Appendf(nil, body, c.title, c.message)).Alerts.custom; got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// alertRoom stores the messages of one alert group, as the webhook package's alertTracker does.
type alertRoom []AlertMessage

// notify applies a notification. Each word is an alert: "db1" fires since 08:00:00, "db1@05.5" since 08:00:05.5, and
// "-db1" has resolved at 08:04.
func (r *alertRoom) notify(t *testing.T, words string) {
	t.Helper()
	var alerts []string
	for word := range strings.FieldsSeq(words) {
		word, resolved := strings.CutPrefix(word, "-")
		host, second, _ := strings.Cut(word, "@")
		state := `"status":"firing"`
		if resolved {
			state = `"status":"resolved","endsAt":"2026-12-22T08:04:00Z"`
		}
		alerts = append(alerts, fmt.Sprintf(`{%s,"labels":{"alertname":"Down","host":%q},"annotations":{"summary":"No reply","runbook":"http://wiki/%s"},"startsAt":"2026-12-22T08:00:%sZ"}`, state, host, host, cmp.Or(second, "00")))
	}
	r.apply(t, read(t, post("/hook/S"), []byte(`{"groupKey":"g","alerts":[`+strings.Join(alerts, ",")+`]}`)).Alerts)
}

func (r *alertRoom) apply(t *testing.T, alerts *Alerts) {
	t.Helper()
	plan := alerts.Plan(*r)
	for ; plan.Text != ""; plan = alerts.Plan(*r) {
		for _, m := range *r {
			if m.Key == plan.Key {
				t.Fatalf("the key %s is used twice", m.Key)
			}
		}
		*r = append(*r, AlertMessage{Seq: uint64(len(*r) + 1), Key: plan.Key, Text: plan.Text, Stored: time.Date(2026, 12, 22, 8, 1, 0, 0, time.UTC)})
	}
	for seq, text := range plan.Edits {
		(*r)[seq-1].Text = text
	}
	for _, m := range *r {
		if err := comms.CheckContent(m.Text); err != nil && m.Text != "" || strings.Contains(m.Text, secret) {
			t.Fatalf("%q: %v", m.Text, err)
		}
	}
}

// String abbreviates each message to its marks and hosts.
func (r alertRoom) String() string {
	var messages []string
	for _, m := range r {
		words := regexp.MustCompile(`🔥|✅|❔|host=\w+|\w+ has it`).FindAllString(m.Text, -1)
		messages = append(messages, strings.ReplaceAll(strings.Join(words, " "), "host=", ""))
	}
	return strings.Join(messages, " | ")
}

func TestEachOutageIsAnnouncedOnce(t *testing.T) {
	for _, test := range []struct{ about, steps, want string }{
		{"repeats", "a, a, claim, a", "🔥 a ada has it"},
		{"repeats in another order", "a b, b a", "🔥 🔥 a 🔥 b"},
		{"repeated ends", "a, claim, -a, -a", "✅ a"},
		{"an alert joins", "a, claim, a b@30, a b@30", "🔥 a ada has it | 🔥 b"},
		{"it joins with the same start", "a, a b", "🔥 a | 🔥 b"},
		{"it joins with an earlier start, after an inhibition", "b@30, a b@30", "🔥 b | 🔥 a"},
		{"each message follows its own alert", "a, a b, -a b", "✅ a | 🔥 b"},
		{"both end", "a, a b, -a -b", "✅ a | ✅ b"},
		{"one ends as another begins", "a, -a b", "✅ a | 🔥 b"},
		{"another host after a silence", "a, claim, b@30", "🔥 a ada has it | 🔥 b"},
		{"a new start without an end", "a, claim, a@00.001", "🔥 a ada has it | 🔥 a"},
		{"a new start within a group", "a b@30, a@01 b@30", "🔥 🔥 b ❔ a | 🔥 a"},
		{"a late retry of the previous outage", "a, a@30, a, -a, a@30", "✅ a | 🔥 a"},
		{"a late retry of a smaller group", "a, a b, a, a b", "🔥 a | 🔥 b"},
		{"a silence begins and ends", "a b, claim, b, a b", "🔥 ada has it 🔥 a 🔥 b"},
		{"resolved hosts stay listed", "a b, -a b, b, -b", "✅ ✅ b ✅ a"},
		{"a silenced alert ends last", "a b, -b, -a", "✅ ✅ a ✅ b"},
		{"a silenced alert outlasts its message", "a b, -b, a", "✅ ✅ b ❔ a | 🔥 a"},
		{"firing again after the end", "a, -a, a, a", "✅ a | 🔥 a"},
		{"an outage between two notifications", "a, a -b, a -b", "🔥 a | ✅ b"},
		{"a second such outage", "-a, -a@30, -a@30", "✅ a | ✅ a"},
		{"the end has another start", "a@30, -a, -a", "✅ a ✅ a"},
		{"the message is deleted", "a, delete, a", " | 🔥 a"},
		{"it is deleted before the end", "a, delete, -a", ""},
		{"it expires", "a, expire, -a", "🔥 a | ✅ a"},
		{"its second message expires", "a, -a, a, expire, -a", "✅ a | 🔥 a | ✅ a"},
		{"a message of an older release", "legacy, a b@30, a b@30 c@50, -a -b@30", "✅ ✅ a ✅ b | 🔥 c"},
	} {
		t.Run(test.about, func(t *testing.T) {
			var room alertRoom
			for step := range strings.SplitSeq(test.steps, ", ") {
				switch step {
				case "claim":
					room[0].Text = ClaimedBy(ClaimedBy(room[0].Text, "bob"), "ada")
				case "delete":
					room[0].Text = ""
				case "expire":
					room[len(room)-1].Expired = true
				case "legacy":
					since := time.Date(2026, 12, 22, 8, 0, 0, 0, time.UTC)
					room = alertRoom{{Seq: 1, Key: strconv.FormatInt(since.Unix(), 36) + ".0", Text: "🔥 *Down* No reply · 2 alerts", Stored: since.Add(40 * time.Second)}}
				default:
					room.notify(t, step)
				}
			}
			if got := room.String(); got != test.want {
				t.Errorf("got %q, want %q\n%+v", got, test.want, []AlertMessage(room))
			}
		})
	}
}

func TestLargeGroupsNameEveryHost(t *testing.T) {
	testlevel.Sequential(t)
	var room alertRoom
	var hosts []string
	for i := range 1000 {
		hosts = append(hosts, fmt.Sprintf("db%03d", i))
	}
	all := strings.Join(hosts, " ")
	room.notify(t, all)
	first := len(room)
	room.notify(t, all)
	room.notify(t, all+" web")
	if got := room[first:].String(); got != "🔥 web" || first > 4 {
		t.Errorf("%d messages, and then %q", first, got)
	}
	room.notify(t, "-web -"+strings.Join(hosts, " -"))
	got := room.String()
	for _, host := range hosts {
		if strings.Count(got, "✅ "+host) != 1 {
			t.Fatalf("%s is not listed once as resolved: %s", host, got)
		}
	}
}

func TestTruncatingAnnotationsKeepsLinks(t *testing.T) {
	long := strings.Repeat("ü", comms.MaxContent)
	n := read(t, post("/hook/S"), []byte(`{"groupKey":"g","alerts":[{"labels":{"host":"db1"},"annotations":{"description":"`+long+`","runbook_url":"http://wiki"}}]}`))
	text := ClaimedBy(n.Text, "ada")
	if comms.CheckContent(text) != nil || !strings.HasPrefix(text, "🔥 *Alerts* · host=db1 · ada has it\nrunbook_url: http://wiki\nü") || !strings.HasSuffix(text, "ü …") {
		t.Errorf("got %d bytes: %.100s", len(text), text)
	}
}
