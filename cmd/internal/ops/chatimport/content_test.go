package chatimport

import (
	"testing"

	"positivity-exchange/cmd/internal/ops/chatimport/source"
	"positivity-exchange/cmd/internal/ops/chatimport/source/sourcetest"
)

const threadReplies = `
	{"user": "U1", "ts": "1601000003.000000", "thread_ts": "1601000001.000000", "text": "in the huddle"},
	{"user": "U1", "ts": "1601000004.000000", "thread_ts": "1601000002.000000", "text": "below the deleted"}`

const threadRoots = `
	{"user": "USLACKBOT", "ts": "1601000001.000000", "subtype": "huddle_thread", "text": ""},
	{"user": "USLACKBOT", "ts": "1601000002.000000", "subtype": "tombstone", "text": "This message was deleted."},`

func TestSlackContentIsImportedOrCounted(t *testing.T) {
	log := newLog(t)
	s := slackJob(t, sourcetest.Export{
		"channels.json": `[{"id": "C1", "name": "general"}, {"id": "C2", "name": "café_été"}, {"id": "C3", "name": "empty"},
			{"id": "C4", "name": "開発-2025", "topic": {"value": "plans"}}]`,
		"empty/2020-09-25.json": "[" + threadRoots + threadReplies + "]",
		"general/2020-09-25.json": `[
			{"user": "U1", "ts": "1601000005.000000", "text": "see <https://a.slack.com/archives/C3/p1601000003000000?cid=C3>."},
			{"user": "U1", "ts": "1601000006.000000", "text": "<https://a.slack.com/archives/G1/p1600000010000000>"},
			{"user": "U1", "ts": "1601000007.000000", "text": "prices", "blocks": [{"type": "hologram"},
				{"type": "table", "rows": [[{"type": "raw_text", "text": "Bolt"}, {"type": "raw_number", "value": 47, "text": "47"}]]}]},
			{"user": "U1", "ts": "1601000008.000000", "files": [{"name": "Budget", "is_external": true, "external_url": "https://a.org/b"}]},
			{"user": "U1", "ts": "1601000009.000000", "attachments": [{"is_share": true, "files": [{"id": "F1", "name": "again.txt"}]}]}]`,
	}, "").mustRun(t, log)
	expect(t, dump(t, log), "2025 plans\n  1 px: title=開発-2025", "#1: in the huddle", "#2: below the deleted", `"changed":"deleted"`,
		`"in_thread":true`,
		"see #empty/3.", "archives/G1/", "Bolt | 47", "Budget https://a.org/b", "[file] again.txt")
	if s.Omitted[omitUnknown] != 1 || s.Omitted[omitSlackLinks] != 1 {
		t.Errorf("got %q, want one unknown block and one unconverted link", s.Lines())
	}
}

// Earlier releases imported replies without these roots.
func TestRootsAreNotAddedAfterTheirReplies(t *testing.T) {
	log := newLog(t)
	slackJob(t, sourcetest.Export{"empty/2020-09-25.json": "[" + threadReplies + "]"}, "").mustRun(t, log)
	s := slackJob(t, sourcetest.Export{"empty/2020-09-25.json": "[" + threadRoots + threadReplies + "]"}, "").mustRun(t, log)
	if s.Imported != 0 {
		t.Errorf("got %q, want nothing imported", s.Lines())
	}
}

func TestUnknownContentOfDiscordAndMattermostIsCounted(t *testing.T) {
	discord := func(fields string) sourcetest.Export {
		return sourcetest.Export{"general [1].json": `{"guild": {"id": "9"},
			"channel": {"id": "1", "type": "GuildTextChat", "name": "general"},
			"messages": [{"id": "2", "type": "Default", "timestamp": "2020-09-13T12:00:00Z", "content": "hi",
				"author": {"id": "3", "name": "ada"}, ` + fields + `}]}`}
	}
	mattermost := func(fields string) sourcetest.Export {
		return sourcetest.Export{"import.jsonl": `{"type": "version", "version": 1}
{"type": "channel", "channel": {"team": "red", "name": "general", "type": "O"}}
{"type": "user", "user": {"username": "ada"}}
{"type": "post", "post": {"team": "red", "channel": "general", "user": "ada", "message": "hi", ` +
			`"create_at": 1600000001000, ` + fields + "}}\n"}
	}
	formats := map[string]func(string) sourcetest.Export{source.Discord: discord, source.Mattermost: mattermost}
	plans := map[string]string{source.Discord: "channel:1,general,public\n"}
	for _, c := range []struct {
		format, fields string
		want           int
	}{
		{source.Discord, `"poll": null, "embeds": [{"title": "text", "image": null}]`, 0},
		{source.Discord, `"poll": {}`, 1},
		{source.Discord, `"components": [{}, {}]`, 2},
		{source.Discord, `"embeds": [{"image": {}, "video": {}}]`, 2},
		{source.Discord, `"embeds": [{"image": {}, "images": [{}, {}]}]`, 2},
		{source.Discord, `"forwardedMessage": {"poll": {}}`, 1},
		{source.Mattermost, `"props": {"attachments": null}`, 0},
		{source.Mattermost, `"props": {"attachments": "not a list"}`, 1},
		{source.Mattermost, `"type": "custom_poll"`, 1},
		{source.Mattermost, `"type": "custom_poll", "props": {"attachments": [{"text": "lunch?"}]}`, 0},
	} {
		j := job{format: c.format, path: formats[c.format](c.fields).Dir(t), plan: keepPublic + plans[c.format]}
		s := j.mustRun(t, newLog(t))
		if s.Imported != 1 || s.Omitted[omitUnknown] != c.want {
			t.Errorf("%s, %s: got %q, want one message and %d unknown parts", c.format, c.fields, s.Lines(), c.want)
		}
	}
}
