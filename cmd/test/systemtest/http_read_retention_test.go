package systemtest

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// expireAllButLast creates a published room, sends messages, and waits until retention has removed them. The room
// then has two changes of its retention, and a new message. It returns the positions of the first and last messages.
func expireAllButLast(t *testing.T, owner *client.Session, room string) (first, last comms.Position) {
	t.Helper()
	drainEvents(owner)
	if err := errors.Join(owner.Create(testContext(t), room, ""), owner.Join(testContext(t), room, nil)); err != nil {
		t.Fatal(err)
	}
	say := func(text string) comms.Position {
		t.Helper()
		m, err := owner.Send(testContext(t), room, text)
		if err != nil {
			t.Fatal(err)
		}
		return comms.Position{Seq: m.Seq, Epoch: m.Epoch}
	}
	first = say("first")
	for i := range 20 {
		say(strconv.Itoa(i))
	}
	set := func(key, value string) {
		t.Helper()
		if err := owner.SetFact(testContext(t), room, comms.Fact{Key: key, Value: value}); err != nil {
			t.Fatal(err)
		}
	}
	set(comms.FactPage, comms.PageQuiet)
	set(comms.FactKeeps, "2000")
	await(t, "the messages are removed", func() bool {
		page, err := owner.History(testContext(t), comms.History{Room: room, From: 1, Limit: 9})
		return err == nil && len(page.Records) == 1
	})
	set(comms.FactKeeps, "0")
	return first, say("last")
}

// TestHTTPReadersResumeAfterRetention also checks that no published page shows removed messages.
func TestHTTPReadersResumeAfterRetention(t *testing.T) {
	c := useSharedCluster(t)
	t.Parallel()
	web, sieve := c.nodes[2].addr("hooks"), "sieve"
	owner := registerUsers(t, c.router, "sita")["sita"]
	seen, last := expireAllButLast(t, owner, sieve)
	for _, events := range []bool{false, true} {
		got := readSome(t, web+"/rooms/"+sieve, seen.String(), events, 4)
		if len(got) != 4 || got[0].Kind != "cut" || got[0].Seq != last.Seq-3 || got[3].Content != "last" {
			t.Errorf("events %v: got %+v", events, got)
		}
	}
	for page, has := range map[string]bool{sieve: true, sieve + "/" + time.Now().UTC().Format(time.DateOnly): true, fmt.Sprint(sieve, "/", last.Seq): true, sieve + "/2": false} {
		answer, err := http.Get(web + "/pages/" + page)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(answer.Body)
		answer.Body.Close()
		if err != nil || strings.Contains(string(text), "last") != has || strings.Contains(string(text), "first") || (answer.StatusCode == http.StatusOK) != has {
			t.Errorf("%s: %d %s", page, answer.StatusCode, text)
		}
	}
}

// TestLongTailResumesAfterRetention covers relayed clients too. They have read the first
// message, and return when only the last is left.
func TestLongTailResumesAfterRetention(t *testing.T) {
	testlevel.Long(t)
	c := useSharedCluster(t)
	t.Parallel()
	seen, last := expireAllButLast(t, registerUsers(t, c.router, "dora")["dora"], "den")
	for name, router := range map[string]string{"at the shard": c.router, "through a router": c.relay} {
		for _, since := range []string{"0", "1", seen.String(), comms.Position{Seq: last.Seq - 3, Epoch: last.Epoch}.String()} {
			for _, until := range []string{"--count=3", "--no-follow"} {
				out, errs, code := px("tail", "--router", router, "--room", "den", "--since", since, until)
				if code != 0 || !strings.HasSuffix(out, "dora: last\n") || strings.Count(out, "\n") != 3 {
					t.Errorf("%s, %s, since %s: %d, %q, %s", until, name, since, code, out, errs)
				}
			}
		}
	}
}
