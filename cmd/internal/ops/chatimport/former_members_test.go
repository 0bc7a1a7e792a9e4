package chatimport

import (
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/ops/chatimport/source"
	"positivity-exchange/cmd/internal/ops/chatimport/source/sourcetest"
	"positivity-exchange/comms"
)

func TestLaterImportAsksAboutFormerMembers(t *testing.T) {
	const users = `[{"id": "U1", "name": "ada"}, {"id": "U2", "name": "bob"}, {"id": "U3", "name": "cy"}, {"id": "U4", "name": "di"}]`
	first := sourcetest.Export{
		"users.json":    users,
		"channels.json": "[]",
		"groups.json":   `[{"id": "G1", "name": "hr", "created": 1500000000, "creator": "U1", "members": ["U1", "U2", "U3", "U4"]}]`,
		"hr/1.json":     `[{"user": "U1", "ts": "1600000000.000000", "text": "welcome"}]`,
	}
	later := first.With(sourcetest.Export{
		"users.json":  strings.Replace(users, `"cy"`, `"cy", "deleted": true`, 1),
		"groups.json": `[{"id": "G1", "name": "hr", "created": 1500000000, "creator": "U1", "members": ["U2", "U3"]}]`,
		"hr/2.json":   `[{"user": "U2", "ts": "1600000001.000000", "text": "salaries"}]`,
	})
	const others = "member:G1/di,di,remove\n"
	for name, c := range map[string]struct {
		plan, questions, stored string
		isBlocked               bool
	}{
		"no answers": {"", "deactivated:U3 member:G1/ada member:G1/di", "", false},
		"one answer": {others, "deactivated:U3 member:G1/ada", "", false},
		"keep":       {others + "deactivated:U3,cy,keep\nmember:G1/ada,ada,keep", "", "7 px: role.di=\n  8 bob: salaries", false},
		"remove the owner": {others + "deactivated:U3,cy,block\nmember:G1/ada,ada,remove", "",
			"7 px: role.ada=\n  8 px: role.di=\n  9 px: role.bob=owner\n  10 bob: salaries", true},
	} {
		log := newLog(t)
		job{format: source.Slack, path: first.Zip(t), plan: keepPublic}.mustRun(t, log)
		before, err := readCluster(t.Context(), log)
		if err != nil {
			t.Fatal(err)
		}
		room := before.rooms[originID(source.Slack, "channel", "G1")][0].name
		mute := setting("ada", comms.FactRole+"di", comms.RoleMuted) // A muted member still reads.
		mute.Seq, mute.ID, mute.Time = 6, "mute", 1600000000_500
		store(t, log, room, mute)

		s, err := job{format: source.Slack, path: later.Zip(t), plan: keepPublic + c.plan}.run(t, log)
		if err != nil {
			t.Fatal(err)
		}
		var asked []string
		for _, question := range s.Questions {
			asked = append(asked, strings.Fields(question)[0])
		}
		if got := strings.Join(asked, " "); got != c.questions {
			t.Errorf("%s: got the questions %q, want %q", name, got, c.questions)
		}
		if strings.Contains(strings.Join(s.Lines(), "\n"), "new owner: bob of hr~") != strings.Contains(c.stored, "bob=owner") {
			t.Errorf("%s: the summary must name a new owner: %q", name, s.Lines())
		}
		stored := dump(t, log)
		if !strings.Contains(stored, c.stored) || strings.Contains(stored, "salaries") != (c.questions == "") {
			t.Errorf("%s: want %q in:\n%s", name, c.stored, stored)
		}
		if after, err := readCluster(t.Context(), log); err != nil || after.accounts.IsBlocked("cy") != c.isBlocked {
			t.Errorf("%s: want cy to be blocked: %t; error: %v", name, c.isBlocked, err)
		}
	}
}

func TestAllAdminsOfAChannelBecomeOwners(t *testing.T) {
	user := func(name, roles string) string {
		return `{"type":"user","user":{"username":"` + name + `","teams":[{"name":"acme","channels":[{"name":"pay","roles":"` + roles + `"}]}]}}`
	}
	export := sourcetest.Export{"import.jsonl": strings.Join([]string{
		`{"type":"version","version":1}`, `{"type":"channel","channel":{"team":"acme","name":"pay","type":"P"}}`,
		user("ines", "channel_admin"), user("omar", "channel_admin channel_user"), user("tess", "channel_user"),
	}, "\n")}
	log := newLog(t)
	job{format: source.Mattermost, path: export.Zip(t), plan: keepPublic}.mustRun(t, log)
	expect(t, dump(t, log), "role.ines=owner", "role.omar=owner", "role.tess=member")
}
