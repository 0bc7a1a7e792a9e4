package systemtest

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// TestLongHTTPReadersResumeAcrossFailover has readers disconnect at random and resume from their last position, while the room's shard is
// killed and its successor drained. Each reader gets every message once and in order, and none appears in the room's
// user list.
func TestLongHTTPReadersResumeAcrossFailover(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	const messages, readers = 3000, 6
	dir := t.TempDir()
	shards := map[string]*process{"s1": startShard(t, dir, "s1"), "s2": startShard(t, dir, "s2"), "s3": startShard(t, dir, "s3")}
	var routers []*process
	for range 2 { // One router may lag behind what a reader got from the other.
		routers = append(routers, start(t, "router", "--data", dir, "--listen", "127.0.0.1:0", "--http=", "--gossip", "127.0.0.1:0", "--webhook-listen", "127.0.0.1:0",
			"--anonymous-read", "on"))
	}
	router := routers[0]
	writer := connectTo(t, "writer", router.addr("client"))
	if err := writer.Join(t.Context(), "general", nil); err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	for i := range readers {
		events := i%2 == 0
		all.Go(func() {
			pos, next, visits := "0", 1, 0
			for ; next <= messages; visits++ {
				url := routers[rand.IntN(len(routers))].addr("hooks") + "/rooms/general"
				got := readSome(t, url, pos, events, 1+rand.IntN(messages/5))
				for _, o := range got {
					if o.Content != fmt.Sprint("message ", next) {
						t.Errorf("reader %d, visit %d: got %q, want message %d", i, visits, o.Content, next)
						return
					}
					pos = o.Pos
					next++
				}
				if t.Failed() || testContext(t).Err() != nil {
					return
				}
			}
		})
	}
	for stored := range messages {
		if _, err := writer.Post("general", fmt.Sprint("message ", stored+1)); err != nil {
			t.Fatal(err)
		}
		for mine := false; !mine; {
			switch e := (<-writer.Events()).(type) {
			case client.Message:
				mine = e.Mine
			case client.Presence:
				if !slices.Equal(e.Joined, []string{"writer"}) {
					t.Errorf("%v came", e.Joined)
				}
			case client.People:
				if !slices.Equal(e.Users, []string{"writer"}) {
					t.Errorf("%v are in the room", e.Users)
				}
			}
		}
		switch stored {
		case messages / 3:
			shards[ownerOf(t, router, "general")].kill()
		case 2 * messages / 3:
			if _, errs, code := px("drain", "--router", router.addr("client"), "--data", dir, ownerOf(t, router, "general")); code != 0 {
				t.Error(errs)
			}
		}
	}
	all.Wait()
}

// readSome follows a room from a position, and disconnects after at most the given number of records.
func readSome(t *testing.T, url, since string, events bool, most int) (got []comms.RecordObject) {
	req, err := http.NewRequestWithContext(testContext(t), http.MethodGet, url+"?follow", nil)
	if err != nil {
		t.Error(err)
		return nil
	}
	if events {
		req.Header.Set("Accept", "text/event-stream")
		req.Header.Set("Last-Event-ID", since)
	} else {
		req.URL.RawQuery += "&since=" + since
	}
	answer, err := http.DefaultClient.Do(req)
	if err != nil { // The room has no shard at the moment.
		return nil
	}
	defer answer.Body.Close()
	for lines := bufio.NewScanner(answer.Body); len(got) < most && lines.Scan(); {
		text := strings.TrimPrefix(lines.Text(), "data: ")
		var o comms.RecordObject
		if strings.HasPrefix(text, "{") && json.Unmarshal([]byte(text), &o) == nil && o.Kind != "start" { // A line that does not parse may be truncated.
			got = append(got, o)
		}
		if o.Content == "message 3000" {
			return got
		}
	}
	return got
}

