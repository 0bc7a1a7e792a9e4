package chatimport

import (
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/ops/chatimport/source"
	"positivity-exchange/cmd/internal/ops/chatimport/source/sourcetest"
)

func TestLaterExportWithLessAccess(t *testing.T) {
	first := sourcetest.Export{
		"users.json":    `[{"id": "U1", "name": "ada"}, {"id": "U2", "name": "bob"}, {"id": "U3", "name": "cy"}]`,
		"channels.json": `[{"id": "C1", "name": "cafe"}]`,
		"groups.json":   `[{"id": "G1", "name": "hr", "created": 1500000000, "members": ["U1", "U2"]}]`,
		"cafe/1.json":   `[{"user": "U1", "ts": "1600000000.000000", "text": "open"}]`,
	}
	later := first.With(sourcetest.Export{
		"users.json":    strings.Replace(first["users.json"], `"cy"`, `"cy", "deleted": true`, 1),
		"channels.json": "[]",
		"groups.json":   `[{"id": "G1", "name": "hr", "created": 1500000000, "members": ["U2"]}, {"id": "C1", "name": "cafe", "members": ["U2"]}]`,
		"cafe/2.json":   `[{"user": "U2", "ts": "1600000001.000000", "text": "confidential"}]`,
		"hr/2.json":     `[{"user": "U2", "ts": "1600000001.000000", "text": "salaries"}]`,
	})
	for lines, want := range map[string]string{
		"":                            "the channel is private, but was imported into a public room",
		"channel:C1,cafe,import":      "the channel is private, but was imported into a public room",
		"channel:C1,cafe,public":      "the plan puts its messages in the public room #cafe",
		"channel:C1,cafe,private:bob": "cafe~\n  1 bob: role.bob=owner\n  2 bob: confidential\n",
		"user:U2,bob,block":           "does not apply to the existing account bob",
	} {
		log := newLog(t)
		if s := (job{format: source.Slack, path: first.Zip(t), plan: keepPublic}).mustRun(t, log); len(s.Problems) > 0 {
			t.Errorf("the first import warns: %q", s.Problems)
		}
		s, err := job{format: source.Slack, path: later.Zip(t), plan: keepPublic + "deactivated:U3,cy,keep\nmember:G1/ada,ada,keep\n" + lines}.run(t, log)
		if err != nil {
			t.Fatal(err)
		}
		stored, warnings := dump(t, log), privateSuffix.ReplaceAllString(strings.Join(s.Problems, "\n"), "~")
		expect(t, strings.Join(s.Questions, "\n")+warnings+stored, want)
		if isPublic := strings.Contains(stored, "open\n  2 bob: confidential"); isPublic != strings.HasSuffix(lines, "public") {
			t.Errorf("with the plan %q, got:\n%s", lines, stored)
		}
	}
}
