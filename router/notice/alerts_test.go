package notice

import (
	"strings"
	"testing"
	"time"
)

func TestAlertsAreOneLine(t *testing.T) {
	const firing, over = `"status":"firing","startsAt":"2026-12-22T09:41:00+01:00","endsAt":"0001-01-01T00:00:00Z"`, `"status":"resolved","startsAt":"2026-12-22T08:41:00Z","endsAt":"2026-12-22T08:45:00Z"`
	const common = `"receiver":"ops","externalURL":"http://am:9093","groupKey":"{}:{alertname=\"Lag\"}","commonLabels":{"alertname":"Lag","job":"api"},`
	for _, test := range []struct{ about, body, want string }{
		{"one alert", `{` + common + `"commonAnnotations":{"summary":"p95 is above 2 s"},"alerts":[{` + firing + `}]}`,
			"🔥 *Lag* p95 is above 2 s · since 22 Dec 08:41 UTC · http://am:9093/#/alerts?receiver=ops"},
		{"it ends", `{` + common + `"commonAnnotations":{"summary":"p95 is above 2 s"},"alerts":[{` + over + `}]}`,
			"✅ *Lag* p95 is above 2 s · after 4 minutes · http://am:9093/#/alerts?receiver=ops"},
		{"one of two ends", `{` + common + `"alerts":[{` + over + `,"labels":{"alertname":"Lag","job":"api","instance":"a"}},{` + firing + `,"labels":{"alertname":"Lag","job":"api","instance":"b"},"annotations":{"summary":"b is slow.","description":"p95 is 3 s\nCall ada"}}]}`,
			"🔥 *Lag* job=api · 1 of 2 alerts · since 22 Dec 08:41 UTC · http://am:9093/#/alerts?receiver=ops\n🔥 b is slow: p95 is 3 s\n✅ instance=a"},
		{"12 alerts with different names", `{"groupKey":"g","alerts":[` + strings.Repeat(`{`+firing+`,"labels":{"alertname":"Lag","instance":"a"}},`, 11) + `{` + firing + `}]}`,
			"🔥 *Alerts* · 12 alerts · since 22 Dec 08:41 UTC" + strings.Repeat("\n🔥 *Lag* instance=a", 10) + "\nand 2 more"},
		{"Grafana", `{"receiver":"px","version":"1","groupKey":"{}:{alertname=\"Lag\"}","title":"[FIRING:1] Lag","message":"**Firing**","externalURL":"http://g/","commonLabels":{"alertname":"Lag","grafana_folder":"api"},"commonAnnotations":{},"alerts":[{` + firing + `,"labels":{"alertname":"Lag","grafana_folder":"api"},"generatorURL":"http://g/alerting/grafana/1/view","silenceURL":"http://g/alerting/silence/new?x","dashboardURL":"http://g/d/1","panelURL":"http://g/d/1?viewPanel=2","values":{"A":3}}]}`,
			"🔥 *Lag* grafana_folder=api · since 22 Dec 08:41 UTC · http://g/d/1?viewPanel=2"},
		{"the sender has only heard of the end", `{` + common + `"alerts":[{"status":"resolved","startsAt":"2026-12-22T08:45:00Z","endsAt":"2026-12-22T08:45:00Z"}]}`,
			"✅ *Lag* job=api · http://am:9093/#/alerts?receiver=ops"},
	} {
		t.Run(test.about, func(t *testing.T) {
			n := read(t, post("/hook/S"), []byte(test.body))
			if n.Text != test.want || len(n.Group) != 16 || n.Fires != strings.HasPrefix(test.want, "🔥") {
				t.Errorf("Group %q, Fires %v, and people see\n%s\nwant\n%s", n.Group, n.Fires, n.Text, test.want)
			}
		})
	}
}

func TestSomebodyHasTheAlerts(t *testing.T) {
	const red = "🔥 *Lag* x · since 22 Dec 08:41 UTC · http://am/#/alerts\n🔥 a"
	taken := Notice{Text: red}.TakenBy("bob")
	taken = Notice{Text: taken}.TakenBy("ada")
	if want := "🔥 *Lag* x · since 22 Dec 08:41 UTC · ada has it · http://am/#/alerts\n🔥 a"; taken != want {
		t.Errorf("got %q, want %q", taken, want)
	}
	at := func(clock string) time.Time {
		moment, err := time.Parse(time.DateTime, "2026-12-22 "+clock)
		if err != nil {
			t.Fatal(err)
		}
		return moment
	}
	for _, test := range []struct {
		about string
		next  Notice
		want  string
	}{
		{"another alert joins", Notice{Fires: true, Text: "🔥 *Lag* y · since 22 Dec 08:41 UTC"}, "🔥 *Lag* y · since 22 Dec 08:41 UTC · ada has it"},
		{"all is well", Notice{Text: "✅ *Lag* · after 4 minutes · http://am", Since: at("08:41:00"), over: at("08:45:00")}, "✅ *Lag* · after 4 minutes · http://am"},
		{"the first alert had ended before", Notice{Text: "✅ *Lag* · after 1 minute · http://am", Since: at("08:49:30"), over: at("08:50:00")}, "✅ *Lag* · after 9 minutes · http://am"},
		{"its beginning is not known", Notice{Text: "✅ *Lag* · http://am", Since: at("08:50:00"), over: at("08:50:00")}, "✅ *Lag* · after 9 minutes · http://am"},
	} {
		if got := test.next.Replacing(taken, at("08:41:30")); got != test.want {
			t.Errorf("%s: got %q, want %q", test.about, got, test.want)
		}
	}
}