// TestHTTPReadPermissions checks that anyone can read rooms that are open to guests. Other rooms require a token for that
// room from a user who may read it, and otherwise look nonexistent. Losing access ends the stream.
func TestHTTPReadPermissions(t *testing.T) {
	c := useSharedCluster(t, "gazette", "burnt")
	t.Parallel()
	web := c.nodes[2].addr("hooks")
	people := registerUsers(t, c.router, "rita", "sven")
	rita, desk := people["rita"], comms.NewPrivateRoom("desk")
	err := rita.Create(testContext(t), desk, "")
	if err == nil {
		err = rita.SetFact(testContext(t), desk, comms.Fact{Key: comms.FactRole + "sven", Value: comms.RoleMember})
	}
	if err != nil {
		t.Fatal(err)
	}
	if _, errs, code := px("room", "--router", c.router, "--data", c.dir, "burnt", "close"); code != 0 {
		t.Fatal(errs)
	}
	secrets := map[string]string{"": ""}
	for _, made := range []struct {
		name, user, room string
		reads            bool
	}{{"rita's", "rita", desk, true}, {"sven's", "sven", desk, true}, {"for another room", "rita", "gazette", true}, {"to post", "rita", desk, false}} {
		hook, err := people[made.user].NewHook(testContext(t), made.user, made.room, made.reads)
		if err != nil {
			t.Fatal(err)
		}
		secrets[made.name] = hook.Secret
	}
	_, none := request(t, http.MethodGet, web+"/rooms/nowhere", "", "")
	for room, readers := range map[string][]string{"gazette": slices.Collect(maps.Keys(secrets)), desk: {"rita's", "sven's"}, "burnt": nil, "rita+sven": nil, "@rita": nil, "nowhere": nil} {
		for name, secret := range secrets {
			want := http.StatusNotFound
			if slices.Contains(readers, name) {
				want = http.StatusOK
			}
			status, answer := request(t, http.MethodGet, web+"/rooms/"+room, secret, "")
			if status != want || want == http.StatusNotFound && answer != none {
				t.Errorf("#%s with the secret %q: %d, want %d: %s", room, name, status, want, answer)
			}
		}
	}

	follow := func(name string) (ended <-chan struct{}) {
		req, err := http.NewRequestWithContext(testContext(t), http.MethodGet, web+"/rooms/"+desk+"?follow", nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Authorization", "Bearer "+secrets[name])
		answer, err := http.DefaultClient.Do(req)
		if err != nil || answer.StatusCode != http.StatusOK {
			t.Fatal(answer, err)
		}
		over := make(chan struct{})
		go func() {
			defer close(over)
			defer answer.Body.Close()
			io.Copy(io.Discard, answer.Body)
		}()
		return over
	}
	sven, herself := follow("sven's"), follow("rita's")
	if err := rita.SetFact(testContext(t), desk, comms.Fact{Key: comms.FactRole + "sven"}); err != nil {
		t.Fatal(err)
	}
	<-sven
	if status, _ := request(t, http.MethodGet, web+"/rooms/"+desk, secrets["sven's"], ""); status != http.StatusNotFound {
		t.Errorf("sven was removed, and gets %d", status)
	}
	<-herself // She may reconnect.
	herself = follow("rita's")
	if err := rita.RemoveDevice(testContext(t), "reader-private"); err != nil {
		t.Fatal(err)
	}
	<-herself
}

// TestPublishedRoomPages checks that the pages exist only while the room is published, and show the current state of its
// messages.
func TestPublishedRoomPages(t *testing.T) {
	c := useSharedCluster(t, "bulletin")
	t.Parallel()
	web := c.nodes[2].addr("hooks") + "/pages/bulletin"
	room := func(words ...string) string {
		t.Helper()
		out, errs, code := px(append([]string{"room", "--router", c.router, "--data", c.dir, "bulletin"}, words...)...)
		if code != 0 {
			t.Fatal(errs)
		}
		return strings.TrimSpace(out)
	}
	get := func(address string) (status int, page string) { return request(t, http.MethodGet, address, "", "") }
	if status, _ := get(web); status != http.StatusNotFound {
		t.Errorf("before it is published: %d", status)
	}
	if got := room("publish"); got != web {
		t.Errorf("px room prints %s, want %s", got, web)
	}
	for _, text := range []string{"the first", "the secnd", "the third"} {
		if _, errs, code := px("send", "--router", c.router, "--room", "bulletin", text); code != 0 {
			t.Fatal(errs)
		}
	}
	s := connectTo(t, "", c.router)
	newest, err := s.History(testContext(t), comms.History{Room: "bulletin", Before: comms.MaxSeq, Limit: 1})
	if err != nil {
		t.Fatal(err)
	}
	third := newest.Records[0]
	status, page := get(web)
	if status != http.StatusOK || !strings.Contains(page, "the third") || !strings.Contains(page, "noindex") {
		t.Errorf("%d, %s", status, page)
	}
	if _, errs, code := px("delete", "--router", c.router, "--data", c.dir, "bulletin", fmt.Sprint(third.Seq-1)); code != 0 {
		t.Fatal(errs)
	}
	day := time.UnixMilli(third.Time).UTC().Format(time.DateOnly)
	for _, address := range []string{web, web + "/" + day, fmt.Sprint(web, "/", third.Seq)} { // The last one redirects to the day.
		if status, page := get(address); status != http.StatusOK || strings.Contains(page, "secnd") || !strings.Contains(page, fmt.Sprintf(`id="%d"`, third.Seq)) {
			t.Errorf("%s: %d, %s", address, status, page)
		}
	}
	room("publish", "search")
	if _, page := get(web); strings.Contains(page, "noindex") {
		t.Error("search engines are to leave it out")
	}
	room("publish", "no")
	if status, _ := get(web); status != http.StatusNotFound {
		t.Errorf("after that: %d", status)
	}
	if _, errs, code := px("room", "--router", c.router, "--data", c.dir, "desk~k3f9q2x7", "publish"); code == 0 || !strings.Contains(errs, "a private room cannot be published") {
		t.Errorf("a private room: %d, %s", code, errs)
	}
}
