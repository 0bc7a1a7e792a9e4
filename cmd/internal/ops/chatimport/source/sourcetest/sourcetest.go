// Package sourcetest provides small exports of Slack, Discord and Mattermost for tests.
package sourcetest

import (
	"archive/zip"
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// Export holds the content of an export's files by name.
type Export map[string]string

// With returns a copy of the export with files added or replaced.
func (e Export) With(files Export) Export {
	all := maps.Clone(e)
	maps.Copy(all, files)
	return all
}

// Dir writes the export to a new directory, and returns its path.
func (e Export) Dir(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	for name, content := range e {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// Zip writes the export to a new zip file, and returns its path. Like Slack, it does not mark names as UTF-8.
func (e Export) Zip(t testing.TB) string {
	t.Helper()
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for _, name := range slices.Sorted(maps.Keys(e)) {
		w, err := z.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, NonUTF8: true})
		if err == nil {
			_, err = w.Write([]byte(e[name]))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(Export{"export.zip": b.String()}.Dir(t), "export.zip")
}

// Slack returns an export with every kind of conversation. Its times are in September 2020.
func Slack() Export {
	return Export{
		"users.json": `[
			{"id": "U1", "name": "ada", "profile": {"real_name": "Ada Lovelace", "email": "ada@example.org"}},
			{"id": "U2", "name": "bob"},
			{"id": "U3", "name": "José.G", "real_name": "José García"},
			{"id": "U4", "name": "b0b"},
			{"id": "U5", "name": "gone", "deleted": true},
			{"id": "U6", "name": "visitor", "is_restricted": true}]`,
		"channels.json": `[
			{"id": "C1", "name": "general", "created": "1590000000", "creator": "U1", "members": ["U1", "U2", "U3"],
				"topic": {"value": ""}, "purpose": {"value": "News &amp;\nviews"}},
			{"id": "C2", "name": "café_été", "creator": "U5", "members": ["U2"], "is_archived": true},
			{"id": "C3", "name": "empty", "members": null}]`,
		"groups.json": `[{"id": "G1", "name": "board", "creator": "U5", "members": ["U5", "U1", "U3"]}]`,
		"mpims.json":  `[{"id": "G2", "name": "mpdm-ada--bob--jose-1", "members": ["U1", "U2", "U3"]}]`,
		"dms.json":    `[{"id": "D1", "members": ["U2", "U1"]}, {"id": "D2", "members": ["U1", "U1"]}, {"id": "D3", "members": ["U2", "U3"]}]`,
		"general/2020-09-13.json": `[
			{"user": "U2", "ts": "1600000002.000000", "text": "fixed\r\ntypo", "edited": {"user": "U2"}, "pinned_to": ["C1"]},
			{"user": "U1", "ts": "1600000001.000100", "thread_ts": "1600000001.000100", "text": "hello <@U3> in <#C2|> and <#G1>",
				"blocks": [{"type": "rich_text", "elements": [{"type": "rich_text_section", "elements": [{"type": "text", "text": "hello"}]}]}],
				"reactions": [{"name": "+1::skin-tone-2", "users": ["U2", "U3"], "count": 3}, {"name": "ourlogo", "users": ["U2"], "count": 1}]},
			{"user": "U2", "ts": "1600000000.000000", "subtype": "channel_join", "text": "<@U2> has joined the channel"},
			{"bot_id": "B1", "username": "CI", "subtype": "bot_message", "ts": "1600000003.000000", "text": "",
				"attachments": [{"title": "Build passed", "text": "by <@U1>", "color": "good"}]},
			{"user": "U2", "ts": "1600000004.000000", "text": "the notes", "files": [
				{"id": "F1", "name": "notes.txt", "size": 5, "url_private": "https://files.slack.com/F1?t=xoxe-secret"},
				{"id": "F2", "name": "lost.png", "size": 7, "url_private": "https://files.slack.com/F2?t=xoxe-secret"}]},
			{"user": "U9", "ts": "1600000005.000000", "thread_ts": "1500000000.000000", "text": "orphan"},
			{"user": "U2", "ts": "1600000006.000000", "text": 7},
			{"user": "U3", "ts": "1600200000.000000", "thread_ts": "1600000001.000100", "subtype": "thread_broadcast", "text": "late reply"}]`,
		"general/2020-09-15.json": `[
			{"user": "U3", "ts": "1600200000.000000", "thread_ts": "1600000001.000100", "subtype": "thread_broadcast", "text": "late reply"}]`,
		"café_été/2020-09-13.json":              `[{"user": "U5", "ts": "1600000002.000000", "text": "old"}]`,
		"board/2020-09-13.json":                 `[{"user": "U1", "ts": "1600000010.000000", "text": "secret plans"}]`,
		"mpdm-ada--bob--jose-1/2020-09-13.json": `[{"user": "U3", "ts": "1600000011.000000", "text": "lunch?"}]`,
		"D1/2020-09-13.json":                    `[{"user": "U2", "ts": "1600000012.000000", "text": "psst"}]`,
		"D2/2020-09-13.json":                    `[{"user": "U1", "ts": "1600000013.000000", "text": "to do"}]`,
		"unlisted/2020-09-13.json":              `[{"user": "U1", "ts": "1600000014.000000", "text": "hidden"}]`,
		"__uploads/F1/notes.txt":                "notes",
	}
}

// Discord returns an export with a channel in two parts, a thread, a forum post and a direct conversation.
func Discord() Export {
	const (
		ada     = `{"id": "11", "name": "ada", "nickname": "Ada L"}`
		bob     = `{"id": "12", "name": "bob.k", "nickname": "Ada"}`
		bot     = `{"id": "13", "name": "Helper", "isBot": true}`
		general = `{"guild": {"id": "1"}, "channel": {"id": "100", "type": "GuildTextChat", "categoryId": "9", "name": "general", "topic": "chat"}, "messages": [`
		root    = `{"id": "201", "type": "Default", "timestamp": "2020-09-13T14:00:02+02:00", "content": "a question", "author": ` + bob + `}`
	)
	return Export{
		"general [100].json": general + root + `,
			{"id": "200", "type": "Default", "timestamp": "2020-09-13T12:00:01.5+00:00", "content": "hi @Ada L, *really* **now**", "isPinned": true,
				"author": ` + bob + `, "mentions": [` + bob + `,` + ada + `],
				"reactions": [{"emoji": {"id": "", "name": "🎉"}, "count": 1, "users": [` + ada + `]}, {"emoji": {"id": "5", "name": "logo"}, "count": 2}],
				"attachments": [{"url": "media\\a b-0123456789abcdef.txt", "fileName": "a b.txt", "fileSizeBytes": 3}]},
			{"id": "202", "type": "GuildMemberJoin", "timestamp": "2020-09-13T12:00:03Z", "content": "Joined the server.", "author": ` + ada + `}]}`,
		"general [100] [part 2].json": general + `
			{"id": "203", "type": "Reply", "timestamp": "2020-09-13T12:00:04Z", "timestampEdited": "2020-09-13T13:00:00Z", "content": "yes",
				"author": ` + ada + `, "reference": {"messageId": "200"}},
			{"id": "204", "type": "20", "timestamp": "2020-09-13T12:00:05Z", "content": "", "author": ` + bot + `,
				"embeds": [{"title": "Status", "url": null, "fields": [{"name": "Load", "value": "low", "isInline": true}], "images": []}]}]}`,
		"thread [201].json": `{"guild": {}, "channel": {"id": "201", "type": "GuildPublicThread", "categoryId": "100", "name": "Help"}, "messages": [` + root + `,
			{"id": "205", "type": "Default", "timestamp": "2020-09-13T12:00:06Z", "content": "an answer", "author": ` + ada + `}]}`,
		"post [301].json": `{"guild": {}, "channel": {"id": "301", "type": "GuildPublicThread", "categoryId": "300", "category": "forum", "name": "Idea"}, "messages": [
			{"id": "302", "type": "Default", "timestamp": "2020-09-13T12:00:07Z", "content": "first", "author": ` + ada + `},
			{"id": "303", "type": "Default", "timestamp": "2020-09-13T12:00:08Z", "content": "second", "author": ` + bob + `}]}`,
		"direct [400].json": `{"guild": {}, "channel": {"id": "400", "type": "DirectTextChat", "name": "ada"}, "messages": [
			{"id": "401", "type": "Default", "timestamp": "2020-09-13T12:00:09Z", "content": "psst", "author": ` + ada + `}]}`,
		"media/a b-0123456789abcdef.txt": "abc",
	}
}

// Mattermost returns an export with two teams, and two messages that differ only in their text.
func Mattermost() Export {
	return Export{
		"import.jsonl": `{"type": "version", "version": 1}
{"type": "channel", "channel": {"team": "red", "name": "town-square", "type": "O", "purpose": "talk"}}
{"type": "channel", "channel": {"team": "blue", "name": "town-square", "type": "P"}}
{"type": "user", "user": {"username": "ada.l", "first_name": "Ada", "last_name": "L", "teams": [{"name": "blue", "channels": [{"name": "town-square"}]}]}}
{"type": "user", "user": {"username": "bob", "teams": [{"name": "blue", "channels": [{"name": "town-square", "roles": "channel_admin"}]}]}}
{"type": "post", "post": {"team": "red", "channel": "town-square", "user": "bob", "type": "system_join_channel", "message": "joined", "create_at": 1600000000000}}
{"type": "post", "post": {"team": "red", "channel": "town-square", "user": "bob", "message": "hi @ada.l.\u0001", "create_at": 1600000001000}}
{"type": "post", "post": {"team": "red", "channel": "town-square", "user": "bob", "message": "\u001b[32mtwin\u001b[0m", "create_at": 1600000001000, ` +
			`"reactions": [{"user": "ada.l", "emoji_name": "rocket"}], ` +
			`"replies": [{"user": "ada.l", "message": "", "create_at": 1600000002000, "attachments": [{"path": "2020/teams/x/a.txt"}]}]}}
{"type": "post", "post": {"team": "blue", "channel": "town-square", "user": "ada.l", "message": "private", "create_at": 1600000003000}}
{"type": "direct_post", "direct_post": {"channel_members": ["bob", "ada.l"], "user": "bob", "message": "psst", "create_at": 1600000004000}}
{"type": "direct_post", "direct_post": {"channel_members": ["ada.l", "bob"], "user": "ada.l", "message": "what?", "create_at": 1600000005000}}
`,
		"data/2020/teams/x/a.txt": "abc",
		"data/upload.jsonl":       `{"type": "version"}`,
	}
}
