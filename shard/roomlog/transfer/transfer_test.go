package transfer

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"golang.org/x/text/encoding/unicode"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
	"positivity-exchange/shard/roomlog/memlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

func TestMain(m *testing.M) {
	natstest.Main()
	goleak.VerifyTestMain(m)
}

// partitions is lower than in a real cluster, because each partition costs a file or a record.
const partitions = 23

var options = Options{Partitions: partitions}

func partitionOf(room string) int { return membership.Partition(room) % partitions }

// fill writes about n records to rooms in several partitions, with takeovers and topic changes in between.
func fill(t testing.TB, log roomlog.Log, n, rooms int) {
	t.Helper()
	ctx, rng := t.Context(), rand.New(rand.NewPCG(3, 4))
	heads := map[string]uint64{}
	byPartition := map[int][]string{}
	for i := range rooms {
		name := fmt.Sprintf([]string{"room-%d", "room~%08d", "ada+bob%d", "@ada%d"}[(i+3)%4], i)
		p := partitionOf(name)
		byPartition[p] = append(byPartition[p], name)
	}
	for _, p := range slices.Sorted(maps.Keys(byPartition)) { // sorted to keep the result deterministic
		names, owner := byPartition[p], roomlog.Owner{}
		var batch []roomlog.Record
		flush := func() {
			if err := log.Append(ctx, p, owner.Epoch, batch); err != nil {
				t.Fatal(err)
			}
			batch = batch[:0]
		}
		share := n * len(names) / rooms
		for i := 0; i < share; {
			if i == 0 || rng.IntN(share/3+1) == 0 {
				if i > 0 {
					flush()
				}
				for range 1 + rng.IntN(2) { // sometimes an epoch has no records
					var err error
					if owner, err = log.Acquire(ctx, p, owner, roomlog.Owner{Name: "s1", Boot: "b1"}); err != nil {
						t.Fatal(err)
					}
				}
			}
			name := names[rng.IntN(len(names))]
			if _, made := heads[name]; !made {
				heads[name] = 0
				batch = append(batch, roomlog.Record{Room: name, Kind: roomlog.KindCreated, Content: "about " + name})
			}
			heads[name]++
			r := roomlog.Record{Room: name, Seq: heads[name], Kind: roomlog.KindMessage, Own: i%3 == 0, User: "ada", ID: fmt.Sprint("i", i), Time: 1764021300000 + int64(i), Content: strings.Repeat("<&>é\n", rng.IntN(20))}
			switch {
			case heads[name] == 1: // ensures that each room ends up with a fact
				r.Kind, r.Content = roomlog.KindSet, roomlog.SetContent("sets", comms.Fact{Key: comms.FactGuests, Value: "no"})
			case rng.IntN(50) == 0:
				r.Kind, r.Content = roomlog.KindTopic, fmt.Sprint("topic ", i)
			case rng.IntN(8) == 0:
				fact := comms.Fact{Key: fmt.Sprint("role.", rng.IntN(5)), Value: []string{"", "owner", "banned"}[rng.IntN(3)]}
				r.Kind, r.Content = roomlog.KindSet, roomlog.SetContent("sets", fact)
			}
			batch = append(batch, r)
			if i++; len(batch) >= 100 {
				flush()
			}
		}
		if len(batch) > 0 {
			flush()
		}
		if err := log.Release(ctx, p, owner.Epoch, roomlog.Release{}); err != nil {
			t.Fatal(err)
		}
	}
}

