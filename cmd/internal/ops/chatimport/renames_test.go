package chatimport

import (
	"fmt"
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/ops/chatimport/source"
	"positivity-exchange/cmd/internal/ops/chatimport/source/sourcetest"
)

// firstExport has the names in braces, which a test replaces. The user quiet has no messages.
const firstExport = `{"type": "version", "version": 1}
{"type": "channel", "channel": {"team": "{acme}", "name": "{lobby}", "type": "O"}}
{"type": "channel", "channel": {"team": "{acme}", "name": "{board}", "type": "P"}}
{"type": "user", "user": {"username": "ada", "email": "1@example.org"}}
{"type": "user", "user": {"username": "{bea}", "email": "2@example.org"}}
{"type": "user", "user": {"username": "{cal}", "email": "{3}@example.org", "teams": [{"name": "{acme}", "channels": [{"name": "{board}"}]}]}}
{"type": "user", "user": {"username": "{quiet}", "email": "4@example.org"}}
{"type": "post", "post": {"team": "{acme}", "channel": "{lobby}", "user": "{bea}", "message": "same time", "create_at": 1600000001000}}
{"type": "post", "post": {"team": "{acme}", "channel": "{lobby}", "user": "{cal}", "message": "hi @ada", "create_at": 1600000001000, "replies": [{reply}]}}
{"type": "post", "post": {"team": "{acme}", "channel": "{board}", "user": "{cal}", "message": "secret", "create_at": 1600000002000}}
{"type": "direct_post", "direct_post": {"channel_members": ["ada", "{cal}"], "user": "{cal}", "message": "psst", "create_at": 1600000003000}}
{"type": "direct_post", "direct_post": {"channel_members": ["ada", "{bea}", "{cal}"], "user": "ada", "message": "lunch?", "create_at": 1600000004000}}
`

const laterPosts = `
{"type": "post", "post": {"team": "{acme}", "channel": "{board}", "user": "{cal}", "message": "later", "create_at": 1600000012000}}
{"type": "direct_post", "direct_post": {"channel_members": ["ada", "{cal}"], "user": "ada", "message": "to cal", "create_at": 1600000013000}}
{"type": "direct_post", "direct_post": {"channel_members": ["ada", "{bea}"], "user": "ada", "message": "to bea", "create_at": 1600000013000}}
{"type": "direct_post", "direct_post": {"channel_members": ["ada", "{bea}", "{cal}"], "user": "{bea}", "message": "yes", "create_at": 1600000014000}}
`

const laterReply = `{"user": "{bea}", "message": "hi @{cal}", "create_at": 1600000011000, "reactions": [{"user": "{quiet}", "emoji_name": "+1_dark_skin_tone"}]}`

// mattermostJob replaces the given names in braces, and removes the braces from the others.
func mattermostJob(t *testing.T, planLines, export string, renames ...string) job {
	for _, name := range []string{"acme", "lobby", "board", "bea", "cal", "quiet", "3"} {
		renames = append(renames, "{"+name+"}", name)
	}
	export = strings.NewReplacer(renames...).Replace(strings.Replace(export, "{reply}", "", 1))
	return job{format: source.Mattermost, path: sourcetest.Export{"import.jsonl": export}.Dir(t), plan: keepPublic + planLines}
}

func TestRenamesInMattermostChangeNothing(t *testing.T) {
	const emails = "user:bea,bea,import,2@example.org\nuser:cal,cal,import,3@example.org\nuser:quiet,quiet,import,4@example.org\n"
	secondExport := strings.Replace(firstExport, "{reply}", laterReply, 1) + laterPosts
	importBoth := func(t *testing.T, planLines string, renames ...string) (string, *Summary) {
		log := newLog(t)
		mattermostJob(t, "", firstExport).mustRun(t, log)
		second := mattermostJob(t, planLines, secondExport, renames...)
		s := second.mustRun(t, log)
		if again := second.mustRun(t, log); again.Imported+again.Accounts > 0 {
			t.Errorf("the repeated import did %q", again.Lines())
		}
		return dump(t, log), s
	}
	want, _ := importBoth(t, "")
	expect(t, want, `"answers":`, "hi @cal", "quiet", "👍")
	for name, c := range map[string]struct {
		plan    string
		renames []string
	}{
		"a user":                   {emails, []string{"{cal}", "aaron"}},
		"a user without a plan":    {"", []string{"{cal}", "calvin"}},
		"a user and the address":   {emails, []string{"{cal}", "calvin", "{3}", "new"}},
		"a user without messages":  {emails, []string{"{quiet}", "silent"}},
		"two users swap":           {emails, []string{"{cal}", "bea", "{bea}", "cal"}},
		"two users without a plan": {"", []string{"{cal}", "bea", "{bea}", "cal"}},
		"a channel":                {"channel:acme/lobby,lobby,import\n", []string{"{lobby}", "hall"}},
		"an edit and a channel":    {"", []string{"{board}", "council", `"secret"`, `"changed", "edit_at": 1`}},
		"two channels swap":        {"", []string{"{lobby}", "board", "{board}", "lobby"}},
		"the team and a user":      {"", []string{"{acme}", "apex", "{cal}", "calvin"}},
	} {
		t.Run(name, func(t *testing.T) {
			got, s := importBoth(t, c.plan, c.renames...)
			if got != want || s.Accounts > 0 {
				t.Errorf("got %q and\n%s\nwant\n%s", s.Lines(), got, want)
			}
		})
	}
}

