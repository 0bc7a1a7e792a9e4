package comms

import (
	"errors"
	"flag"
	"os"
	"reflect"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write testdata/golden.txt anew")

// samples returns a populated value of every command and event type, including the legacy forms.
func samples() (commands []Command, events []Event) {
	file := File{Name: "hello.txt", Size: 5, SHA256: "2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824"}
	commands = []Command{
		Hello{Version: 1, User: "ada", Ticket: "1.client.ada.1.x", As: AsMember, Name: "s1", Boot: "b1"},
		Hello{Version: 1, User: "r1", Ticket: "1.member.r1.1.x", As: AsRouter, Name: "r1", Boot: "b2"},
		Hello{Version: 1, User: "ada"}, Hello{Version: 1, User: "ada", Ticket: "t", Client: "c"},
		JoinRoom{Room: "general"}, JoinRoom{Room: "general", After: &Position{Seq: 17, Epoch: 3}}, JoinRoom{Room: "general", After: &Position{}},
		LeaveRoom{Room: "general"}, LeaveRoom{Room: "general", Back: true},
		SendMessage{Room: "general", Content: "hello"},
		SendMessage{Room: "general", Content: "a \"b\" \\ <c> \n\t \u2028 é", ID: "x.1", Again: true, Seen: 9},
		SendMessage{Room: "go", Content: "ada #1234: yes", ID: "x.8", Answers: 1234},
		PutFile{Room: "go", ID: "x.7", Size: 5, SHA256: file.SHA256}, SendMessage{Room: "go", Content: file.Content(), ID: "x.7", File: file}, GetFile{Room: "go", Seq: 12},
		SendMessage{Room: "go", Content: "ada #1234: no", ID: "x.7", Answers: 1234, InThread: true},
		SendMessage{Room: "go", Content: "@here lunch?", ID: "x.9", Here: true}, Whois{Room: "@bob", Tag: "t"}, SetFact{Room: "@ada", Key: FactAway, Value: "yes", Live: true},
		SendMessage{Room: "go", Content: "@channel lunch!", ID: "x.6", Everyone: true},
		SendMessage{Room: "go", Content: "rm *.o *.a", ID: "x.5", Literal: true},
		SetTopic{Room: "go", Topic: "gophers", ID: "x.2", Again: true, Seen: 4},
		Quit{}, History{Room: "go", Before: 5, Limit: 50, Tag: "t"}, History{Room: "go", From: 1, Limit: 500},
		CreateRoom{Room: "new", Description: "fresh"}, ListRooms{Prefix: "g", After: "go", Limit: 10, Tag: "t"}, ListRooms{},
		Locate{Room: "go"}, Locate{Room: "go", At: "h:1"}, Ping{N: 1}, Pong{N: 2}, Renew{}, Status{}, Status{Focus: &Focus{Shard: "s1", Room: "go", User: "ada", Limit: 50}}, Drain{Name: "s1"},
		Yield{Partition: 3, Name: "s1", Boot: "b"}, Offer{Partition: 3, Draining: true}, WatchRooms{},
		SearchRoom{Room: "go", Text: "lunch", Before: 5, Since: 3, Limit: 50, Tag: "t"}, SearchRoom{Room: "go", Text: "lunch", Limit: 500},
		SearchRoom{Room: "go", Text: "lunch", Limit: 50, Also: "sales:0 ada+bob:1200"},
		SearchRoom{Room: "go", Text: " #4: ", Limit: 50, Thread: 4}, ListThreads{Room: "go", From: 1, To: 100},
		ListUnread{Room: "go", Rooms: []UnreadQuery{{"go", Spans{{41, 90}}, []ThreadChoice{{4, 30, true}}}}, Words: []string{"deploy"}},
		Hello{Version: 1, User: "ada", Key: "k", Sig: "x", Channel: "y", Claim: true}, ChangeName{User: "deploy-bot", Do: KeepName, Tag: "t"},
		SetFact{Room: "go", Key: "role.bob", Value: RoleOwner, Tag: "t"}, SetFact{Room: "go", Key: FactGuests}, SetFact{Room: "@ada", Key: FactRead, Value: "go:7", Live: true}, ListFacts{Room: "go", Tag: "t"},
		Hello{Version: 1, User: "ada", Key: "k", Sig: "x", Device: "laptop"}, ListDevices{User: "ada", Tag: "t"}, ChangeName{User: "ada", Do: RemoveKey, Device: "laptop", Tag: "t"},
		SetFact{Room: "go", Key: "role.eve", Value: RoleBanned, Why: "spam"}, ChangeName{User: "eve", Do: BlockName, Key: "K", By: "ada", Why: "spam", Tag: "t"},
		ChangeName{User: OperatorUser, Do: NoteAct, Device: "ada-laptop", Did: "banned eve in #go", Why: "spam"}, ListActs{Before: 5, Limit: 50},
		MeasureSpace{},
		ChangeName{User: "ada", Do: AddHook, Code: HookKey("k3wz0c5p7xq2m9v4t8r6n1b5ya"), Value: "go", Tag: "t"}, ListArrivals{Since: 5, After: "eve", Limit: 50},
		ChangeName{User: "ada", Do: SetPhone, Value: "https://ntfy.sh/k3f9q2x7 text", Tag: "t"},
		Call{User: "ada", Room: "go", By: "bob", Time: 1700000000000, Text: "ada: lunch?", Joins: true, Seq: 17, Tag: "t"},
		RoomsChanged{Rooms: []string{"go", "ada+bob"}, Tag: "t"}, FindUnread{User: "ada", Room: "go", After: 16, Since: 1700000000000, Tag: "t"},
		Call{User: "ada", Tag: "t", Failure: "push notifications to ntfy.sh fail: the server cannot be reached"},
		Hello{Version: 1, User: "ada", Key: "k", Sig: "x", Claim: true, Device: "ssh-ed25519-k7m2", From: "192.0.2.7"}, Hello{Version: 1, User: "ada", Ticket: "t", Sig: "x", From: "192.0.2.7", Client: "c"},
		ListSaid{User: "ada", Tag: "t"}, ListSaid{User: "ada", From: Place{Partition: 3, Room: "go", Seq: 9}},
		ListInvitations{Tag: "t"}, ChangeName{User: "ada", Do: RevokeInvitation, Value: "3f9c02b7e1", Tag: "t"},
		GetPicture{User: "ada", Tag: "t"},
		ListRooms{Usage: true}, ListPeople{In: "go", Limit: 1},
		ListPeople{Users: []string{"ada", "bob"}, Tag: "t"}, ListPeople{Query: "ev", InvitedBy: "bob", After: "ada", Limit: 1},
		Forward{From: "192.0.2.7", URL: "https://chat.example.org", HTTP: true, Sig: "x"},
		ListKeys{User: "ada"}, ListKeys{Key: "0K2mQ9xv7c1bZr8tYw4nHs6dLf3gJp5aEu0iOk2mQ9w"},
		ChangeName{User: OperatorUser, Do: SetHostKey, Value: "sealed", Tag: "t"},
		Hello{Version: 1, User: "ada", Discover: true, Cluster: "c"}, ChangeName{User: OperatorUser, Do: PinPartition, Value: "go s2", Tag: "t"},
		ChangeName{User: OperatorUser, Do: ChangeSecret, Code: "u7RkUD8js21g5VjU", Value: SecretUse + " k3f9q2x7 p8ndZ4wc", Tag: "t"},
	}
	events = []Event{
		LoginSuccessful{Session: "sid", User: "a1b2c", Rooms: []Room{{Name: "general", Description: "General discussions"}}},
		LoginSuccessful{Session: "sid", User: "a1b2c"},
		RoomParticipation{Room: "general", User: "a1b2c", Status: "joined"},
		UserJoinedRoom{Room: "general", Users: []string{"a1b2c", "x9y8z"}},
		UserJoinedRoom{Room: "general", Users: []string{"ada"}, Count: 1, Description: "d", Head: 4, HeadEpoch: 2, Epoch: 3},
		UserJoinedRoom{Room: "general", Silent: true, Head: 4, HeadEpoch: 2, Epoch: 3},
		UserJoinedRoom{Room: "go", Users: []string{"ada"}, Count: 1, Head: 1600, HeadEpoch: 2, Epoch: 3, Keeps: 86400000, First: 1501},
		UserMessage{Room: "general", User: "a1b2c", Content: "hello"},
		UserMessage{Room: "general", User: "ada", Content: "x\x01\u007f<", ID: "x.1", Seq: 12, Epoch: 3, Time: 1700000000000},
		UserMessage{Room: "general", User: "ada", Content: "asks: lunch?", ID: "x.3", Seq: 14, Epoch: 3, Time: 1, Fields: `"kind":"poll","ends":5`},
		UserMessage{Room: "go", User: "bob", Content: "ada #1234: yes", ID: "x.8", Seq: 1235, Epoch: 3, Time: 1, Fields: Answer{Seq: 1234}.Fields()},
		TopicChanged{Room: "go", User: "ada", Topic: "gophers", ID: "x.2", Seq: 13, Epoch: 3, Time: 1},
		HistoryPage{Room: "go", Records: []Record{{Kind: KindMessage, Seq: 1, Epoch: 1, User: "ada", ID: "x.1", Time: 5, Content: "hi"}}, Head: 1, Epoch: 2, More: true, Tag: "t"},
		HistoryPage{Room: "go", Records: []Record{{Kind: KindMessage, Seq: 1, Epoch: 1, User: "ada", ID: "x.3", Time: 5, Content: "asks: lunch?", Fields: `"kind":"poll","ends":5`}}, Head: 1, Epoch: 2},
		SearchPage{Room: "go", Records: []Record{{Kind: KindMessage, Seq: 4, Epoch: 1, User: "ada", ID: "x.1", Time: 5, Content: "Lunch?"}}, From: 2, Time: 3, Epoch: 2, Tag: "t"},
		SearchPage{Room: "go", Records: []Record{}, From: 1, Time: 3, Epoch: 2, Also: []SearchPage{{Room: "sales", Records: []Record{}, From: 1, Time: 4, Epoch: 1}}},
		ThreadList{Room: "go", Threads: []Thread{{Root: 4, Replies: []uint64{7, 950}}}, To: 100, Head: 2000},
		UnreadList{Room: "go", Rooms: []RoomUnread{{"go", 90, 90, Spans{{41, 60}}, []UnreadItem{{61, 61, 4, ReasonThread, "bob", true, 1766400000000, "yes", 4, false}}}}},
		InvitationList{[]Invitation{{ID: "3f9c02b7e1", By: "eve", Uses: 5, Used: 1, Expires: 1700000000000, Suspended: "its author is blocked"}}, "t"},
		Picture{Data: "iVBORw0K", Tag: "t"},
		PeopleList{People: []Profile{{User: "ada", Operator: true}, {User: "bob", RecoveredBy: "ada", Recovered: 1700000000000}}, Tag: "t"},
		PeopleList{People: []Profile{{User: "eve", Registered: 1700000000000, InvitedBy: "bob", Blocked: true}}, Next: "eve"},
		DeviceList{Devices: []Device{{Name: "phone", Asks: true}}, Recoveries: []Recovery{{By: "ada", Time: 1700000000000}}},
		HistoryCut{Room: "go", At: 7},
		Welcome{Version: 1, Session: "s", User: "ada", Role: "shard", Name: "s1", Boot: "b", Ticket: "t", Expires: 5},
		Welcome{Version: 1, Session: "s", User: "ada", Role: "router", Name: "r1", Boot: "b", Ticket: "t", Expires: 5, Cluster: "c"},
		Welcome{Version: 1, Session: "s", User: "ada", Role: "router", Name: "r1", Boot: "b", Ticket: "t", Expires: 5, Cluster: "c", Own: true, Names: true},
		Welcome{Version: 1, Session: "s", User: "ada", Role: "router", Name: "r1", Boot: "b", Ticket: "t", Expires: 5, Cluster: "c", Guest: "too many", Names: true},
		Ticket{"t", 5}, RoomLeft{"go"}, RoomCreated{"go", "d", 2}, RoomList{Rooms: []Room{{Name: "go", Description: "d"}}, Next: "go", Tag: "t"},
		Presence{Room: "go", Joined: []string{"a"}, Left: []string{"b"}, Count: 2}, PresenceList{Room: "go", Users: []string{"a"}, Count: 1},
		Located{Room: "go", Partition: 3, Shard: "s1", Addr: "h:1", Epoch: 4},
		Located{Room: "go", Partition: 3, Shard: "s1", Addr: "h:1", Epoch: 4, Pinned: "s2", Moving: true}, RouterList{Routers: []string{"a:8080", "b:8080"}},
		ServerInfo{Name: "Acme", Private: true, Recovery: true, Setup: true},
		StatusReport{Cluster: "px", Partitions: 271, Table: "ab", Members: []MemberStatus{}, Pins: []PartitionPin{{Partition: 3, Shard: "s2", Room: "go"}}},
		Redirect{Room: "go", Partition: 3, Shard: "s1", Addr: "h:1", Epoch: 4, ID: "x.1", Retry: 200},
		RoomMoving{3, []string{"go"}, "s2", "h:2"},
		RoomMoved{Partition: 3, Rooms: []string{"go"}, Shard: "s2", Addr: "h:2", Epoch: 5, Spread: 100, Ticket: "t", Expires: 6},
		Error{Code: CodeNotJoined, Message: "m", Room: "go", ID: "x.1", Tag: "t", Retry: 9},
		UserJoinedRoom{Room: "go", Head: 4, HeadEpoch: 2, Epoch: 3, Seat: 17},
		Error{Code: CodeReplaced, Message: "m", Room: "go", Seat: 17},
		Redirect{Room: "go", Partition: 3, Shard: "s1", Addr: "h:1", Epoch: 4, ID: "x.1", Seat: 17},
		PingEvent{1}, PongEvent{2}, Goodbye{CodeQuit},
		StatusReport{Cluster: "px", Partitions: 271, Table: "ab", Members: []MemberStatus{{Name: "s1", Role: "shard", State: "active", Client: "h:1", Gossip: "h:2", Boot: "b", Owned: 1, Rooms: 2, Sessions: 3, Stored: 4}}},
		StatusReport{Cluster: "px", Partitions: 271, Table: "ab", Members: []MemberStatus{{Name: "s1", Role: "shard", State: "active", Client: "h:1", Gossip: "h:2", Boot: "b", Unknown: true}}},
		StatusReport{Cluster: "px", Partitions: 271, Table: "ab", Members: []MemberStatus{{Name: "s1", Role: "shard", State: "active", Client: "h:1", Gossip: "h:2", Boot: "b", Owned: 1, Rooms: 2, Sessions: 3, Cut: true}}},
		StatusReport{
			Cluster: "px", Partitions: 271, Table: "ab",
			Members: []MemberStatus{{Name: "s1", Role: "shard", State: "active", Client: "h:1", Gossip: "h:2", Boot: "b", Stuck: true, Refused: 5, Slowed: 3, TurnedAway: 2, MissingReplicas: 1, DiskFree: 6, DiskSize: 7, CertificateEnds: 8, Version: "v1"}},
			Faults:  []Fault{{What: "the disk is full", Remedy: "make room", Since: 9, Members: []string{"s1"}}},
		},
		StatusReport{Cluster: "px", Partitions: 271, Table: "ab", Members: []MemberStatus{}, Hooks: "https://h:2"},
		StatusReport{
			Cluster: "px", Partitions: 2, Table: "ab",
			Members: []MemberStatus{{Name: "s1", Role: "shard", State: "active", Boot: "b", BytesIn: 5, BytesOut: 90, Delays: Delays{Counts: [15]uint64{1: 1}, Micros: 300}, Memory: 4096}},
			Activity: &Activity{
				Shards:  []ShardActivity{{Boot: "b", Flow: Flow{Messages: 12, BytesIn: 1, BytesOut: 18, P99: 500000}, Held: []HeldPartition{{Partition: 1, Rooms: 3}}, Behind: 1, Start: "px shard --name s1"}},
				Rooms:   []RoomActivity{{Room: "go", Partition: 1, Shard: "s1", People: 2, Flow: Flow{Refused: 1}, Waiting: 3, Waited: 7, Slowed: []string{"eve"}, Behind: 1}, {Room: "c", Shard: "s1", Closed: true}},
				Readers: []ReaderActivity{{User: "r1", Router: true, Room: "go", Member: "s1", From: "h:9", Behind: 40}, {User: "ada", Room: "go", Member: "s1", Through: "r1"}},
				Table:   []string{"s1", "s1"}, Missing: []string{"s2"},
			},
		},
		DrainProgress{"s1", 2, 3, true}, Yielded{3, YieldQueued}, Offered{3, true}, RoomReport{3, []Room{{Name: "go", Description: "d"}}, true, true, ""}, RoomReport{3, nil, true, false, "damaged"},
		Done{Room: "go", Tag: "t", Head: 42}, RoomFacts{Room: "go", Facts: []Fact{{"role.bob", RoleOwner}}, Operators: []string{"ada"}, Tag: "t"}, FactTold{Room: "@ada", Key: FactRead, Value: "go:7"}, FactTold{Room: "@ada", Key: FactRead, Clients: 2}, FactTold{Room: "@ada", Key: FactRead, Clients: 2, Phone: true}, NamesTaken{"go", []string{"ada"}},
		ArrivalList{[]Arrival{{"eve", 1700000000000, "192.0.2.7", true}}, "t"},
		ActList{[]Act{{Seq: 4, Time: 1700000000000, By: OperatorUser, Device: "ada-laptop", Did: "banned eve in #go", Why: "spam"}}, "t"},
		SpaceReport{Time: 1700000000000, Rooms: []RoomSpace{{"go", 2, 90, 1, 512}}, Tag: "t"},
		DeviceList{Devices: []Device{{Name: "laptop", Added: 1700000000000}, {Name: "desk", Asks: true}}, Tag: "t"},
		DeviceList{Devices: []Device{{Name: "laptop", Asks: true}}, Phone: "https://ntfy.sh/k3f9q2x7"},
		SaidPage{Room: "go", Facts: []Fact{{"role.ada", RoleOwner}}, Records: []Record{{Kind: KindMessage, Seq: 1, Epoch: 1, User: "ada", ID: "x.1", Time: 5, Content: "hi"}}, Next: &Place{Partition: 3, Room: "go"}, Tag: "t"},
		FileReady{Head: 11}, FileStart{File: file}, FileChunk{Size: 5},
		UserStatus{Room: "@bob", Status: StatusAway, Tag: "t"},
		UserStatus{Room: "@bob", Status: StatusOnline, Text: "at lunch", Until: 1766400000000, Job: "Designer", Zone: "Asia/Tokyo"},
		RoomList{Rooms: []Room{{Name: "go", Description: "d", Active: 1766400000000, Size: 29}}},
		PeopleList{People: []Profile{{User: "ada"}}, Next: "ada", In: "go", Size: 29},
		KeyList{Claimed: true, Keys: []string{"k"}, Host: "sealed"},
		DeviceList{Devices: []Device{{Name: "hook-go", Added: 1700000000000, Room: "go"}, {Name: "reader-go", Added: 1700000000000, Room: "go", Reads: true}}},
		UserMessage{Room: "go", User: "ada", Content: "made bob an owner", ID: "x.4", Seq: 15, Epoch: 3, Time: 1, Fields: Fact{"role.bob", RoleOwner}.Fields()},
		UserMessage{Room: "go", User: "ada", Content: "hi", ID: "x.5", Seq: 16, Epoch: 3, Time: 1, Own: true},
		UserMessage{Room: "go", User: "ada", Content: "hi", ID: "x.9", Seq: 17, Epoch: 3, Time: 1, Taken: true},
	}
	return commands, events
}

func TestGoldenBytesOfEveryType(t *testing.T) {
	commands, events := samples()
	var got []byte
	for _, c := range commands {
		got = AppendCommand(got, c)
	}
	for _, e := range events {
		got = AppendEvent(got, e)
	}
	if *update {
		if err := os.WriteFile("testdata/golden.txt", got, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile("testdata/golden.txt")
	if err != nil {
		t.Fatal(err)
	}
	gotLines, wantLines := strings.Split(string(got), "\n"), strings.Split(string(want), "\n")
	for i := range min(len(gotLines), len(wantLines)) {
		if gotLines[i] != wantLines[i] {
			t.Errorf("line %d\n got %s\nwant %s", i+1, gotLines[i], wantLines[i])
		}
	}
	if len(gotLines) != len(wantLines) {
		t.Errorf("%d lines, want %d", len(gotLines), len(wantLines))
	}
}

func TestSamplesRoundTrip(t *testing.T) {
	commands, events := samples()
	for _, c := range commands {
		got, err := DecodeCommand(AppendCommand(nil, c))
		if err != nil || !reflect.DeepEqual(got, c) {
			t.Errorf("%#v came back as %#v, %v", c, got, err)
		}
	}
	for _, e := range events {
		got, err := DecodeEvent(AppendEvent(nil, e))
		if err != nil {
			t.Errorf("%#v: %v", e, err)
			continue
		}
		// A nil list and an empty one are the same on the wire.
		if again := AppendEvent(nil, got); string(again) != string(AppendEvent(nil, e)) {
			t.Errorf("%#v came back as %#v", e, got)
		}
	}
}

func TestLegacyWireFormat(t *testing.T) {
	for want, line := range map[string][]byte{
		`{"_ct":"join_room","r":"general"}`:                AppendCommand(nil, JoinRoom{Room: "general"}),
		`{"_ct":"leave_room","r":"general"}`:               AppendCommand(nil, LeaveRoom{Room: "general"}),
		`{"_ct":"send_message","r":"general","c":"hello"}`: AppendCommand(nil, SendMessage{Room: "general", Content: "hello"}),
		`{"_ct":"quit"}`: AppendCommand(nil, Quit{}),
		`{"_et":"room_participation","r":"general","u":"a1b2c","s":"joined"}`: AppendEvent(nil,
			RoomParticipation{"general", "a1b2c", "joined"}),
		`{"_et":"user_joined_room","r":"general","us":["a1b2c","x9y8z"]}`: AppendEvent(nil,
			UserJoinedRoom{Room: "general", Users: []string{"a1b2c", "x9y8z"}}),
		`{"_et":"user_message","r":"general","u":"a1b2c","c":"hello"}`: AppendEvent(nil,
			UserMessage{Room: "general", User: "a1b2c", Content: "hello"}),
		`{"_et":"login_successful","s":"<session id>","u":"<user id>","rs":[{"n":"general","d":"General discussions"}]}`: AppendEvent(nil, LoginSuccessful{"<session id>", "<user id>", []Room{{Name: "general", Description: "General discussions"}}}),
	} {
		if string(line) != want+"\r\n" {
			t.Errorf("got %q, want %q and CR LF", line, want)
		}
	}
}

func TestAppendMessageAllocatesNothing(t *testing.T) {
	m := UserMessage{Room: "general", User: "ada", Content: "twenty-one bytes here", ID: "AAAAAAAAAAAAAAAA.1", Seq: 12345, Epoch: 7, Time: 1700000000000}
	buf := make([]byte, 0, 512)
	if n := testing.AllocsPerRun(100, func() { buf = AppendMessage(buf[:0], &m) }); n != 0 {
		t.Errorf("%v allocations, want 0", n)
	}
}

func TestBadLinesAreRefusedWithTheirCode(t *testing.T) {
	for name, c := range map[string]struct{ line, code string }{
		"empty":                   {"", CodeNotJSON},
		"not JSON":                {"hello", CodeNotJSON},
		"an array":                {`["_ct"]`, CodeNotJSON},
		"unfinished":              {`{"_ct":"quit"`, CodeNotJSON},
		"trailing bytes":          {`{"_ct":"quit"} x`, CodeNotJSON},
		"too deep":                {`{"_ct":"quit","x":` + strings.Repeat("[", 10000) + strings.Repeat("]", 10000) + `}`, CodeNotJSON},
		"raw control in a string": {"{\"_ct\":\"qu\x01it\"}", CodeNotJSON},
		"leading zero":            {`{"_ct":"ping","n":01}`, CodeNotJSON},
		"not UTF-8":               {"{\"_ct\":\"quit\xff\"}", CodeNotUTF8},
		"overlong":                {"{\"_ct\":\"\xc0\xaf\"}", CodeNotUTF8},
		"lone surrogate":          {`{"_ct":"send_message","r":"go","c":"\ud800"}`, CodeNotUTF8},
		"low surrogate":           {`{"_ct":"send_message","r":"go","c":"\udc00x"}`, CodeNotUTF8},
		"unknown type":            {`{"_ct":"fly"}`, CodeUnknownType},
		"no type":                 {`{"r":"go"}`, CodeUnknownType},
		"type not a string":       {`{"_ct":1}`, CodeUnknownType},
		"repeated key":            {`{"_ct":"join_room","r":"a","r":"b"}`, CodeBadField},
		"room not a string":       {`{"_ct":"join_room","r":1}`, CodeBadField},
		"number as string":        {`{"_ct":"ping","n":"12"}`, CodeBadField},
		"negative":                {`{"_ct":"ping","n":-1}`, CodeBadField},
		"fraction":                {`{"_ct":"ping","n":1.5}`, CodeBadField},
		"exponent":                {`{"_ct":"ping","n":1e400}`, CodeBadField},
		"beyond 2^53":             {`{"_ct":"ping","n":9007199254740993}`, CodeBadField},
		"2^63":                    {`{"_ct":"ping","n":9223372036854775808}`, CodeBadField},
		"after not an object":     {`{"_ct":"join_room","r":"go","after":3}`, CodeBadField},
		"empty room":              {`{"_ct":"join_room","r":""}`, CodeBadRoom},
		"upper case room":         {`{"_ct":"join_room","r":"Go"}`, CodeBadRoom},
		"room of 65":              {`{"_ct":"join_room","r":"` + strings.Repeat("a", 65) + `"}`, CodeBadRoom},
		"user of 33":              {`{"_ct":"hello","v":1,"u":"` + strings.Repeat("a", 33) + `"}`, CodeBadUser},
		"homoglyph user":          {`{"_ct":"hello","v":1,"u":"аda"}`, CodeBadUser},
		"unknown role":            {`{"_ct":"hello","v":1,"as":"king"}`, CodeBadField},
		"empty content":           {`{"_ct":"send_message","r":"go","c":""}`, CodeBadContent},
		"escape character":        {`{"_ct":"send_message","r":"go","c":"\u001b[2J"}`, CodeBadContent},
		"C1":                      {`{"_ct":"send_message","r":"go","c":"\u009b"}`, CodeBadContent},
		"carriage return":         {`{"_ct":"send_message","r":"go","c":"a\rb"}`, CodeBadContent},
		"content over 16 KiB":     {`{"_ct":"send_message","r":"go","c":"` + strings.Repeat("a", MaxContent+1) + `"}`, CodeTooLong},
		"bad id":                  {`{"_ct":"send_message","r":"go","c":"x","id":"a b"}`, CodeBadID},
		"newline in description":  {`{"_ct":"create_room","r":"go","d":"a\nb"}`, CodeBadContent},
		"page of 0":               {`{"_ct":"history","r":"go","n":0}`, CodeBadRange},
		"page of 10^9":            {`{"_ct":"history","r":"go","n":1000000000}`, CodeBadRange},
		"block since yesterday":   {`{"_ct":"name","do":"block","u":"eve","val":"-24h"}`, CodeBadField},
		"here without @here":      {`{"_ct":"send_message","r":"go","c":"come here","here":true}`, CodeBadField},
		"whois of a public room":  {`{"_ct":"whois","r":"go"}`, CodeBadRoom},
		"stored away":             {`{"_ct":"set","r":"@ada","key":"away","val":"yes"}`, CodeBadField},
		"away in a public room":   {`{"_ct":"set","r":"go","key":"away","val":"yes","live":true}`, CodeBadField},
		"pin with a leading zero": {`{"_ct":"set","r":"go","key":"pin.07","val":"yes"}`, CodeBadField},
		"pin with text":           {`{"_ct":"set","r":"go","key":"pin.7","val":"hello"}`, CodeBadField},
		"search for nothing":      {`{"_ct":"search_room","r":"go","n":1}`, CodeBadContent},
		"search for blanks":       {`{"_ct":"search_room","r":"go","n":1,"c":" \n "}`, CodeBadContent},
		"search for 513 bytes":    {`{"_ct":"search_room","r":"go","n":1,"c":"` + strings.Repeat("a", 513) + `"}`, CodeTooLong},
		"search for an escape":    {`{"_ct":"search_room","r":"go","n":1,"c":"\u001b[2J"}`, CodeBadContent},
		"search without a cursor": {`{"_ct":"search_room","r":"go","n":1,"c":"x","also":"sales"}`, CodeBadField},
		"search in a bad room":    {`{"_ct":"search_room","r":"go","n":1,"c":"x","also":"A:0"}`, CodeBadRoom},
		"thread in several rooms": {`{"_ct":"search_room","r":"go","n":1,"c":"x","also":"a:0","thread":1}`, CodeBadField},
		"threads of 501 records":  {`{"_ct":"threads","r":"go","from":1,"to":501}`, CodeBadRange},
		"search page of 501":      {`{"_ct":"search_room","r":"go","n":501,"c":"x"}`, CodeBadRange},
		"both ends of a history":  {`{"_ct":"history","r":"go","n":1,"before":3,"from":1}`, CodeBadRange},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := DecodeCommand([]byte(c.line))
			var e *Error
			if !errors.As(err, &e) || e.Code != c.code {
				t.Fatalf("got %#v, %v (%+v); want code %s", got, err, e, c.code)
			}
		})
	}
}

func TestRefusalNamesRoomAndID(t *testing.T) {
	_, err := DecodeCommand([]byte(`{"_ct":"send_message","r":"go","c":"","id":"x.7"}`))
	if e := AsError(err); e.Room != "go" || e.ID != "x.7" {
		t.Errorf("got %+v", e)
	}
}

func TestUnknownFieldsAreSkipped(t *testing.T) {
	line := `{"new":{"a":[1,{"b":null}]},"_ct":"join_room","r":"go","x":true,"R":"no"}` + "\r\n"
	got, err := DecodeCommand([]byte(line))
	if err != nil || !reflect.DeepEqual(got, JoinRoom{Room: "go"}) {
		t.Errorf("got %#v, %v", got, err)
	}
	if e, err := DecodeEvent([]byte(`{"_et":"later"}`)); e != nil || err != nil {
		t.Errorf("unknown event: got %v, %v; want to be skipped", e, err)
	}
}

// The protocol once documented these fields and values, so third-party programs may send them.
func TestObsoleteProtocolFieldsAreAccepted(t *testing.T) {
	hello, err := DecodeCommand([]byte(`{"_ct":"hello","v":1,"u":"ada","features":["f"]}`))
	if want := (Hello{Version: 1, User: "ada"}); err != nil || hello != want {
		t.Errorf("hello: %#v, %v", hello, err)
	}
	for _, line := range []string{
		`{"_et":"welcome","v":1,"s":"s","u":"ada","role":"shard","name":"s1","boot":"b","features":["f"]}`,
		`{"_et":"goodbye","reason":"slow","retry":5}`, `{"_et":"goodbye","reason":"replaced","retry":5}`,
	} {
		if e, err := DecodeEvent([]byte(line)); e == nil || err != nil {
			t.Errorf("%s: %#v, %v", line, e, err)
		}
	}
}

// Every line that the fast decoder accepts must mean the same to the general decoder.
func FuzzViewSend(f *testing.F) {
	for _, line := range []string{
		`{"_ct":"send_message","r":"go","c":"hello","id":"a-1"}`,
		`{"_ct":"send_message","r":"go","c":"日本","id":"a.1","again":true,"seen":17}`,
		`{ "c":"x" , "id":"1","_ct":"send_message","r":"go"}`,
		`{"_ct":"send_message","r":"go","r":"tea","c":"twice","id":"a"}`,
		`{"_ct":"send_message","r":"go","c":"a\\n","id":"a"}`,
		`{"_ct":"send_message","r":"go","c":"a","id":"a","seen":1e3}`,
		`{"_ct":"quit"}`,
	} {
		f.Add([]byte(line))
	}
	f.Fuzz(func(t *testing.T, line []byte) {
		v, ok := ViewSend(line)
		if !ok {
			return
		}
		got := SendMessage{Room: string(v.Room), Content: string(v.Content), ID: string(v.ID), Again: v.Again, Seen: v.Seen}
		want, err := DecodeCommand(line)
		if err != nil || want != Command(got) {
			t.Fatalf("%q: viewed as %+v, decoded as %+v, %v", line, got, want, err)
		}
	})
}

// Otherwise no real message would take the fast path.
func TestViewSendAcceptsTypicalMessages(t *testing.T) {
	for _, c := range []SendMessage{
		{Room: "go", Content: "hello", ID: "a-1"},
		{Room: "go", Content: "日本 👩‍👩‍👧", ID: "a-1", Again: true, Seen: 17},
	} {
		line := AppendCommand(nil, c)
		v, ok := ViewSend(line)
		if !ok || string(v.Room) != c.Room || string(v.Content) != c.Content || string(v.ID) != c.ID || v.Again != c.Again || v.Seen != c.Seen {
			t.Errorf("%s: %+v, %t", line, v, ok)
		}
		if n := testing.AllocsPerRun(100, func() { ViewSend(line) }); n != 0 {
			t.Errorf("%s: %g allocations", line, n)
		}
	}
}

func FuzzDecodeCommand(f *testing.F) {
	commands, _ := samples()
	for _, c := range commands {
		f.Add(AppendCommand(nil, c))
	}
	f.Fuzz(func(t *testing.T, line []byte) {
		c, err := DecodeCommand(line)
		if err != nil {
			if AsError(err).Code == CodeInternal {
				t.Fatalf("%q: error without a code: %v", line, err)
			}
			return
		}
		again, err := DecodeCommand(AppendCommand(nil, c))
		if err != nil || string(AppendCommand(nil, again)) != string(AppendCommand(nil, c)) {
			t.Fatalf("%#v came back as %#v, %v", c, again, err)
		}
	})
}

func FuzzDecodeEvent(f *testing.F) {
	_, events := samples()
	for _, e := range events {
		f.Add(AppendEvent(nil, e))
	}
	f.Fuzz(func(t *testing.T, line []byte) {
		e, err := DecodeEvent(line)
		if err != nil || e == nil {
			return
		}
		again, err := DecodeEvent(AppendEvent(nil, e))
		if err != nil || string(AppendEvent(nil, again)) != string(AppendEvent(nil, e)) {
			t.Fatalf("%#v came back as %#v, %v", e, again, err)
		}
	})
}

func BenchmarkAppendMessage(b *testing.B) {
	m := UserMessage{Room: "general", User: "ada", Content: "twenty-one bytes here", ID: "AAAAAAAAAAAAAAAA.1", Seq: 12345, Epoch: 7, Time: 1700000000000}
	buf := make([]byte, 0, 512)
	b.ReportAllocs()
	for b.Loop() {
		buf = AppendMessage(buf[:0], &m)
	}
}

func BenchmarkDecodeSendMessage(b *testing.B) {
	line := AppendCommand(nil, SendMessage{Room: "general", Content: "twenty-one bytes here", ID: "AAAAAAAAAAAAAAAA.1"})
	b.ReportAllocs()
	for b.Loop() {
		if _, err := DecodeCommand(line); err != nil {
			b.Fatal(err)
		}
	}
}
