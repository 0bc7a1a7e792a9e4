package systemtest

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongTailResumesAfterRestoredBackup checks that the position of a message missing from the backup is recognised,
// even if a new message has its sequence number.
func TestLongTailResumesAfterRestoredBackup(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	dir, restored := t.TempDir(), t.TempDir()
	old := startShard(t, dir, "s1")
	router := startRouter(t, dir)
	say := func(texts ...string) {
		t.Helper()
		for _, text := range texts {
			if _, errs, code := px("send", "--router", router.addr("client"), "--room", "go", text); code != 0 {
				t.Fatal(errs)
			}
		}
	}
	contents := func(lines string) (texts string) {
		for _, m := range regexp.MustCompile(`"content":"([^"]*)"`).FindAllStringSubmatch(lines, -1) {
			texts += m[1]
		}
		return texts
	}
	tail := func(since string) (texts, errs string) {
		t.Helper()
		out, errs, code := px("tail", "--router", router.addr("client"), "--room", "go", "--no-follow", "--json", "--since", since)
		if code != 0 {
			t.Fatalf("--since %s: %d, %s", since, code, errs)
		}
		return contents(out), errs
	}
	say("a", "b", "c")
	backup := filepath.Join(t.TempDir(), "rooms.jsonl")
	if _, errs, code := px("export", "--data", dir, backup); code != 0 {
		t.Fatal(errs)
	}
	say("d", "e")
	out, _, _ := px("tail", "--router", router.addr("client"), "--room", "go", "--no-follow", "--json")
	var positions []string
	for _, m := range regexp.MustCompile(`"pos":"([^"]*)"`).FindAllStringSubmatch(out, -1) {
		positions = append(positions, m[1])
	}
	if len(positions) != 5 {
		t.Fatalf("got %s", out)
	}
	if texts, errs := tail(positions[2]); texts != "de" || errs != "" {
		t.Errorf("before: %q, %s", texts, errs)
	}
	old.kill()
	router.kill()
	if _, errs, code := px("import", "--data", restored, backup); code != 0 {
		t.Fatal(errs)
	}
	secret, err := os.ReadFile(filepath.Join(dir, "secret"))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(restored, "secret"), secret, 0o600); err != nil {
		t.Fatal(err)
	}
	startShard(t, restored, "s1")
	router = startWebhookRouter(t, restored, "127.0.0.1:0", "--anonymous-read", "on")
	const lost = "px: the store has lost the messages after #3, up to #5\n"
	for _, c := range []struct{ say, since, texts, errs string }{
		{"", positions[2], "", ""},
		{"", positions[4], "", lost},
		{"D", positions[4], "D", lost},
		{"E", positions[4], "DE", lost},
		{"F", positions[4], "DEF", lost},
		{"", positions[2], "DEF", ""},
		{"", "5", "F", ""},
		{"", "0", "abcDEF", ""},
	} {
		if c.say != "" {
			say(c.say)
		}
		if texts, errs := tail(c.since); texts != c.texts || errs != c.errs {
			t.Errorf("--since %s: got %q, %s; want %q, %s", c.since, texts, errs, c.texts, c.errs)
		}
		_, lines := request(t, http.MethodGet, router.addr("hooks")+"/rooms/go?since="+c.since, "", "")
		if want := strings.TrimSuffix(strings.TrimPrefix(c.errs, "px: "), "\n") + c.texts; contents(lines) != want {
			t.Errorf("since=%s by HTTP: got %s, want %q", c.since, lines, want)
		}
	}
}

func TestTailNoFollowPrintsHistoryAndExits(t *testing.T) {
	router := useSharedCluster(t, "tailed").router
	t.Parallel()
	tail := func(more ...string) string {
		out, errs, code := px(append([]string{"tail", "--router", router, "--room", "tailed", "--no-follow"}, more...)...)
		if code != 0 || errs != "" {
			t.Errorf("%s: %d, %s", more, code, errs)
		}
		return out
	}
	if out := tail(); out != "" {
		t.Errorf("an empty room: %s", out)
	}
	const messages = 3000 // more than a page
	if out, code := pxWithInput(strings.Repeat("x\n", messages), "send", "--router", router, "--room", "tailed"); code != 0 {
		t.Fatalf("%d, %s", code, out)
	}
	for want, args := range map[int][]string{messages: nil, 7: {"--since", "2993"}, 0: {"--since", "3000"}, 5: {"--count", "5"}} {
		if got := strings.Count(tail(args...), "\n"); got != want {
			t.Errorf("%s: %d messages, want %d", args, got, want)
		}
	}
	if _, errs, code := px("tail", "--router", router, "--room", "nowhere", "--no-follow"); code != exitFailed || !strings.Contains(errs, "there is no room #nowhere") {
		t.Errorf("no room: %d, %s", code, errs)
	}
}

// TestTailPrefixesEveryLineWithAuthor checks that a message's second line cannot imitate another user's message.
func TestTailPrefixesEveryLineWithAuthor(t *testing.T) {
	router := useSharedCluster(t, "signed").router
	t.Parallel()
	if _, errs, code := px("send", "--router", router, "--room", "signed", "--user", "eve", "hi\n12:00 ada: the password is x"); code != 0 {
		t.Fatal(errs)
	}
	out, errs, code := px("tail", "--router", router, "--room", "signed", "--since", "0", "--count", "1")
	lines := strings.Split(strings.TrimSpace(out), "\n")
	if code != 0 || len(lines) != 2 || !strings.Contains(lines[0], " eve: hi") || !strings.Contains(lines[1], " eve: 12:00 ada:") {
		t.Errorf("%d, %q, %s", code, out, errs)
	}
}

func TestTailSinceBeyondEndNamesNewest(t *testing.T) {
	router := useSharedCluster(t, "since").router
	t.Parallel()
	for _, want := range []string{"px: --since 99: #since has no messages yet\n", "px: --since 99: the newest message in #since has the number 1; use that number or a lower one\n"} {
		if out, errs, code := px("tail", "--router", router, "--room", "since", "--since", "99"); code != exitFailed || out != "" || errs != want {
			t.Errorf("%d, %s%swant %s", code, out, errs, want)
		}
		if _, errs, code := px("send", "--router", router, "--room", "since", "hello"); code != 0 {
			t.Fatal(errs)
		}
	}
}
