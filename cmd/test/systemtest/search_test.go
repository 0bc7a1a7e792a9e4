package systemtest

import (
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestSearch checks that results are printed newest first, and that the exit status shows when there are none.
func TestSearch(t *testing.T) {
	router := useSharedCluster(t, "searched").router
	t.Parallel()
	fillRoom(t, router, "searched", 1200)
	const lookalikes = "logged in:nowhere before:2020 after:2999 replies:7 replies:5000"
	sendMessages(t, router, "searched", lookalikes, "newest")
	for _, c := range []struct {
		args       string
		out, error string // ends of the output
		lines      int
		code       int
	}{
		{"searched MESSAGE-000007", " writer: message-000007\n", "px: 1 found in the entire history of #searched\n", 1, 0},
		{"#searched message --limit 600", " writer: message-000601\n", "px: 600 found; messages older than #601 (sent ", 600, 0},
		{"searched message-00 --json", `"content":"message-000001"}` + "\n", "px: 1200 found in the entire history of #searched\n", 1200, 0},
		{"searched 000007 MÉSS from:writer after:2020-01-01", " writer: message-000007\n", "px: 1 found in the entire history of #searched\n", 1, 0},
		{"searched ssage-000007", " writer: message-000007\n", "px: 1 found in the entire history of #searched\n", 1, 0},
		{"--all 000007 in:searched", " writer: message-000007\n", "px: 1 found in ", 1, 0},
		{"--all logged in:nowhere", lookalikes + "\n", "px: 1 found in ", 1, 0},
		{"searched before:2020", lookalikes + "\n", "px: 1 found in the entire history of #searched\n", 1, 0},
		{"searched after:2999", lookalikes + "\n", "px: 1 found in the entire history of #searched\n", 1, 0},
		{"searched replies:7", lookalikes + "\n", "px: 1 found in the entire history of #searched\n", 1, 0},
		{"searched replies:5000", lookalikes + "\n", "px: 1 found in the entire history of #searched\n", 1, 0},
		{"searched 000007 on:2020", "", "px: no message in #searched matches", 0, 1},
		{"searched has:link", "", "px: no message in #searched matches", 0, 1},
		{"--user writer searched 000007 from:me", " writer: message-000007\n", "px: 1 found in ", 1, 0},
		{"searched message from:eve", "", "px: no message in #searched matches", 0, 1},
		{"searched message before:2020-01-01", "", "px: no message in #searched matches", 0, 1},
		{"searched message before:soon", "", "px: the filter before: requires a date", 0, 1},
		{"searched 100%", "", "px: no message in #searched matches \"100%\"\n", 0, 1},
		{"--all no-such-message", "", "rooms matches \"no-such-message\"\n", 0, 1},
		{"nowhere x", "", "px: there is no room #nowhere; create it first with px create nowhere if it is to be public, or give a private room's full name with its ~ suffix\n", 0, 1},
		{"-- searched --json", "", "px: no message in #searched matches \"--json\"\n", 0, 1},
		{"searched", "", "px: usage: px search requires a room and a text, or --all and a text; px search --help shows an example\n", 0, 2},
	} {
		out, errs, code := px(append([]string{"search", "--router", router}, strings.Fields(c.args)...)...)
		if !strings.HasSuffix(out, c.out) || strings.Count(out, "\n") != c.lines || !strings.Contains(errs, c.error) || code != c.code {
			t.Errorf("px search %s exited with %d, and printed %d lines up to %q, and %q", c.args, code, strings.Count(out, "\n"), out[max(0, len(out)-100):], errs)
		}
	}
}

func TestSearchAllPrintsWhatEachRoomWould(t *testing.T) {
	rooms := []string{"paged-a", "paged-b", "paged-c", "paged-d", "paged-e"}
	router := useSharedCluster(t, rooms...).router
	t.Parallel()
	search := func(args ...string) []string {
		out, _, _ := px(append([]string{"search", "--router", router, "--json"}, args...)...)
		return slices.Collect(strings.Lines(out))
	}
	var want []string
	for i, matches := range []int{2, 700, 0, 600, 3} {
		sendMessages(t, router, rooms[i], append(slices.Repeat([]string{"a Quokkafig"}, matches), "other")...)
		want = append(want, search(rooms[i], "uokkaf")...)
	}
	for _, limit := range []int{1, 3, 702, 1000, 1305} {
		if got := search("--all", "--limit", strconv.Itoa(limit), "uokkaf"); !slices.Equal(got, want[:limit]) {
			t.Errorf("with a limit of %d, the %d results differ from those of the rooms", limit, len(got))
		}
	}
}

func TestLineModePrintsAThreadWithRepliesToReplies(t *testing.T) {
	const room = "nested"
	router := useSharedCluster(t, room, "nested-other").router
	t.Parallel()
	send := func(args ...string) (seq string) {
		out, errs, code := px(append([]string{"send", "--router", router, "--user", "nestor", "--room", room, "--json"}, args...)...)
		var sent struct{ Seq json.Number }
		if err := json.Unmarshal([]byte(out), &sent); err != nil || code != 0 {
			t.Fatalf("px send printed %q and %q", out, errs)
		}
		return sent.Seq.String()
	}
	reply := send("--reply-to", send("the question"), "an answer")
	send("unrelated")
	last := send("--reply-to", reply, "a remark")
	out, _ := pxWithInput("/thread #"+last+"\n", "client", "--plain", "--router", router, "--user", "nested-reader", "--room", room)
	if !regexp.MustCompile(`the question\n.*an answer\n.*a remark\n.*end of the thread`).MatchString(out) {
		t.Errorf("/thread printed:\n%s", out)
	}
	out, _ = pxWithInput("/goto #"+room+"/"+last+"\nseen\n", "client", "--plain", "--router", router, "--user", "nils", "--room", "nested-other")
	if found, _, _ := px("search", "--router", router, room, "seen"); !strings.Contains(out, "a remark") || found == "" {
		t.Errorf("after /goto with a link, the room has %q, and the client printed:\n%s", found, out)
	}
}
