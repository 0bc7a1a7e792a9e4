package shard

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/ownership"
	"positivity-exchange/shard/roomlog/memlog"
)

// TestResponsesEchoRequestTag covers every command, whichever goroutine sends the response. Responses to untagged
// commands have no tag.
func TestResponsesEchoRequestTag(t *testing.T) {
	const forAnother = "s2" // the name of another shard
	tested := map[string]bool{}
	for _, c := range []struct {
		role    string
		before  []comms.Command
		command comms.Command
		events  []string // expected event types
	}{
		{"", nil, comms.Hello{Version: comms.Version}, []string{"error"}},
		{"", nil, comms.JoinRoom{Room: "go"}, []string{"user_joined_room"}},
		{"", nil, comms.JoinRoom{Room: "nowhere"}, []string{"error"}},
		{"", nil, comms.JoinRoom{Room: "go", After: &comms.Position{Seq: 99}}, []string{"error"}},
		{"", []comms.Command{comms.JoinRoom{Room: "go"}}, comms.JoinRoom{Room: "go"}, []string{"error"}},
		{"", []comms.Command{comms.JoinRoom{Room: "go"}}, comms.LeaveRoom{Room: "go"}, []string{"room_left"}},
		{"", nil, comms.LeaveRoom{Room: "go"}, []string{"error"}},
		{"", nil, comms.History{Room: "go", Limit: 1}, []string{"history_page"}},
		{"", nil, comms.History{Room: "nowhere", Limit: 1}, []string{"error"}},
		{"", nil, comms.SearchRoom{Room: "go", Text: "x", Limit: 1}, []string{"search_page"}},
		{"", nil, comms.ListThreads{Room: "go", From: 1, To: 9}, []string{"thread_list"}},
		{"", nil, comms.ListUnread{Room: "go", Rooms: []comms.UnreadQuery{{Room: "go"}}}, []string{"unread_list"}},
		{"", nil, comms.SearchRoom{Room: "nowhere", Text: "x", Limit: 1}, []string{"error"}},
		{"", nil, comms.CreateRoom{Room: "new"}, []string{"room_created"}},
		{"", nil, comms.CreateRoom{Room: "go"}, []string{"error"}},
		{"", nil, comms.Locate{Room: "go"}, []string{"located"}},
		{"", nil, comms.Locate{Room: "nowhere"}, []string{"error"}},
		{"", nil, comms.ListRooms{}, []string{"error"}},
		{"", nil, comms.Ping{N: 3}, []string{"pong"}},
		{"", nil, comms.Pong{N: 3}, nil},
		{"", nil, comms.Renew{}, []string{"ticket"}},
		{"", nil, comms.Status{}, []string{"status_report"}},
		{"", nil, comms.Quit{}, []string{"goodbye"}},
		{"", nil, comms.Drain{Name: "s1"}, []string{"error"}},
		{"", nil, comms.Offer{}, []string{"error"}},
		{comms.AsOperator, nil, comms.SetFact{Room: "go", Key: comms.FactGuests, Value: "no"}, []string{"done"}},
		{"", nil, comms.SetFact{Room: "go", Key: comms.FactGuests, Value: "no"}, []string{"error"}},
		{comms.AsOperator, nil, comms.ChangeName{User: "eve", Do: comms.BlockName}, []string{"done"}},
		{"", nil, comms.ChangeName{User: "eve", Do: comms.BlockName}, []string{"error"}},
		{comms.AsOperator, nil, comms.ListDevices{User: "eve"}, []string{"device_list"}},
		{"", nil, comms.ListDevices{User: "eve"}, []string{"error"}},
		{comms.AsOperator, nil, comms.ListActs{Limit: 1}, []string{"act_list"}},
		{"", nil, comms.ListActs{Limit: 1}, []string{"error"}},
		{comms.AsOperator, nil, comms.ListInvitations{}, []string{"invitation_list"}},
		{"", nil, comms.ListInvitations{}, []string{"error"}},
		{"", nil, comms.ListFacts{Room: "go"}, []string{"room_facts"}},
		{"", nil, comms.Whois{Room: "@ada"}, []string{"error"}},
		{comms.AsMember, nil, comms.Yield{Partition: 3, Name: "s2", Boot: "b"}, []string{"yielded"}},
		{comms.AsMember, nil, comms.Offer{Partition: 3}, []string{"offered"}},
		{comms.AsMember, nil, comms.Call{User: "ada", Room: "go", By: "bob"}, []string{"error"}},
		{comms.AsMember, nil, comms.RoomsChanged{Rooms: []string{"go"}}, []string{"done"}},
		{comms.AsMember, nil, comms.FindUnread{User: "ada", Room: "go"}, []string{"unread_list"}},
		{"", nil, comms.FindUnread{User: "ada", Room: "go"}, []string{"error"}},
		{comms.AsMember, nil, comms.WatchRooms{}, slices.Repeat([]string{"room_report"}, membership.Partitions)},
		{comms.AsOperator, nil, comms.Drain{Name: forAnother}, []string{"error"}},
		{comms.AsOperator, nil, comms.Drain{Name: "s1"}, []string{"drain_progress", "drain_progress"}},
		// Responses to these commands carry the message ID instead of the tag.
		{"", []comms.Command{comms.JoinRoom{Room: "go"}}, comms.SendMessage{Room: "go", ID: "m1", Content: "x"}, []string{"user_message"}},
		{"", []comms.Command{comms.JoinRoom{Room: "go"}}, comms.SetTopic{Room: "go", ID: "m2", Topic: "x"}, []string{"topic_changed"}},
		{"", nil, comms.SendMessage{Room: "go", ID: "m3", Content: "x"}, []string{"error"}},
	} {
		name := c.command.CommandType()
		tested[name] = true
		t.Run(fmt.Sprint(name, " ", len(c.events), " ", strings.Join(slices.Compact(slices.Clone(c.events)), " ")), func(t *testing.T) {
			answers := map[string][]string{}
			for _, tag := range []string{"", "t.1"} {
				server := serverOn(t, memlog.NewStore().Open())
				client := loginRaw(t, server.opts.Listener.Addr().String(), c.role)
				for _, before := range c.before {
					client.answers(comms.AppendCommand(nil, before), 1)
				}
				line := comms.AppendCommand(nil, c.command)
				if tag != "" {
					line = append(bytes.TrimSuffix(line, []byte("}\r\n")), `,"tag":"`+tag+"\"}\r\n"...)
				}
				answers[tag] = client.answers(line, len(c.events))
			}
			for i, plain := range answers[""] {
				tagged, event := answers["t.1"][i], map[string]any{}
				if err := json.Unmarshal([]byte(tagged), &event); err != nil || event["_et"] != c.events[i] {
					t.Fatalf("answer %d is %s, want %s", i, tagged, c.events[i])
				}
				wantTag := any("t.1")
				if event["id"] != nil {
					wantTag = nil
				}
				if event["tag"] != wantTag || strings.Contains(plain, `"tag"`) {
					t.Errorf("answered with %s, and without a tag with %s", tagged, plain)
				}
			}
		})
	}
	for _, name := range slices.Sorted(maps.Keys(commandTable())) {
		if !tested[name] {
			t.Errorf("%s is not tested", name)
		}
	}
}