func TestNewcomersDoNotInheritFormerMattermostNames(t *testing.T) {
	log := newLog(t)
	mattermostJob(t, "", firstExport).mustRun(t, log)
	second := mattermostJob(t, "", firstExport+`{"type": "user", "user": {"username": "cal"}}
{"type": "channel", "channel": {"team": "acme", "name": "board", "type": "O", "deleted_at": 1600000030000}}
{"type": "post", "post": {"team": "acme", "channel": "board", "user": "cal", "message": "new here", "create_at": 1600000002000}}
{"type": "direct_post", "direct_post": {"channel_members": ["ada", "cal"], "user": "cal", "message": "hello", "create_at": 1600000021000}}
{"type": "direct_post", "direct_post": {"channel_members": ["ada", "bea", "cal"], "user": "cal", "message": "all", "create_at": 1600000022000}}`,
		"{cal}", "calvin", "{board}", "council")
	for _, want := range []string{"3 messages, 1 accounts, 3 rooms", "0 messages, 0 accounts, 0 rooms"} {
		s := second.mustRun(t, log)
		if got := fmt.Sprintf("%d messages, %d accounts, %d rooms", s.Imported, s.Accounts, s.PublicRooms+s.PrivateRooms); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	expect(t, dump(t, log), "ada+cal-2\n  1 cal-2: hello", "board-2\n", "archived=yes", "cal-2: new here", "cal-2: all")
}

func TestUncertainMattermostRenamesRequireAChoice(t *testing.T) {
	const first = firstExport + `{"type": "direct_post", "direct_post": {"channel_members": ["ada", "quiet"], "user": "ada", "message": "hi", "create_at": 1600000005000}}
`
	newAddress := strings.Replace(first, "4@example.org", "new@example.org", 1)
	const oldAddress = "user:quiet,quiet,import,4@example.org\n"
	for name, c := range map[string]struct{ plan, export, question, answer string }{
		"another address": {oldAddress, newAddress, "user:quiet had the address", "user:quiet--2,quiet,merge,new@example.org\n"},
		"a skipped channel": {
			"channel:acme/hr,hr,skip\n", first + `{"type": "channel", "channel": {"team": "acme", "name": "people", "type": "O"}}`,
			"a skipped channel", "channel:acme/people,people,skip\n",
		},
	} {
		t.Run(name, func(t *testing.T) {
			log := newLog(t)
			mattermostJob(t, "", first).mustRun(t, log)
			want := dump(t, log)
			s, err := mattermostJob(t, c.plan, c.export).run(t, log)
			if err != nil || len(s.Questions) != 1 || !strings.Contains(fmt.Sprint(s.Questions), c.question) {
				t.Fatalf("got %+v and %v, want a question with %q", s, err, c.question)
			}
			mattermostJob(t, c.plan+c.answer, c.export).mustRun(t, log)
			if got := dump(t, log); got != want {
				t.Errorf("after the answer, got\n%s\nwant\n%s", got, want)
			}
		})
	}
}

func TestSlackBotNameMayHaveSpaces(t *testing.T) {
	log := newLog(t)
	posts := sourcetest.Export{"general/2020-09-20.json": `[{"username": "Build Bot", "ts": "1600600000.000000", "text": "done"}]`}
	slackJob(t, posts, "").mustRun(t, log)
	expect(t, dump(t, log), "build-bot: done")
}
