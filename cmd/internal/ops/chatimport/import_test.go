package chatimport

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/ops/chatimport/source"
	"positivity-exchange/cmd/internal/ops/chatimport/source/sourcetest"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
	"positivity-exchange/shard/roomlog/sqlitelog"
	"positivity-exchange/shard/roomlog/transfer"
)

var update = flag.Bool("update", false, "rewrite the files in testdata")

func slackJob(t *testing.T, more sourcetest.Export, lines string) job {
	return job{format: source.Slack, path: sourcetest.Slack().With(more).Zip(t), plan: keepPublic + lines}
}

func sampleJobs(t *testing.T) []job {
	return []job{
		slackJob(t, nil, ""),
		{format: source.Discord, path: sourcetest.Discord().Dir(t), plan: keepPublic + "channel:100,general,public\nchannel:300,forum,private:ada\n"},
		{format: source.Mattermost, path: sourcetest.Mattermost().Zip(t), plan: keepPublic},
	}
}

// checkGolden imports a sample twice, and compares the summary and the storage with a file in testdata.
func checkGolden(t *testing.T, j job, log roomlog.Log) {
	s := j.mustRun(t, log)
	stored := dump(t, log)
	got, path := strings.Join(s.Lines(), "\n")+"\n\n"+stored, "testdata/"+j.format+".txt"
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(path); err != nil || got != string(want) {
		t.Errorf("%s differs (%v); got:\n%s", path, err, got)
	}
	j.plan = "server:access,,keep\n" // The plan was lost.
	if again := j.mustRun(t, log); again.Imported+again.Accounts != 0 || again.Present != s.Imported || dump(t, log) != stored {
		t.Errorf("the second import did %q, and left:\n%s", again.Lines(), dump(t, log))
	}
}

func TestSamplesAreImportedOnce(t *testing.T) {
	for _, j := range sampleJobs(t) {
		checkGolden(t, j, newLog(t))
	}
}