func openSQLite(t testing.TB, dir string) roomlog.Log {
	t.Helper()
	l, err := sqlitelog.Open(dir, sqlitelog.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

func openJetStream(t testing.TB, url, cluster string) roomlog.Log {
	t.Helper()
	l, err := jetstreamlog.Open(jetstreamlog.Options{
		Sync: roomlog.SyncNormal,
		URL:  url, Cluster: cluster, Partitions: partitions,
		TimeoutFactor: natstest.TimeoutFactor,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

// copyLog exports one log to a file, and imports that into another log.
func copyLog(t testing.TB, from, to roomlog.Log) (out, in Summary) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "rooms.jsonl")
	out, err := ExportFile(t.Context(), from, path, options)
	if err != nil {
		t.Fatal(err)
	}
	return out, importFile(t, path, to)
}

func importFile(t testing.TB, path string, to roomlog.Log) Summary {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	s, err := Import(t.Context(), to, f, options)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// envInt returns the positive integer in an environment variable, or a default.
func envInt(name string, otherwise int) int {
	if n, err := strconv.Atoi(os.Getenv(name)); err == nil && n > 0 {
		return n
	}
	return otherwise
}

// scaleForShort returns n, or a fifth of it with -short, which runs under the slow race detector.
func scaleForShort(n int) int {
	if testing.Short() {
		return n / 5
	}
	return n
}

// All three logs must have the same checksum. PX_TRANSFER_RECORDS and PX_TRANSFER_ROOMS set the size of the test.
func TestSQLiteToJetStreamAndBack(t *testing.T) {
	t.Parallel()
	records, rooms := envInt("PX_TRANSFER_RECORDS", scaleForShort(3000)), envInt("PX_TRANSFER_ROOMS", 12)
	url := natstest.Start(t, natstest.Config{}).URL()
	first, middle, last := openSQLite(t, t.TempDir()), openJetStream(t, url, "px"), openSQLite(t, t.TempDir())
	fill(t, first, records, rooms)
	deleteFirst(t, first, partitionOf("room-1"), "room-1")
	truncateSomeRooms(t, first)
	start := time.Now()
	out, in := copyLog(t, first, middle)
	t.Logf("SQLite to JetStream: %s, %s", out, time.Since(start))
	start = time.Now()
	back, again := copyLog(t, middle, last)
	t.Logf("JetStream to SQLite: %s, %s", back, time.Since(start))
	if out.Records < uint64(records/2) || out.Rooms != uint64(rooms) || out != in || out != back || out != again {
		t.Errorf("carried\n%s\n%s\n%s\n%s", out, in, back, again)
	}
	// In each imported log, a shard must be able to continue under an epoch higher than any stored one.
	for _, log := range []roomlog.Log{middle, last} {
		p := partitionOf("room-1")
		var o roomlog.Owner
		var at roomlog.Position
		var info roomlog.RoomInfo
		var entries []roomlog.Entry
		err := retryRefused(t.Context(), func() (err error) { // the servers or this process may stall
			var errs [3]error
			o, errs[0] = log.Owner(t.Context(), p)
			at, info, errs[1] = log.Head(t.Context(), p, "room-1")
			entries, errs[2] = log.Entries(t.Context())
			return errors.Join(errs[:]...)
		})
		if err != nil || !o.Released || at.Epoch > o.Epoch || at.Epoch == 0 || len(entries) != 0 {
			t.Fatalf("head %+v, owner %+v, registry %+v, %v", at, o, entries, err)
		}
		if _, want, err := first.Head(t.Context(), p, "room-1"); err != nil || len(want.Facts) == 0 || !maps.Equal(info.Facts, want.Facts) {
			t.Errorf("facts %v, want %v, %v", info.Facts, want.Facts, err)
		}
	}
	for p := range partitions {
		want, _ := first.Rooms(t.Context(), p, "", 100)
		if got, err := last.Rooms(t.Context(), p, "", 100); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("partition %d has %+v, %v; want %+v", p, got, err, want)
		}
	}
}

// failingReader is a reader that fails after left bytes.
type failingReader struct {
	r    *bytes.Reader
	left int
}

var errInterrupted = errors.New("cut short")

func (c *failingReader) Read(b []byte) (int, error) {
	if c.left == 0 {
		return 0, errInterrupted
	}
	n, err := c.r.Read(b[:min(len(b), c.left)])
	c.left -= n
	return n, err
}

// TestInterruptedTransfersResume interrupts exports and imports at many offsets.
func TestInterruptedTransfersResume(t *testing.T) {
	t.Parallel()
	from := openSQLite(t, t.TempDir())
	fill(t, from, scaleForShort(2000), 6)
	truncateSomeRooms(t, from)
	var whole bytes.Buffer
	want, err := Export(t.Context(), from, &whole, options)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "rooms.jsonl")
	for i := range 5 { // each export is interrupted later, in the middle of a line
		part := whole.Bytes()[:whole.Len()*(2*i+1)/10]
		if err := os.WriteFile(path+".part", part, 0o600); err != nil {
			t.Fatal(err)
		}
		os.Remove(path)
		got, err := ExportFile(t.Context(), from, path, options)
		if err != nil || got != want {
			t.Fatalf("export, interrupted after %d bytes: %s, %v", len(part), got, err)
		}
		if b, err := os.ReadFile(path); err != nil || !bytes.Equal(b, whole.Bytes()) {
			t.Fatalf("export, interrupted after %d bytes, is another file (%v)", len(part), err)
		}
	}
	to := openSQLite(t, t.TempDir())
	for n := 1; n < whole.Len(); n += whole.Len() / 15 {
		if _, err := Import(t.Context(), to, &failingReader{bytes.NewReader(whole.Bytes()), n}, options); !errors.Is(err, errInterrupted) && !errors.Is(err, errEndsEarly) {
			t.Fatalf("import of the first %d bytes: %v", n, err)
		}
	}
	if got, err := Import(t.Context(), to, bytes.NewReader(whole.Bytes()), options); err != nil || got != want {
		t.Errorf("import in the end: %s, %v", got, err)
	}
	if got, err := Import(t.Context(), to, bytes.NewReader(whole.Bytes()), options); err != nil || got != want {
		t.Errorf("import once more: %s, %v", got, err)
	}
}

// appendAsNewOwner acquires a partition, appends records, and releases it.
func appendAsNewOwner(t testing.TB, log roomlog.Log, partition int, records ...roomlog.Record) {
	t.Helper()
	was, err := log.Owner(t.Context(), partition)
	if err != nil {
		t.Fatal(err)
	}
	own, err := log.Acquire(t.Context(), partition, was, roomlog.Owner{Name: "s2", Boot: "b2"})
	if err != nil {
		t.Fatal(err)
	}
	if err := log.Append(t.Context(), partition, own.Epoch, records); err != nil {
		t.Fatal(err)
	}
	if err := log.Release(t.Context(), partition, own.Epoch, roomlog.Release{}); err != nil {
		t.Fatal(err)
	}
}

// truncateSomeRooms removes the older half of one room in each partition. The room keeps its facts.
func truncateSomeRooms(t testing.TB, log roomlog.Log) {
	t.Helper()
	for p := range partitions {
		rooms, err := log.Rooms(t.Context(), p, "", 1)
		if err != nil {
			t.Fatal(err)
		}
		for _, room := range rooms {
			at, _, err := log.Head(t.Context(), p, room.Name)
			if err != nil {
				t.Fatal(err)
			}
			was, err := log.Owner(t.Context(), p)
			if err != nil {
				t.Fatal(err)
			}
			own, err := log.Acquire(t.Context(), p, was, roomlog.Owner{Name: "s3", Boot: "b3"})
			if err == nil {
				err = log.Cut(t.Context(), p, own.Epoch, room.Name, at.Seq/2)
			}
			if err == nil {
				err = log.Release(t.Context(), p, own.Epoch, roomlog.Release{})
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	}
}

// deleteFirst deletes the first message of a room.
func deleteFirst(t testing.TB, log roomlog.Log, partition int, room string) {
	t.Helper()
	page, err := log.Read(t.Context(), partition, room, 1, 1<<20, 1<<30)
	first := slices.IndexFunc(page, func(r roomlog.Record) bool { return r.Kind == roomlog.KindMessage })
	if err != nil || first < 0 {
		t.Fatalf("%s has no message: %v", room, err)
	}
	deletion := roomlog.Record{Room: room, Seq: page[len(page)-1].Seq + 1, Kind: roomlog.KindSet, User: "ada", ID: "d", Content: roomlog.SetContent("deleted one", comms.DeletionOf(page[first].Seq))}
	appendAsNewOwner(t, log, partition, deletion, page[first].WithText(""))
}

// Partitions that the interrupted export had finished may have changed since.
func TestResumedExportIncludesLaterChanges(t *testing.T) {
	for name, c := range map[string]struct {
		before, after []int // partitions skipped by the first and the resumed export
		since         func(*testing.T, roomlog.Log)
	}{
		"nothing": {},
		"a message": {since: func(t *testing.T, log roomlog.Log) {
			appendAsNewOwner(t, log, 5, roomlog.Record{Room: "go", Seq: 2, Kind: roomlog.KindMessage, User: "ada", ID: "i2"})
		}},
		"a room of a finished partition": {since: func(t *testing.T, log roomlog.Log) {
			appendAsNewOwner(t, log, 5, roomlog.Record{Room: "rust", Kind: roomlog.KindCreated})
		}},
		"a deletion": {since: func(t *testing.T, log roomlog.Log) { deleteFirst(t, log, 5, "go") }},
		"the first room of a partition": {since: func(t *testing.T, log roomlog.Log) {
			appendAsNewOwner(t, log, 6, roomlog.Record{Room: "rust", Kind: roomlog.KindCreated})
		}},
		"a partition left out before":     {before: []int{5}},
		"a partition left out since":      {after: []int{5}},
		"a partition left out both times": {before: []int{5}, after: []int{5}},
	} {
		t.Run(name, func(t *testing.T) {
			from := memlog.NewStore().Open()
			for _, p := range []int{3, 5, 7} {
				appendAsNewOwner(t, from, p, roomlog.Record{Room: "go", Kind: roomlog.KindCreated, Content: "gophers"}, roomlog.Record{Room: "go", Seq: 1, Kind: roomlog.KindMessage, User: "ada", ID: "i1"})
			}
			opts := options
			opts.Skip = c.before
			var file bytes.Buffer
			if _, err := Export(t.Context(), from, &file, opts); err != nil {
				t.Fatal(err)
			}
			path := filepath.Join(t.TempDir(), "rooms.jsonl")
			if err := os.WriteFile(path+".part", file.Bytes(), 0o600); err != nil { // interrupted before it was renamed
				t.Fatal(err)
			}
			if c.since != nil {
				c.since(t, from)
			}
			opts.Skip = c.after
			want, err := Export(t.Context(), from, io.Discard, opts)
			if err != nil {
				t.Fatal(err)
			}
			got, err := ExportFile(t.Context(), from, path, opts)
			if err != nil || got != want {
				t.Fatalf("exported %s, want %s (%v)", got, want, err)
			}
			if in := importFile(t, path, memlog.NewStore().Open()); in != want {
				t.Errorf("imported %s, want %s", in, want)
			}
		})
	}
}

// A client that saw more of the lost cluster than the backup contains would mistake new messages for ones it has
// already seen.
func TestEpochsAreNotReusedAfterRestore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := memlog.NewStore().Open()
		appendAsNewOwner(t, cluster, 3, roomlog.Record{Room: "go", Kind: roomlog.KindCreated})
		used := map[string]bool{}
		for round := range 4 {
			if round < 2 { // the later clusters get no message before their backup
				appendAsNewOwner(t, cluster, 3, roomlog.Record{Room: "go", Seq: uint64(round + 1), Kind: roomlog.KindMessage, User: "ada", ID: fmt.Sprint("i", round)})
			}
			var backup bytes.Buffer
			out, err := Export(t.Context(), cluster, &backup, options)
			if err != nil {
				t.Fatal(err)
			}
			for p := range options.Partitions {
				appendAsNewOwner(t, cluster, p, roomlog.Record{Room: "lost", Kind: roomlog.KindCreated})
				at, _, err := cluster.Head(t.Context(), p, "lost")
				epoch := fmt.Sprint(at.Epoch, " of partition ", p)
				if err != nil || used[epoch] {
					t.Fatalf("after %d restores epoch %s is used again, %v", round, epoch, err)
				}
				used[epoch] = true
			}
			time.Sleep(time.Minute) // on the fake clock
			cluster = memlog.NewStore().Open()
			if in, err := Import(t.Context(), cluster, &backup, options); err != nil || in != out {
				t.Fatalf("restored %s of %s, %v", in, out, err)
			}
		}
	})
}

// Appends and acquires take effect, but their responses are lost.
func TestImportSurvivesLostResponses(t *testing.T) {
	from := openSQLite(t, t.TempDir())
	fill(t, from, 500, 3)
	var whole bytes.Buffer
	want, err := Export(t.Context(), from, &whole, options)
	if err != nil {
		t.Fatal(err)
	}
	to := memlog.NewStore().Open()
	opts := options
	opts.Progress = func(uint64, uint64) { to.LoseResponses(1) }
	to.LoseResponses(1)
	if got, err := Import(t.Context(), to, bytes.NewReader(whole.Bytes()), opts); err != nil || got != want {
		t.Errorf("%s, %v; want %s", got, err, want)
	}
}

func TestImportRejectsInvalidInputOrTarget(t *testing.T) {
	t.Parallel()
	from := openSQLite(t, t.TempDir())
	fill(t, from, 300, 3)
	var whole bytes.Buffer
	if _, err := Export(t.Context(), from, &whole, options); err != nil {
		t.Fatal(err)
	}
	text := whole.String()
	replace := func(old, new string) string {
		t.Helper()
		if !strings.Contains(text, old) {
			t.Fatalf("the export has no %s", old)
		}
		return strings.Replace(text, old, new, 1)
	}
	var h header
	if err := json.Unmarshal([]byte(text[:strings.Index(text, "\n")]), &h); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct{ text, want string }{
		"empty":                 {"", "is truncated"},
		"something else":        {"[]\n", "not a valid export line"},
		"a long first line":     {strings.Repeat("x", maxLine), "line 1 exceeds the limit of 1 MB"},
		"a long later line":     {replace(`"user":"ada"`, strings.Repeat("x", maxLine)), "line 3 exceeds the limit of 1 MB"},
		"one word":              {"hello", "not a valid export line"},
		"a database":            {"SQLite format 3\x00\x10\x00\xff\xff\n", "line 1 is not UTF-8 text"},
		"compressed":            {"\x1f\x8b\x08", "unpack it"},
		"no header":             {text[strings.Index(text, "\n")+1:], "not a px export"},
		"a newer version":       {replace(`{"px_export":4`, fmt.Sprint(`{"px_export":`, roomlog.NewestVersion+1)), "newer px"},
		"other constants":       {replace(fmt.Sprintf(`"partitions":%d,`, partitions), `"partitions":17,`), "17 partitions"},
		"a path for a log":      {replace(h.Log, "../../x"), "invalid storage ID"},
		"one word changed":      {replace(`"user":"ada"`, `"user":"eve"`), "damaged"},
		"a record left out":     {text[:strings.Index(text, `{"seq":2,`)] + text[strings.Index(text, `{"seq":3,`):], ""},
		"two exports":           {text + text, fmt.Sprintf("continues at line %d,", strings.Count(text, "\n")+1)},
		"cut in the middle":     {text[:len(text)/2], "is truncated"},
		"cut in a character":    {text[:strings.IndexFunc(text, func(r rune) bool { return r > 0x7f })+1], "is truncated"},
		"without its end":       {text[:strings.Index(text, `{"total"`)], "is truncated"},
		"in Latin-1":            {replace(`"user":"ada"`, "\"user\":\"\xe4da\""), "line 3 is not UTF-8"},
		"record without a room": {text[:strings.Index(text, "\n")+1] + text[strings.Index(text, `{"seq":1,`):], "before the line that declares the room"},
	} {
		if _, err := Import(t.Context(), openSQLite(t, t.TempDir()), strings.NewReader(c.text), options); err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), ": line ") {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
	// Import into the source log, and into one that a running process uses.
	if _, err := Import(t.Context(), from, strings.NewReader(text), options); err == nil || !strings.Contains(err.Error(), "empty storage") {
		t.Errorf("into a full log: %v", err)
	}
	used := openSQLite(t, t.TempDir())
	if err := used.Register(t.Context(), roomlog.Process{Name: "s1", Boot: "b1", Role: "shard", OS: roomlog.ThisProcess()}); err != nil {
		t.Fatal(err)
	}
	if _, err := Import(t.Context(), used, strings.NewReader(text), options); err == nil || !strings.Contains(err.Error(), "shard s1") {
		t.Errorf("into a log in use: %v", err)
	}
}

// A shell or an editor may change an export's encoding and line endings.
func TestImportAcceptsReencodedExports(t *testing.T) {
	from := memlog.NewStore().Open()
	appendAsNewOwner(t, from, 3, roomlog.Record{Room: "go", Kind: roomlog.KindCreated, Content: "Grün 日本"})
	var file bytes.Buffer
	want, err := Export(t.Context(), from, &file, options)
	if err != nil {
		t.Fatal(err)
	}
	text := file.String()
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}
	for name, saved := range map[string]string{
		"without the last line's end": strings.TrimSuffix(text, "\n"), "with a mark": "\xef\xbb\xbf" + text, "in UTF-16": utf16,
		"with CR LF": strings.ReplaceAll(text, "\n", "\r\n"), "with blank lines at the end": text + "\n \n",
	} {
		if got, err := Import(t.Context(), memlog.NewStore().Open(), strings.NewReader(saved), options); got != want || err != nil {
			t.Errorf("%s: got %v, %v; want %v", name, got, err, want)
		}
	}
}

