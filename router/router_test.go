package router

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

func TestGreetingListsConfiguredRoomsFirst(t *testing.T) {
	r := start(t, comms.Room{Name: "zoo", Description: "d"}, comms.Room{Name: "bar"})
	var many []comms.Room
	for i := range 600 {
		many = append(many, comms.Room{Name: fmt.Sprintf("a%03d", i)})
	}
	r.directory.Record(comms.RoomReport{Partition: 1, Rooms: many, First: true})
	var greeting struct {
		Rooms []comms.Room `json:"rs"`
	}
	if err := json.Unmarshal([]byte(r.dial().expect(`"login_successful"`)), &greeting); err != nil {
		t.Fatal(err)
	}
	if n := len(greeting.Rooms); n != comms.GreetingRooms || greeting.Rooms[0].Name != "zoo" || greeting.Rooms[1].Name != "bar" || greeting.Rooms[2].Name != "a000" {
		t.Errorf("%d rooms, first %v", n, greeting.Rooms[:3])
	}
}

func TestRoomsAreListedInPages(t *testing.T) {
	r := start(t)
	var rooms []comms.Room
	for i := range 25 {
		rooms = append(rooms, comms.Room{Name: fmt.Sprintf("go-%02d", i)})
	}
	r.directory.Record(comms.RoomReport{Partition: 1, Rooms: append(rooms, comms.Room{Name: "rust"}), First: true})
	c := r.dial()
	c.send(hello)
	var names []string
	for after := ""; ; {
		c.send(fmt.Sprintf(`{"_ct":"list_rooms","prefix":"go","n":10,"after":%q,"tag":"t"}`, after))
		var page comms.RoomList
		if err := json.Unmarshal([]byte(c.expect(`"room_list"`, `"tag":"t"`)), &page); err != nil {
			t.Fatal(err)
		}
		for _, room := range page.Rooms {
			names = append(names, room.Name)
		}
		if after = page.Next; after == "" {
			break
		}
	}
	if len(names) != 25 || !slices.IsSorted(names) {
		t.Errorf("listed %v", names)
	}
	// A new report replaces the partition's rooms.
	r.directory.Record(comms.RoomReport{Partition: 1, Rooms: rooms[:1], First: true})
	c.send(`{"_ct":"list_rooms","n":10}`)
	if got := c.expect(`"room_list"`); strings.Contains(got, "rust") || !strings.Contains(got, "go-00") {
		t.Errorf("after another report: %s", got)
	}
}

func TestLocateUsesTableAndReportsMoves(t *testing.T) {
	r := start(t)
	c := r.dial()
	c.send(hello, `{"_ct":"locate","r":"go"}`)
	if got := c.expect(`"_et":"error"`); !strings.Contains(got, `"no_shard"`) || !strings.Contains(got, `"retry":500`) {
		t.Errorf("without shards: %s", got)
	}
	r.gossip.set(shardAt("s1", "127.0.0.1:1"))
	c.send(`{"_ct":"locate","r":"go"}`)
	if got := c.expect(`"located"`); !strings.Contains(got, `"addr":"127.0.0.1:1"`) || !strings.Contains(got, `"epoch":0`) {
		t.Errorf("with one: %s", got)
	}
	// A shard that has left the table may still be serving, so the client is not notified until the shard is gone.
	r.gossip.set(shardAt("s2", "127.0.0.1:2"))
	c.send(`{"_ct":"ping","n":1}`)
	if got := c.expect(""); !strings.Contains(got, `"pong"`) {
		t.Errorf("before it was gone: %s", got)
	}
	r.mu.Lock()
	r.gone["s1-boot"] = true
	r.mu.Unlock()
	if got := c.expect(`"room_moved"`); !strings.Contains(got, `"rs":["go"]`) || !strings.Contains(got, `"addr":"127.0.0.1:2"`) || !strings.Contains(got, `"ticket":"`) {
		t.Errorf("after it: %s", got)
	}
}

// TestLocateDoesNotWaitForStorage matters because Options.Gone reads from storage, which may block for a while.
func TestLocateDoesNotWaitForStorage(t *testing.T) {
	r := start(t)
	c := r.dial()
	r.gossip.set(shardAt("s1", "127.0.0.1:1"))
	c.send(hello, `{"_ct":"locate","r":"go"}`)
	c.expect(`"located"`, `"127.0.0.1:1"`)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.gossip.set(shardAt("s2", "127.0.0.1:2"))
	<-r.goneCalled
	c.send(`{"_ct":"locate","r":"tea"}`)
	c.expect(`"located"`, `"tea"`)
}

