package chatimport

import (
	"strconv"
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/ops/chatimport/source"
	"positivity-exchange/cmd/internal/ops/chatimport/source/sourcetest"
)

func TestUnchangedNamesWinAndRenamesAreListed(t *testing.T) {
	export := sourcetest.Export{
		"users.json": `[{"id": "U1", "name": "bob.k"}, {"id": "U2", "name": "bob-k"}, {"id": "U3", "name": "José"}]`,
		"channels.json": `[{"id": "C1", "name": "meetup-"}, {"id": "C2", "name": "meetup"}, {"id": "C3", "name": "日本語"},
			{"id": "C4", "name": "dev_ops"}]`,
	}
	s := job{format: source.Slack, path: export.Zip(t), plan: keepPublic}.mustRun(t, newLog(t))
	expect(t, strings.Join(s.Lines(), "\n"), `renamed: user "bob.k" to bob-k-2`, `channel "meetup-" to meetup-2`, `channel "日本語" to c3`)
	if len(s.Renamed) != 3 {
		t.Errorf("got %q", s.Renamed)
	}
}

func TestNumberedNamesLeaveRealNamesAlone(t *testing.T) {
	export := sourcetest.Export{
		"users.json": `[{"id": "U1", "name": "bob"}, {"id": "U2", "name": "Bob"}, {"id": "U3", "name": "bob-2"}]`,
		"channels.json": `[{"id": "C1", "name": "general"}, {"id": "C2", "name": "General"}, {"id": "C3", "name": "general-2"},
			{"id": "C4", "name": "general_3"}]`,
	}
	s := job{format: source.Slack, path: export.Zip(t), plan: keepPublic}.mustRun(t, newLog(t))
	expect(t, strings.Join(s.Lines(), "\n"), `user "Bob" to bob-3`, `channel "General" to general-4`)
	if len(s.Renamed) != 2 {
		t.Errorf("got %q", s.Renamed)
	}
}

func TestDiscordMediaFolderIsFoundBesideTheChannels(t *testing.T) {
	for _, link := range []string{
		"../media/files/a.txt", "media/files/a.txt", "/home/ada/export/media/files/a.txt", `C:\export\media\files\a.txt`,
	} {
		export := sourcetest.Export{
			"export/media/files/a.txt": "hello",
			"export/channels/a.json": `{"guild": {}, "channel": {"id": "1", "name": "bugs"}, "messages": [
				{"id": "3", "timestamp": "2020-09-13T12:00:00Z", "author": {"id": "9", "name": "ada"},
				"attachments": [{"fileName": "a.txt", "fileSizeBytes": 5, "url": ` + strconv.Quote(link) + `}]}]}`,
		}
		log := newLog(t)
		job{format: source.Discord, path: export.Zip(t), plan: keepPublic + "channel:1,bugs,public"}.mustRun(t, log)
		if got := dump(t, log); !strings.Contains(got, "[file] a.txt") {
			t.Errorf("with the link %s: got\n%s", link, got)
		}
	}
}

func TestUndecidedRoomsCountAsNeitherPublicNorPrivate(t *testing.T) {
	s, err := job{format: source.Discord, path: sourcetest.Discord().Zip(t), plan: keepPublic}.run(t, nil)
	if err != nil || s.UndecidedRooms != 2 || s.PublicRooms+s.PrivateRooms != 0 {
		t.Errorf("got %+v, %v", s, err)
	}
}

func TestMattermostChannelsAreResolvedWithinTheirTeam(t *testing.T) {
	export := sourcetest.Mattermost()
	export["import.jsonl"] += `{"type": "post", "post": {"team": "red", "channel": "town-square", "user": "bob", "create_at": 1600000006000,
			"message": "see ~town-square, ~5 times"}}
		{"type": "direct_post", "direct_post": {"channel_members": [], "user": "bob", "message": "lost", "create_at": 1600000007000}}`
	log := newLog(t)
	s := job{format: source.Mattermost, path: export.Zip(t), plan: keepPublic}.mustRun(t, log)
	expect(t, dump(t, log), "red-town-square talk\n", "blue-town-square~\n", "see #red-town-square, ~5 times")
	expect(t, strings.Join(s.Problems, "\n"), "nor the members of a direct conversation")
}

func TestThreadStarterIsImportedUnlessEmpty(t *testing.T) {
	export := sourcetest.Export{"a.json": `{"guild": {}, "channel": {"id": "2", "type": "11", "categoryId": "1", "name": "Bug"}, "messages": [
		{"id": "3", "type": "21", "timestamp": "2020-09-13T12:00:00Z", "content": "", "author": {"id": "9", "name": "ada"}},
		{"id": "4", "type": "ThreadStarterMessage", "timestamp": "2020-09-13T12:00:01Z", "content": "it fails", "author": {"id": "9"}}]}`}
	log := newLog(t)
	s := job{format: source.Discord, path: export.Zip(t), plan: keepPublic + "channel:1,bugs,public"}.mustRun(t, log)
	if s.Imported != 1 {
		t.Errorf("got %q", s.Lines())
	}
	expect(t, dump(t, log), "it fails")
}

func TestNamelessSlackFilesAreDescribed(t *testing.T) {
	log := newLog(t)
	slackJob(t, sourcetest.Export{"general/2020-09-20.json": `[{"user": "U1", "ts": "1600600000.000000",
		"files": [{"id": "F8", "mode": "tombstone"}, {"id": "F9", "mode": "hidden_by_limit"}]}]`}, "").mustRun(t, log)
	expect(t, dump(t, log), "[file not imported] (deleted in Slack)", "[file not imported] (hidden by Slack's plan limit)")
}

func TestSlackJobTitlesAreImportedOnce(t *testing.T) {
	export := sourcetest.Export{
		"users.json": `[{"id": "U1", "name": "ada", "profile": {"title": "Head of\nDesign"}},
			{"id": "U2", "name": "bob", "profile": {"title": "\u202einvalid"}}]`,
		"channels.json": `[{"id": "C1", "name": "tea"}]`,
	}
	j, log := job{format: source.Slack, path: export.Zip(t), plan: keepPublic}, newLog(t)
	j.mustRun(t, log)
	j.mustRun(t, log)
	if got := dump(t, log); strings.Count(got, "Head of Design") != 1 || strings.Contains(got, "invalid") {
		t.Errorf("got %s, want only ada's title, once", got)
	}
}
