package systemtest

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

// TestRoomModerationSurvivesFailover has an operator make ada the owner, who bans eve. The roles survive the shard's death, and
// the operator finally closes the room.
func TestRoomModerationSurvivesFailover(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	first := startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	room := func(want string, words ...string) {
		t.Helper()
		out, errs, code := px(append([]string{"room", "--router", router, "--data", dir, "go"}, words...)...)
		if code != 0 || !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
			t.Errorf("px room go %s: %d, %q, %q; want %q", strings.Join(words, " "), code, out, errs, want)
		}
	}
	room("owners none members none muted none banned none who can post everyone")
	if _, errs, code := px("room", "--router", router, "--data", dir, "go", "owner", "ada"); code != exitFailed || !strings.Contains(errs, "must register first") {
		t.Errorf("a name that any guest can use becomes an owner: %d, %q", code, errs)
	}
	ada, eve := connectWithKey(t, "ada", newKey(t), router), connectTo(t, "eve", router)
	room("", "owner", "ada")
	left := make(chan client.Left, 1)
	drainEvents(ada)
	go func() {
		for e := range eve.Events() {
			if l, ok := e.(client.Left); ok {
				left <- l
			}
		}
	}()
	if err := eve.Join(t.Context(), "go", nil); err != nil {
		t.Fatal(err)
	}
	if err := eve.SetFact(t.Context(), "go", comms.Fact{Key: "role.ada", Value: comms.RoleBanned}); !errors.Is(err, client.ErrNotAllowed) || !strings.Contains(err.Error(), "ada could") {
		t.Errorf("eve bans the owner: %v", err)
	}
	ban := comms.Fact{Key: "role.eve", Value: comms.RoleBanned}
	if err := ada.SetFact(t.Context(), "go", ban); err != nil {
		t.Fatal(err)
	}
	if l := <-left; l.Room != "go" || !errors.Is(l.Err, client.ErrNotAllowed) {
		t.Errorf("eve got %+v", l)
	}
	page, err := ada.History(t.Context(), comms.History{Room: "go", From: 1, Limit: 10})
	if err != nil || len(page.Records) != 2 || page.Records[1].Content != "banned eve" {
		t.Fatalf("the room has %+v, %v", page.Records, err)
	}
	if fact, ok := page.Records[1].Fields.Fact(); !ok || fact != ban {
		t.Errorf("a program reads %+v", fact)
	}
	first.kill()
	startShard(t, dir, "s2")
	room("owners ada members none muted none banned eve who can post everyone")
	if err := eve.Join(t.Context(), "go", nil); !errors.Is(err, client.ErrNotAllowed) {
		t.Errorf("eve comes back: %v", err)
	}
	room("", "speak", "accounts")
	room("who can post accounts")
	room("", "speak", "known", "10m")
	room("", "slow", "30s")
	room("", "describe", "owners")
	room("", "ban", "fay", "1h")
	room("banned eve fay who can post accounts that are 10 minutes old slow mode one message every 30 s topic only owners can change it")
	room("", "close")
	room("", "close")                                      // a retry after a late response
	await(t, "list without the closed room", func() bool { // The router learns of the closed room with a delay.
		out, _, code := px("rooms", "--router", router, "--prefix", "go")
		return code == 0 && !strings.Contains(out, "#go ")
	})
	if _, err := ada.History(t.Context(), comms.History{Room: "go", From: 1, Limit: 10}); !errors.Is(err, client.ErrNotAllowed) {
		t.Errorf("a closed room is read: %v", err)
	}
}

// TestStorageOfTheFirstReleaseGetsRoles checks that nodes upgrade the storage when they start.
func TestStorageOfTheFirstReleaseGetsRoles(t *testing.T) {
	t.Parallel()
	for store, more := range map[string]func(dir string) (data string, log []string){
		"SQLite": func(dir string) (string, []string) { return filepath.Join(dir, "data"), nil },
		"JetStream": func(dir string) (string, []string) {
			server := natstest.Start(t, natstest.Config{Dir: filepath.Join(dir, "js")})
			return filepath.Join(dir, "jsdata"), []string{"--store", server.URL()}
		},
	} {
		data, log := more(unpack(t, strings.ToLower(store)+".tgz"))
		startShard(t, data, "s1", log...)
		router := start(t, append([]string{"router", "--data", data, "--listen", "127.0.0.1:0", "--http", "127.0.0.1:0", "--gossip", "127.0.0.1:0"}, log...)...).addr("client")
		if _, errs, code := px("room", "--router", router, "--data", data, "release-room", "member", "ada"); code != 0 {
			t.Errorf("%s: got status %d, %q", store, code, errs)
		}
		checkMessageCounts(t, router, map[string]int{"release-room": 7}) // includes the record of the new member
	}
}