// TestRouterWatchesShardNamedByClient covers a redirected client, which tells the router where it is being served.
func TestRouterWatchesShardNamedByClient(t *testing.T) {
	r := start(t)
	r.gossip.set(shardAt("s1", "127.0.0.1:1"))
	table := r.gossip.Table()
	r.gossip.set(shardAt("s1", "127.0.0.1:1"), shardAt("s2", "127.0.0.1:2"))
	r.gossip.mu.Lock()
	r.gossip.table = table // s2 holds a partition that the table assigns to s1
	r.gossip.mu.Unlock()
	c := r.dial()
	c.send(hello, `{"_ct":"locate","r":"go"}`, `{"_ct":"locate","r":"go","at":"127.0.0.1:2"}`)
	c.expect(`"located"`)
	c.expect(`"located"`, `"127.0.0.1:1"`)
	r.mu.Lock()
	r.gone["s2-boot"] = true
	r.mu.Unlock()
	c.expect(`"room_moved"`, `"127.0.0.1:1"`)
}

func TestResponsesEchoRequestTag(t *testing.T) {
	r := start(t)
	c := r.dial()
	for _, q := range []struct{ command, answer string }{
		{`"_ct":"renew"`, `"hello_first"`},
		{`"_ct":"hello","v":1,"u":"ada"`, `"welcome"`},
		{`"_ct":"hello","v":1`, `"hello_twice"`},
		{`"_ct":"renew"`, `"_et":"ticket"`},
		{`"_ct":"locate","r":"go"`, `"go"`},
		{`"_ct":"list_rooms"`, `"room_list"`},
		{`"_ct":"status"`, `"status_report"`},
		{`"_ct":"ping","n":7`, `"pong"`},
		{`"_ct":"join_room","r":"go"`, `"not_allowed"`},
		{`"_ct":"history","r":"go","n":1`, `"not_allowed"`},
		{`"_ct":"quit"`, `"goodbye"`},
	} {
		tag := `"tag":"` + comms.NewSessionID() + `"`
		c.send("{" + q.command + "," + tag + "}")
		if got := c.expect(q.answer, tag); strings.Count(got, `"tag"`) != 1 {
			t.Errorf("%s is answered by %s", q.command, got)
		}
	}
}

func TestTicketRenewalRequiresHello(t *testing.T) {
	r := start(t)
	c := r.dial()
	c.send(`{"_ct":"renew"}`)
	c.expect(`"hello_first"`)
	c.send(hello)
	c.expect(`"welcome"`, `"u":"ada"`)
	c.send(`{"_ct":"renew"}`)
	var ticket comms.Ticket
	if err := json.Unmarshal([]byte(c.expect(`"_et":"ticket"`)), &ticket); err != nil {
		t.Fatal(err)
	}
	if err := r.opts.Keys.Check(ticket.Ticket, comms.AsClient, "ada", time.Now()); err != nil {
		t.Error(err)
	}
	if err := r.opts.Keys.Check(ticket.Ticket, comms.AsOperator, "ada", time.Now()); err == nil {
		t.Error("a client's ticket is good for an operator")
	}
}

func TestBadInputGetsErrorAndSparesOtherClients(t *testing.T) {
	r := start(t)
	other := r.dial()
	other.send(hello)
	other.expect(`"welcome"`)
	for name, c := range map[string]struct{ lines, want string }{
		"not JSON":           {"hello", `"not_json"`},
		"unknown type":       {`{"_ct":"fly"}`, `"unknown_type"`},
		"not UTF-8":          {"{\"_ct\":\"locate\",\"r\":\"\xff\"}", `"not_utf8"`},
		"a bad room name":    {hello + "\n" + `{"_ct":"locate","r":"No Room"}`, `"bad_room_name"`},
		"hello twice":        {hello + "\n" + hello, `"hello_twice"`},
		"another version":    {`{"_ct":"hello","v":99}`, `"version"`},
		"a member":           {`{"_ct":"hello","v":1,"as":"member"}`, `"not_allowed"`},
		"an operator's word": {hello + "\n" + `{"_ct":"drain","name":"s1"}`, `"not_allowed"`},
		"join at a router":   {hello + "\n" + `{"_ct":"join_room","r":"go"}`, `"not_allowed"`},
		"a frame too long":   {strings.Repeat("x", comms.MaxCommandFrame+1), `"frame_too_long"`},
	} {
		conn := r.dial()
		conn.send(strings.Split(c.lines, "\n")...)
		if got := conn.expect(c.want); !strings.Contains(got, `"m":"`) {
			t.Errorf("%s: no human-readable message in %s", name, got)
		}
	}
	other.send(`{"_ct":"ping","n":3}`)
	other.expect(`"pong"`, `"n":3`)
}

