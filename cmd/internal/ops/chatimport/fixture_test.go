package chatimport

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/ops/chatimport/plan"
	"positivity-exchange/cmd/internal/ops/chatimport/source"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
	"positivity-exchange/shard/roomlog/memlog"
)

func TestMain(m *testing.M) {
	natstest.Main()
	os.Exit(m.Run())
}

// memoryLog is a log in memory, with files on disk. It can fail like a process that is killed.
type memoryLog struct {
	roomlog.Log
	files       filestore.Dir
	appendsLeft int // fail after this many appends, unless negative
}

var errKilled = errors.New("killed")

func newLog(t *testing.T) *memoryLog {
	return &memoryLog{Log: memlog.NewStore().Open(), files: filestore.Dir{Path: t.TempDir()}, appendsLeft: -1}
}

func (l *memoryLog) Files() filestore.Store { return l.files }
func (l *memoryLog) PredatesFiles() bool    { return false }

func (l *memoryLog) Append(ctx context.Context, partition int, epoch uint64, records []roomlog.Record) error {
	if l.appendsLeft == 0 {
		return errKilled
	}
	l.appendsLeft--
	return l.Log.Append(ctx, partition, epoch, records)
}

// job is one run of px import --from.
type job struct {
	format, path string
	plan         string // lines of the form "ID,NAME,ACTION[,EMAIL]"
	opts         Options
}

const keepPublic = "server:access,,keep\nserver:random,xsalt,keep\n"

// run checks the import, and writes it unless the plan has questions. It verifies that the check predicts the result.
func (j job) run(t testing.TB, log roomlog.Log) (*Summary, error) {
	t.Helper()
	archive, err := source.Open(j.path)
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	i, err := Load(t.Context(), j.format, archive, j.opts)
	if err != nil {
		t.Fatal(err)
	}
	defer i.Close()
	p, err := plan.Parse([]byte("source ID,px name,action,email\n" + j.plan))
	if err != nil {
		t.Fatal(err)
	}
	predicted, err := i.Check(t.Context(), log, p)
	if err != nil || len(predicted.Questions) > 0 {
		return predicted, err
	}
	s, err := i.Write(t.Context(), log)
	if err == nil && !slices.Equal(s.Lines(), predicted.Lines()) {
		t.Errorf("the import did %q, but the check predicted %q", s.Lines(), predicted.Lines())
	}
	if strings.Contains(string(p.Bytes()), "xoxe") {
		t.Errorf("the plan has a token: %s", p.Bytes())
	}
	return s, err
}

// mustRun fails the test unless the import is written and accounts for every entry.
func (j job) mustRun(t testing.TB, log roomlog.Log) *Summary {
	t.Helper()
	s, err := j.run(t, log)
	if err != nil {
		t.Fatal(err)
	}
	counted := s.Imported + s.Present
	for _, n := range s.Skipped {
		counted += n
	}
	if len(s.Questions) > 0 || counted != s.Entries {
		t.Fatalf("got %q and the questions %q", s.Lines(), s.Questions)
	}
	return s
}

var privateSuffix = regexp.MustCompile(`~[a-z0-9]{8}`)

// dump describes all rooms except the accounts room, without the suffixes of private rooms. It fails the test for a
// record that a shard would not have stored.
func dump(t testing.TB, log roomlog.Log) string {
	t.Helper()
	var rooms []string
	for partition := range membership.Partitions {
		for info, err := range roomlog.EachRoom(t.Context(), log, partition, "") {
			if err != nil {
				t.Fatal(err)
			}
			if info.Name != accounts.Room {
				rooms = append(rooms, privateSuffix.ReplaceAllString(dumpRoom(t, log, info), "~"))
			}
		}
	}
	slices.Sort(rooms)
	return strings.Join(rooms, "")
}

func dumpRoom(t testing.TB, log roomlog.Log, info roomlog.RoomInfo) string {
	t.Helper()
	var b strings.Builder
	b.WriteString(strings.TrimSpace(info.Name+" "+info.Description) + "\n")
	last, ids := int64(0), map[string]bool{}
	for r, err := range roomlog.EachRecord(t.Context(), log, membership.Partition(info.Name), info.Name, 1) {
		if err != nil {
			t.Fatal(err)
		}
		fact, isFact := r.Fact()
		invalid := errors.Join(comms.CheckRoomName(r.Room), comms.CheckID(r.ID), comms.CheckUserName(r.User), comms.CheckContent(r.Words()))
		if isFact {
			invalid = errors.Join(invalid, comms.CheckFact(fact))
		}
		if invalid != nil || r.Time < last || ids[r.ID] {
			t.Errorf("invalid, out of order or repeated: %+v: %v", r, invalid)
		}
		last, ids[r.ID] = r.Time, true
		text := r.Content
		if isFact {
			text = fact.Key + "=" + fact.Value
		}
		if key, ok := r.FileKey(); ok {
			if _, err := roomlog.Files(log).Stat(t.Context(), key); err != nil {
				t.Errorf("the file of %+v: %v", r, err)
			}
			text = regexp.MustCompile(`,"sha256":"\w+"`).ReplaceAllString(text, "")
		}
		fmt.Fprintf(&b, "  %d %s: %s\n", r.Seq, r.User, strings.ReplaceAll(text, "\n", `\n`))
	}
	return b.String()
}

// store adds records to a room as a shard would, and creates the room if necessary.
func store(t *testing.T, log roomlog.Log, room string, records ...roomlog.Record) {
	t.Helper()
	ctx, partition := t.Context(), membership.Partition(room)
	var all []roomlog.Record
	head, _, err := log.Head(ctx, partition, room)
	if errors.Is(err, roomlog.ErrNoRoom) {
		all = append(all, roomlog.Record{Room: room, Kind: roomlog.KindCreated})
	}
	for _, r := range records {
		if r.Room = room; r.Seq == 0 {
			head.Seq++
			r.Seq, r.ID, r.Time = head.Seq, comms.NewSessionID(), time.Now().UnixMilli()
		}
		all = append(all, r)
	}
	if err := log.Append(ctx, partition, acquire(t, log, room), all); err != nil {
		t.Fatal(err)
	}
}

func acquire(t *testing.T, log roomlog.Log, room string) (epoch uint64) {
	t.Helper()
	owner, err := log.Owner(t.Context(), membership.Partition(room))
	if err == nil {
		owner, err = log.Acquire(t.Context(), membership.Partition(room), owner, roomlog.Owner{Name: "shard", Boot: "boot"})
	}
	if err != nil {
		t.Fatal(err)
	}
	return owner.Epoch
}

func message(user, text string) roomlog.Record {
	return roomlog.Record{Kind: roomlog.KindMessage, User: user, Content: text}
}

func setting(user, key, value string) roomlog.Record {
	return roomlog.Record{Kind: roomlog.KindSet, User: user, Content: roomlog.SetContent("set", comms.Fact{Key: key, Value: value})}
}

func account(name, entry string) roomlog.Record {
	return roomlog.Record{Kind: roomlog.KindName, Content: roomlog.NameContent(comms.Fact{Key: name, Value: entry}, comms.Act{})}
}

// expect fails the test unless text contains all the wanted texts.
func expect(t *testing.T, text string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing from:\n%.3000s", want, text)
		}
	}
}
