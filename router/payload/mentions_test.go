package payload

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func readPost(t *testing.T, body string) Notice {
	t.Helper()
	n, err := Read(httptest.NewRequest(http.MethodPost, "/", nil), []byte(body))
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func TestSlackMentionsKeepTheirMeaning(t *testing.T) {
	const richText = `{"blocks": [{"type": "rich_text", "elements": [{"type": "rich_text_section", "elements": [%s]}]}]}`
	for _, c := range []struct {
		body, want string
		broadcasts bool
	}{
		{`{"text": "<@bob> failed"}`, "@bob failed", false},
		{`{"text": "cc<@bob><@cy>now"}`, "cc @bob @cy now", false},
		{`{"text": "<@U024BE7LH|bob> <@cy|Cy Young>"}`, "@bob @cy", false},
		{`{"text": "<@U024BE7LH> <@U1|Priya Sharma>"}`, "U024BE7LH Priya Sharma", false},
		{`{"text": "<!subteam^S12|@oncall> <!subteam^design>"}`, "@oncall @design", false},
		{`{"text": "\u003c!here|here\u003e look"}`, "@here look", true},
		{`{"attachments": [{"text": "<!channel>"}]}`, "@channel", true},
		{`{"text": "@channel &lt;!here&gt;"}`, "@channel <!here>", false},
		{fmt.Sprintf(richText, `{"type": "user", "user_id": "bob"}`), "@bob", false},
		{fmt.Sprintf(richText, `{"type": "broadcast", "range": "here"}`), "@here", true},
	} {
		if n := readPost(t, c.body); n.Text != c.want || n.Broadcasts != c.broadcasts {
			t.Errorf("%s: got %q and Broadcasts %v, want %q and %v", c.body, n.Text, n.Broadcasts, c.want, c.broadcasts)
		}
	}
}

func TestEditedAlertKeepsItsMentionsAndLinks(t *testing.T) {
	const alert = `{"version": "4", "groupKey": "g", "receiver": "r", "status": %[1]q, "alerts": [{"status": %[1]q,
		"labels": {"alertname": "DiskFull"}, "annotations": {%s}, "startsAt": "2026-03-01T02:09:00Z"}]}`
	first := readPost(t, fmt.Sprintf(alert, "firing", `"summary": "@oncall look", "runbook": "ask @bob, see https://e.org/disks", "value": "97"`))
	plan := first.Alerts.Plan(nil)
	stored := AlertMessage{Seq: 1, Key: plan.Key, Text: plan.Text}
	for i, status := range []string{"firing", "firing", "resolved"} {
		edit, isEdited := readPost(t, fmt.Sprintf(alert, status, "")).Alerts.Plan([]AlertMessage{stored}).Edits[1]
		if isRepeated := i == 1; isEdited == isRepeated {
			t.Fatalf("notification %d edits the message to %q", i, edit)
		}
		if isEdited {
			stored.Text = edit
		}
		if _, got, _ := strings.Cut(stored.Text, "\n"); got != "@oncall\nrunbook: ask @bob, see https://e.org/disks" {
			t.Errorf("after notification %d, the message is %q", i, stored.Text)
		}
	}
}