func TestHealthAndStatus(t *testing.T) {
	r := start(t)
	get := func(path string) (int, string) {
		t.Helper()
		answer, err := http.Get(r.web + path)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		body, err := io.ReadAll(answer.Body)
		if err != nil {
			t.Fatal(err)
		}
		return answer.StatusCode, string(body)
	}
	if code, _ := get("/healthz"); code != http.StatusOK {
		t.Errorf("healthz: %d", code)
	}
	readyz := func(when string, code int, why string) {
		t.Helper()
		if got, body := get("/readyz"); got != code || !strings.Contains(body, why) {
			t.Errorf("readyz %s: %d %s; want %d and a word of %q", when, got, body, code, why)
		}
	}
	s1, s2 := shardAt("s1", "127.0.0.1:1"), shardAt("s2", "127.0.0.1:2")
	readyz("of an empty cluster", http.StatusServiceUnavailable, "no shard")
	r.gossip.set(s1, s2)
	readyz("before the reports", http.StatusServiceUnavailable, "not reported")
	for p := range membership.Partitions - 1 {
		r.directory.Record(comms.RoomReport{Partition: p, First: true, Rooms: []comms.Room{{Name: fmt.Sprint("room-", p)}}})
	}
	readyz("before the last report", http.StatusServiceUnavailable, "those of partition 270 are missing")
	r.directory.Record(comms.RoomReport{Partition: membership.Partitions - 1, First: true, Failed: "not a database"})
	r.directory.Record(comms.RoomReport{Partition: 3, First: true, Failed: "disk image is malformed"})
	readyz("with a partition that is damaged", http.StatusOK, "ready\nbut the rooms of partition 3 cannot be listed: disk image is malformed\nbut the rooms of partition 270 cannot")
	if l := r.directory.List(comms.ListRooms{Prefix: "room-3"}); !slices.ContainsFunc(l.Rooms, func(room comms.Room) bool { return room.Name == "room-3" }) {
		t.Error("rooms that were known of a damaged partition are not listed any more")
	}
	r.directory.Record(comms.RoomReport{Partition: 3, First: true})
	r.directory.Record(comms.RoomReport{Partition: membership.Partitions - 1, First: true})
	if code, body := get("/readyz"); code != http.StatusOK || body != "ready\n" {
		t.Errorf("readyz with all rooms: %d %s", code, body)
	}
	s1.Cut = true
	r.gossip.set(s1, s2)
	readyz("with a shard that can store", http.StatusOK, "ready")
	s2.Cut = true
	r.gossip.set(s1, s2)
	readyz("with none that can", http.StatusServiceUnavailable, "no shard can write to storage")
	var status comms.StatusReport
	if _, body := get("/status"); json.Unmarshal([]byte(body), &status) != nil || status.Partitions != membership.Partitions || !status.Members[0].Cut {
		t.Errorf("status: %s", body)
	}
	if code, body := get("/metrics"); code != http.StatusOK || !strings.Contains(body, "\npx_ready 0\n") || !strings.Contains(body, "\npx_cut{boot=\"s1-boot\",name=\"s1\",") {
		t.Errorf("metrics: %d %s", code, body)
	}
	r.gossip.set()
	readyz("without shards again", http.StatusServiceUnavailable, "no shard")
	r.gossip.set(shardAt("s3", "127.0.0.1:3"))
	readyz("with another shard", http.StatusOK, "ready")
}

// TestStatusMarksUnknownNodes covers shards that do not respond, and other routers, which are not queried.
func TestStatusMarksUnknownNodes(t *testing.T) {
	r := start(t)
	r.gossip.set(shardAt("s1", "127.0.0.1:1"),
		membership.Member{Name: "r1", Boot: "rb", Role: membership.RoleRouter, State: membership.StateActive},
		membership.Member{Name: "r2", Boot: "other", Role: membership.RoleRouter, State: membership.StateActive})
	c := r.dial()
	c.send(hello, `{"_ct":"status"}`)
	var report comms.StatusReport
	if err := json.Unmarshal([]byte(c.expect(`"status_report"`)), &report); err != nil {
		t.Fatal(err)
	}
	for i, unknown := range []bool{true, false, true} {
		if m := report.Members[i]; m.Unknown != unknown || m.Sessions > 0 == unknown {
			t.Errorf("%s: %+v", m.Name, m)
		}
	}
}