// TestLongStorageBackends also stores the largest groups of records that must be in one append.
func TestLongStorageBackends(t *testing.T) {
	testlevel.Long(t)
	sqlite, err := sqlitelog.Open(t.TempDir(), sqlitelog.Options{Partitions: membership.Partitions})
	if err != nil {
		t.Fatal(err)
	}
	defer sqlite.Close()
	nats, err := jetstreamlog.Open(jetstreamlog.Options{
		Sync: roomlog.SyncNormal,
		URL:  natstest.Start(t, natstest.Config{}).URL(), Cluster: "px", Partitions: membership.Partitions,
		TimeoutFactor: natstest.TimeoutFactor,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer nats.Close()
	for _, log := range []roomlog.Log{sqlite, nats} {
		checkGolden(t, slackJob(t, nil, ""), log)
		if s := slackJob(t, largeMessages(), "").mustRun(t, log); s.Reactions != maxReactions {
			t.Errorf("got %q", s.Lines())
		}
		dump(t, log)
	}
}

// largeMessages returns a day with 60 pins, and a reply with three parts and 950 reactions.
func largeMessages() sourcetest.Export {
	var users, ids, day []string
	for n := range 950 {
		ids = append(ids, fmt.Sprintf(`"W%d"`, n))
		users = append(users, fmt.Sprintf(`{"id": "W%d", "name": "w%[1]d"}`, n))
	}
	for n := range 60 {
		day = append(day, fmt.Sprintf(`{"user": "U1", "ts": "1601000000.%06d", "text": "pin %[1]d", "pinned_to": ["C1"]}`, n))
	}
	day = append(day, `{"user": "U1", "ts": "1601000001.000000", "thread_ts": "1600000001.000100", "text": "`+strings.Repeat("word ", 8000)+
		`", "reactions": [{"name": "tada", "users": [`+strings.Join(ids, ",")+`]}]}`)
	return sourcetest.Export{
		"users.json":              strings.Replace(sourcetest.Slack()["users.json"], "[", "["+strings.Join(users, ",")+",", 1),
		"general/2020-09-25.json": "[" + strings.Join(day, ",") + "]",
	}
}

func TestLimitsOfShardsApply(t *testing.T) {
	log := newLog(t)
	s := slackJob(t, largeMessages(), "").mustRun(t, log)
	if s.Pins != maxPins || s.Omitted[omitPins] != 11 || s.Omitted[omitSurplus] != 50 {
		t.Errorf("got %q", s.Lines())
	}
	stored := dump(t, log)
	expect(t, stored, "ada: pin 9\n  22 ada: pin 10\n  23 px: pin.22=yes\n", `{"c":"ada #2: word word`)
	if parts := strings.Count(stored, "word word\n") + strings.Count(stored, "word …"); parts != 2 {
		t.Errorf("%d parts end in the middle of the text, want 2", parts)
	}
}

func TestInterruptedImportResumes(t *testing.T) {
	var day []string // enough for two appends, with pins and replies in both
	for n := range batchRecords {
		more := map[int]string{0: `, "pinned_to": ["C1"]`, 1: `, "thread_ts": "1601000000.000000"`}[n%15]
		day = append(day, fmt.Sprintf(`{"user": "U1", "ts": "1601000000.%06d", "text": "x"%s}`, n, more))
	}
	long := sourcetest.Export{
		"users.json": "[]", "channels.json": `[{"id": "C1", "name": "a"}]`, "a/1.json": "[" + strings.Join(day, ",") + "]",
	}
	for _, j := range append(sampleJobs(t), job{format: source.Slack, path: long.Zip(t), plan: keepPublic}) {
		whole := newLog(t)
		j.mustRun(t, whole)
		want := dump(t, whole)
		wantVersion, _ := whole.Version(t.Context())
		for appends := range -1 - whole.appendsLeft {
			log := newLog(t)
			log.appendsLeft = appends
			if _, err := j.run(t, log); !errors.Is(err, errKilled) {
				t.Fatalf("after %d appends: got %v", appends, err)
			}
			if version, _ := log.Version(t.Context()); version < roomlog.Importing {
				t.Errorf("after %d appends, nodes could start", appends)
			}
			log.appendsLeft = -1
			j.mustRun(t, log)
			if version, _ := log.Version(t.Context()); dump(t, log) != want || version != wantVersion {
				t.Fatalf("%s, after %d appends: got version %d and\n%s", j.format, appends, version, dump(t, log))
			}
		}
	}
}

func TestPartialImportCanBeKeptInUsedStorage(t *testing.T) {
	log := newLog(t)
	store(t, log, "other", message("eve", "earlier"))
	log.appendsLeft = 3
	if _, err := slackJob(t, nil, "").run(t, log); !errors.Is(err, errKilled) {
		t.Fatal(err)
	}
	_, err := transfer.AbortImport(t.Context(), log, transfer.Options{Partitions: membership.Partitions})
	if version, _ := log.Version(t.Context()); err != nil || version != roomlog.Version4 {
		t.Errorf("got version %d, %v", version, err)
	}
	expect(t, dump(t, log), "eve: earlier", "late reply")
}

func TestLaterExportOnlyAdds(t *testing.T) {
	log := newLog(t)
	slackJob(t, nil, "").mustRun(t, log)
	store(t, log, "@bob", setting("bob", comms.FactJoined+"general", "left"), setting("bob", comms.FactRoom+"ada+bob", ""))
	export := sourcetest.Slack()
	s := slackJob(t, sourcetest.Export{
		"users.json":              strings.Replace(export["users.json"], `"name": "bob"}`, `"name": "robert", "deleted": true}, {"id": "U7", "name": "cy"}`, 1),
		"groups.json":             strings.Replace(export["groups.json"], `"U3"`, `"U7"`, 1),
		"general/2020-09-13.json": strings.Replace(export["general/2020-09-13.json"], "typo", "again", 1),
		"general/2020-09-20.json": `[{"user": "U7", "ts": "1600600000.000000", "thread_ts": "1600000001.0001", "text": "still here"}]`,
	}, "deactivated:U2,bob,keep").mustRun(t, log)
	if s.Imported != 1 || s.Accounts != 1 {
		t.Errorf("got %q", s.Lines())
	}
	stored := dump(t, log)
	expect(t, stored, `13 cy: {"c":"ada #2: still here","answers":2,"in_thread":true}`, "typo", "general:13")
	if strings.Contains(stored, "role.cy") || strings.Count(stored, "bob: joined.general") != 2 || strings.Count(stored, "bob: room.ada+bob") != 2 {
		t.Errorf("roles or bob's room list changed:\n%s", stored)
	}
}

func TestDeletedAndExpiredMessagesAreNotRestored(t *testing.T) {
	log := newLog(t)
	slackJob(t, nil, "").mustRun(t, log)
	records, err := log.Read(t.Context(), membership.Partition("ada+bob"), "ada+bob", 1, 1, 1000)
	if err != nil {
		t.Fatal(err)
	}
	store(t, log, "ada+bob", setting("bob", comms.DeletionOf(1).Key, ""), records[0].WithText(""))
	store(t, log, accounts.Room, account("bob", "claimed blocked gone"))
	if err := log.Cut(t.Context(), membership.Partition("general"), acquire(t, log, "general"), "general", 7); err != nil {
		t.Fatal(err)
	}
	before := dump(t, log)
	s := slackJob(t, sourcetest.Export{"D1/2020-09-20.json": `[{"user": "U2", "ts": "1600600000.000000", "text": "new"}]`}, "").mustRun(t, log)
	if s.Imported != 0 || s.Skipped[skipExpired] != 1 || s.Skipped[skipDeletedAuthor] != 2 || dump(t, log) != before {
		t.Errorf("got %q and\n%s", s.Lines(), dump(t, log))
	}
}

func TestUnsafeChoicesStopTheImport(t *testing.T) {
	for _, c := range []struct {
		want, room string
		record     roomlog.Record
		plan       string
	}{
		{want: "user:U1 ada: the account ada exists", room: accounts.Room, record: account("ada", "claimed")},
		{want: "user:U1 ada: the account a-da exists", room: accounts.Room, record: account("a-da", "claimed")},
		{want: "the name ada is reserved", room: accounts.Room, record: account("ada", "keyless")},
		{want: "no account ada to merge", room: accounts.Room, record: account("a-da", "claimed"), plan: "user:U1,ada,merge"},
		{want: "is newer than 6 of the messages", room: "general", record: message("eve", "hi")},
		{want: "is newer than 1 of the messages", room: "ada+bob", record: message("ada", "hi")},
		{want: "the room is closed", room: "general", record: setting("eve", comms.FactClosed, "yes")},
		{want: "user:U2 has the name bob", plan: "user:U2,bob,import\nuser:U4,b0b,import"},
		{want: "reserved for operator actions", plan: "user:U1,operat0r,import"},
		{want: "channel:C1 has the same name", plan: "channel:C1,x,import\nchannel:C3,x,import"},
		{want: "a room name has", plan: "channel:C1,ada+bob,import"},
		{want: "the owner gone is not", plan: "channel:C1,general,private:gone"},
		{want: "direct messages keep their members", plan: "channel:D1,,public"},
		{want: "channel:G1 board: set the action", plan: "channel:G1,board,"},
	} {
		log := newLog(t)
		if c.room != "" {
			store(t, log, c.room, c.record)
		}
		log.appendsLeft = 0
		s, err := slackJob(t, nil, c.plan).run(t, log)
		if err != nil || len(s.Questions) != 1 || !strings.Contains(s.Questions[0], c.want) {
			t.Errorf("got %+v, %v, want the question %q", s, err, c.want)
		}
	}
	s, err := job{format: source.Discord, path: sourcetest.Discord().Zip(t)}.run(t, nil)
	if err != nil {
		t.Fatal(err)
	}
	expect(t, strings.Join(s.Questions, "\n"), "server:access: anyone", "channel:100 general: the export does not show", "channel:300 forum")
}

func TestUsedClusterKeepsItsRecords(t *testing.T) {
	log := newLog(t)
	store(t, log, accounts.Room, account("boss", "claimed operator returnable"))
	store(t, log, "general", message("eve", "read"), message("eve", "unread"))
	store(t, log, "@boss", setting("boss", comms.FactJoined+"general", "1:0"), setting("boss", comms.FactRead, "general:1 other:7"))
	j := slackJob(t, nil, "user:U1,boss,merge\nuser:U4,bob,merge\nuser:U2,bob,import\nchannel:C1,general,redate\nchannel:G1,board,skip\n")
	j.plan = strings.Replace(j.plan, "access,,keep", "access,,private", 1)
	j.mustRun(t, log)
	stored := dump(t, log)
	expect(t, stored, "general\n  1 eve: read\n  2 eve: unread\n", "[2020-09-13 12:26 UTC] hello @jose-g", "bob+boss\n", "general:13!2 ", "other:7")
	if strings.Contains(stored, "secret plans") {
		t.Error("a skipped channel was imported")
	}
	c, err := readCluster(t.Context(), log)
	if err != nil {
		t.Fatal(err)
	}
	if !c.accounts.Private() || !c.accounts.InUse("boss") || c.accounts.Profile("jose-g").Name != "José García" {
		t.Errorf("private: %v, accounts: %+v", c.accounts.Private(), c.accounts.All())
	}
	if got := strings.Join(c.accounts.AwaitingFirstCode(time.Now()), " "); got != "bob boss jose-g visitor" {
		t.Errorf("the accounts that are not blocked are %q", got)
	}
	j.plan = keepPublic + "user:U2,robert,import"
	if _, err := j.run(t, log); err == nil || !strings.Contains(err.Error(), "was imported as bob") {
		t.Errorf("renaming an imported user: got %v", err)
	}
}

func TestAnotherRoomGetsOnlyTheNewMessages(t *testing.T) {
	log := newLog(t)
	slackJob(t, nil, "").mustRun(t, log)
	store(t, log, "general", message("eve", "posted in px"))
	later := sourcetest.Export{"general/2020-09-20.json": `[{"user": "U1", "ts": "1600600000.000000", "thread_ts": "1600000001.000100", "text": "last words"}]`}
	slackJob(t, later, "channel:C1,general-rest,import").mustRun(t, log)
	expect(t, dump(t, log), "general-rest News & views\n  1 ada: role.ada=owner\n  2 ada: last words\ngroup")
}

func TestGuestsNeverBecomeFullMembersSilently(t *testing.T) {
	const private = "server:access,,private\n"
	export := sourcetest.Export{
		"users.json":    `[{"id":"U1","name":"bob"},{"id":"U2","name":"gina","is_restricted":true}]`,
		"channels.json": `[{"id":"C1","name":"finance","creator":"U2","members":["U1","U2"]}]`,
	}
	for _, test := range []struct {
		plan, summary     string
		external, blocked bool
	}{
		{private, "guests who get external accounts", true, false},
		{private + "user:U2,gina,block\n", "1 are blocked", false, true},
		{private + "user:U1,bob,import\nuser:U2,bob,merge\n", "px user demote bob", false, false},
		{keepPublic, "the guest gina is blocked", false, true},
	} {
		log := newLog(t)
		s := job{format: source.Slack, path: export.Zip(t), plan: test.plan}.mustRun(t, log)
		expect(t, strings.Join(s.Lines(), "\n"), test.summary)
		c, err := readCluster(t.Context(), log)
		if err != nil {
			t.Fatal(err)
		}
		if e, _ := c.accounts.Entry("gina"); e.External != test.external || e.Blocked != test.blocked {
			t.Errorf("%+v: got external %t and blocked %t", test, e.External, e.Blocked)
		}
		if version, _ := log.Version(t.Context()); (version == roomlog.Version7) != test.external {
			t.Errorf("%+v: got storage version %d", test, version)
		}
		if limit := c.accounts.ServerInfo("").FileLimit; limit > comms.MaxFileSize {
			t.Errorf("%+v: the file limit has risen to %d", test, limit)
		}
	}
}