// TestWelcomeRepeatsTheTag also covers the error for a first command other than hello.
func TestWelcomeRepeatsTheTag(t *testing.T) {
	addr := serveOn(t, memlog.NewStore().Open())
	ticket, _ := keys.Issue(comms.AsClient, "ada", time.Now())
	for line, event := range map[string]string{
		`{"_ct":"hello","v":1,"u":"ada","ticket":"` + ticket + `","tag":"t.1"}`: "welcome",
		`{"_ct":"locate","r":"go","tag":"t.1"}`:                                 "error",
	} {
		answer := dialRaw(t, addr).answers([]byte(line+"\n"), 1)[0]
		if !strings.HasPrefix(answer, `{"_et":"`+event) || !strings.HasSuffix(answer, `,"tag":"t.1"}`) {
			t.Errorf("%s is answered with %s", line, answer)
		}
	}
}

func TestRedirectRepeatsTheTag(t *testing.T) {
	elsewhere := &ownership.RedirectError{Where: ownership.Where{Name: "s2", Addr: "h:2", Epoch: 4}}
	line := appendReply(nil, errorEvent(elsewhere, "go", ""), "t.1")
	want := fmt.Sprintf(`{"_et":"redirect","r":"go","p":%d,"shard":"s2","addr":"h:2","epoch":4,"tag":"t.1"}`, membership.Partition("go"))
	if got := strings.TrimSpace(string(line)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// rawClient is a test client that reads undecoded protocol lines.
type rawClient struct {
	t  *testing.T
	nc net.Conn
	in *bufio.Reader
}

func dialRaw(t *testing.T, addr string) *rawClient {
	t.Helper()
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	if err := nc.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	return &rawClient{t, nc, bufio.NewReader(nc)}
}

// loginRaw logs in with a role. The empty role is an ordinary client.
func loginRaw(t *testing.T, addr, role string) *rawClient {
	t.Helper()
	c := dialRaw(t, addr)
	ticket, _ := keys.Issue(cmp.Or(role, comms.AsClient), "ada", time.Now())
	c.answers(comms.AppendCommand(nil, comms.Hello{Version: comms.Version, User: "ada", Ticket: ticket, As: role}), 1)
	return c
}

// answers sends a command and returns the next count lines, skipping presence events. Like testClient.askLine, it
// retries while the partition is being acquired.
func (c *rawClient) answers(command []byte, count int) (lines []string) {
	c.t.Helper()
	if _, err := c.nc.Write(command); err != nil {
		c.t.Fatal(err)
	}
	for len(lines) < count {
		line, err := c.in.ReadString('\n')
		switch {
		case err != nil:
			c.t.Fatalf("%q, then %v", lines, err)
		case strings.Contains(line, `"code":"`+comms.CodeNotReady+`"`):
			return c.answers(command, count)
		case !strings.Contains(line, `"_et":"presence`):
			lines = append(lines, strings.TrimSpace(line))
		}
	}
	return lines
}