// The log must stay unchanged whichever partition is in use, even one that the export does not contain.
func TestImportRejectsNonEmptyLog(t *testing.T) {
	from := memlog.NewStore().Open()
	for _, p := range []int{3, 5} {
		appendAsNewOwner(t, from, p, roomlog.Record{Room: "go", Kind: roomlog.KindCreated})
	}
	var file bytes.Buffer
	if _, err := Export(t.Context(), from, &file, options); err != nil {
		t.Fatal(err)
	}
	for _, used := range []int{0, 5, partitions - 1} {
		to := memlog.NewStore().Open()
		appendAsNewOwner(t, to, used, roomlog.Record{Room: "tea", Kind: roomlog.KindCreated})
		_, err := Import(t.Context(), to, bytes.NewReader(file.Bytes()), options)
		if err == nil || !strings.Contains(err.Error(), fmt.Sprintf("partition %d ", used)) || !strings.Contains(err.Error(), "empty storage") {
			t.Errorf("partition %d was used: %v", used, err)
		}
		if o, err := to.Owner(t.Context(), 3); err != nil || o.Epoch != 0 {
			t.Errorf("partition %d was used, and 3 has %+v now, %v", used, o, err)
		}
	}
}

func TestCancelledExportLeavesNoFinalFile(t *testing.T) {
	from := openSQLite(t, t.TempDir())
	fill(t, from, 300, 3)
	ctx, cancel := context.WithCancel(t.Context())
	opts := options
	opts.Progress = func(done, of uint64) {
		if done == 50 {
			cancel()
		}
	}
	path := filepath.Join(t.TempDir(), "x")
	if _, err := ExportFile(ctx, from, path, opts); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	if _, err := os.Stat(path); err == nil {
		t.Error("a partial export has the final file name")
	}
}

// The second export would resume the first one's partial file, and truncate it just before the first declares it
// complete.
func TestConcurrentExportToSameFileIsRejected(t *testing.T) {
	t.Parallel()
	from := openSQLite(t, t.TempDir())
	fill(t, from, 300, 3)
	path := filepath.Join(t.TempDir(), "rooms.jsonl")
	opts := options
	var second error
	opts.Progress = func(done, of uint64) {
		if done == 150 {
			_, second = ExportFile(t.Context(), from, path, options)
		}
	}
	out, err := ExportFile(t.Context(), from, path, opts)
	if err != nil {
		t.Fatal(err)
	}
	if second == nil || !strings.Contains(second.Error(), "another export is writing "+path+".part") {
		t.Errorf("the second ended with %v", second)
	}
	if in := importFile(t, path, openSQLite(t, t.TempDir())); in != out {
		t.Errorf("exported %s, imported %s", out, in)
	}
}
