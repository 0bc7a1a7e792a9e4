package roomlogtest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// uniqueText returns a unique text that FindInFiles can search for.
func uniqueText(n int) string {
	return fmt.Sprintf("secret-%06d-", n) + strings.Repeat("s", rand.IntN(300))
}

// WriteAndDelete posts unique texts to rooms of an unused partition, then edits and deletes some of them and closes
// rooms. It returns the texts that must remain in the files after Erase, and those that must not.
func WriteAndDelete(t *testing.T, l roomlog.Log, partition int) (mustRemain, mustBeErased [][]byte) {
	t.Helper()
	ctx := t.Context()
	own, err := l.Acquire(ctx, partition, roomlog.Owner{}, roomlog.Owner{Boot: "b1"})
	if err != nil {
		t.Fatal(err)
	}
	const closed = "shut"
	rooms := []string{"go", "tea", closed}
	posted := map[string][]roomlog.Record{}
	description := uniqueText(1_000)
	mustBeErased = append(mustBeErased, []byte(description))
	batch := []roomlog.Record{creation(rooms[0], "d"), creation(rooms[1], "d"), creation(closed, description)}
	store := func() {
		t.Helper()
		if err := l.Append(ctx, partition, own.Epoch, batch); err != nil {
			t.Fatal(err)
		}
		batch = nil
	}
	if rand.IntN(2) == 0 { // shards store a room's creation in a separate append
		store()
	}
	for n := range 400 {
		name := rooms[rand.IntN(len(rooms))]
		r := message(name, uint64(len(posted[name])+1), uniqueText(n))
		if n%10 == 0 {
			r.Kind = roomlog.KindTopic
		}
		r.Epoch, r.ID = own.Epoch, fmt.Sprint("id-", n)
		posted[name] = append(posted[name], r)
		if batch = append(batch, r); rand.IntN(20) == 0 {
			store()
		}
	}
	store()
	// An import may store a whole room at once.
	batch = []roomlog.Record{creation("hut", uniqueText(1_001)), message("hut", 1, uniqueText(1_002)), factRecord("hut", 2, comms.FactClosed, "yes")}
	batch[1].ID = "hut-1"
	mustBeErased = append(mustBeErased, []byte(batch[0].Content), []byte(batch[1].Content))
	store()
	mustBeErased = append(mustBeErased, storeClientState(t, l, partition, own.Epoch)...)
	mustBeErased = append(mustBeErased, trimPersonalRoom(t, l, partition, own.Epoch)...)
	mustBeErased = append(mustBeErased, changeProfile(t, l, partition, own.Epoch)...)
	// Simulate deleting a user: close a personal room, and remove another room's initial topic.
	drafts, made := uniqueText(1_003), creation("hill", uniqueText(1_004))
	mustBeErased = append(mustBeErased, []byte(drafts), []byte(made.Content))
	batch = []roomlog.Record{creation("@sue", ""), factRecord("@sue", 1, comms.FactVisit, drafts), made}
	store()
	batch = []roomlog.Record{factRecord("@sue", 2, comms.FactClosed, "yes")}
	store()
	batch = []roomlog.Record{message("hill", 1, "one"), message("hill", 2, "two")}
	store()
	if rand.IntN(2) == 0 { // a truncated room may store its creation record elsewhere
		if err := l.Cut(ctx, partition, own.Epoch, "hill", 2); err != nil {
			t.Fatal(err)
		}
	}
	batch = []roomlog.Record{factRecord("hill", 3, comms.FactMade, ""), {Room: "hill", Seq: 4, Kind: roomlog.KindTopic, User: "px"}, made.WithText("")}
	store()
	if now, err := l.Creation(ctx, partition, "hill"); err != nil || now.Content == made.Content {
		t.Errorf("#hill was made with %+v, %v", now, err)
	}
	for _, name := range rooms {
		records := posted[name]
		for i, n := 0, len(records); i < n; i++ {
			text := []byte(records[i].Content)
			changes := (records[i].IsMessage() || records[i].Kind == roomlog.KindTopic && name != closed) && rand.IntN(6) == 0
			if !changes && name != closed {
				mustRemain = append(mustRemain, text)
				continue
			}
			mustBeErased = append(mustBeErased, text)
			if !changes {
				continue
			}
			if rand.IntN(2) == 0 {
				between := uniqueText(10_000*(1+len(mustBeErased)) + i)
				mustBeErased = append(mustBeErased, []byte(between))
				batch = editRecords(uint64(len(records)+1), records[i], between)
				records = append(records, batch[0])
				store()
			}
			if name == closed && rand.IntN(2) == 0 { // leave the edited text in place when the room is closed
				continue
			}
			batch = editRecords(uint64(len(records)+1), records[i], "")
			records = append(records, batch[0])
			store()
		}
		if name != closed { // set a new topic, since the current one may have been deleted above
			batch = []roomlog.Record{{Room: name, Seq: uint64(len(records) + 1), Kind: roomlog.KindTopic, User: "bob", ID: "topic", Content: "d"}}
			store()
		}
		if name == closed {
			batch = []roomlog.Record{factRecord(closed, uint64(len(records)+1), comms.FactClosed, "yes")}
			store()
		}
	}
	return mustRemain, append(mustBeErased, deleteAndCut(t, l, partition, own.Epoch)...)
}

// deleteAndCut deletes messages of a room and then truncates it. Their text must still be erased.
func deleteAndCut(t *testing.T, l roomlog.Log, partition int, epoch uint64) (mustBeErased [][]byte) {
	t.Helper()
	const room, all = "den", 40
	batch := []roomlog.Record{creation(room, "")}
	for seq := uint64(1); seq <= all; seq++ {
		r := message(room, seq, uniqueText(900_000+int(seq)))
		r.ID = fmt.Sprint(room, seq)
		batch = append(batch, r)
		if seq%5 == 0 {
			mustBeErased = append(mustBeErased, []byte(r.Content))
		}
	}
	posted := batch[1:]
	for next := uint64(all); len(batch) > 0; {
		if err := l.Append(t.Context(), partition, epoch, batch); err != nil {
			t.Fatal(err)
		}
		batch = nil
		if i := int(next-all+1) * 5; i <= all {
			next++
			batch = editRecords(next, posted[i-1], "")
		}
	}
	if err := l.Cut(t.Context(), partition, epoch, room, 1000); err != nil {
		t.Fatal(err)
	}
	return mustBeErased
}

// storeClientState repeatedly replaces the saved client state in a personal room, with read marks in between, and
// finally removes it. It returns the texts that must be erased.
func storeClientState(t *testing.T, l roomlog.Log, partition int, epoch uint64) (mustBeErased [][]byte) {
	t.Helper()
	const room = "@ada"
	batch := []roomlog.Record{creation(room, "")}
	for n, seq := 0, uint64(1); n < 5; n, seq = n+1, seq+2 {
		left := ""
		if n < 4 {
			left = uniqueText(2_000 + n)
			mustBeErased = append(mustBeErased, []byte(left))
		}
		visit := factRecord(room, seq, comms.FactVisit, left)
		batch = append(batch, visit)
		if n > 0 { // in the batch, the new record must precede the replacement of the old one
			slices.Reverse(batch)
		}
		for _, records := range [][]roomlog.Record{batch, {factRecord(room, seq+1, comms.FactRead, fmt.Sprint("go:", seq))}} {
			if err := l.Append(t.Context(), partition, epoch, records); err != nil {
				t.Fatal(err)
			}
		}
		visit.Epoch = epoch
		batch = []roomlog.Record{visit.WithText("")}
	}
	return mustBeErased
}

// trimPersonalRoom removes the records of former statuses, and then deletes the user. It returns the statuses. The first
// shares an append with a replaced client state, as after an import.
func trimPersonalRoom(t *testing.T, l roomlog.Log, partition int, epoch uint64) (mustBeErased [][]byte) {
	t.Helper()
	const room, key = "@tom", comms.FactProfile + "status"
	store := func(records ...roomlog.Record) {
		if err := l.Append(t.Context(), partition, epoch, records); err != nil {
			t.Fatal(err)
		}
	}
	first, second, visit := uniqueText(3_000), uniqueText(3_001), factRecord(room, 1, comms.FactVisit, "{}")
	visit.Epoch = epoch
	store(creation(room, ""), visit, factRecord(room, 2, key, first))
	store(factRecord(room, 3, comms.FactVisit, "{ }"), visit.WithText(""))
	Erase(t, l, partition, epoch)
	store(factRecord(room, 4, key, second))
	store(factRecord(room, 5, comms.FactRead, "go:1"))
	if err := l.Cut(t.Context(), partition, epoch, room, 5); err != nil {
		t.Fatal(err)
	}
	Erase(t, l, partition, epoch)
	store(factRecord(room, 6, comms.FactClosed, "yes"))
	return [][]byte{[]byte(first), []byte(second)}
}

// changeProfile changes the status of a user without client state, with read positions in between, and deletes the user.
// It returns the statuses.
func changeProfile(t *testing.T, l roomlog.Log, partition int, epoch uint64) (mustBeErased [][]byte) {
	t.Helper()
	const room, key = "@eve", comms.FactProfile + "status"
	first, second := uniqueText(4_000), uniqueText(4_001)
	for _, r := range []roomlog.Record{
		creation(room, ""),
		factRecord(room, 1, key, first),
		factRecord(room, 2, comms.FactRead, "go:1"),
		factRecord(room, 3, comms.FactAway, "yes"),
		factRecord(room, 4, key, second),
		factRecord(room, 5, key, ""),
		factRecord(room, 6, comms.FactRead, "go:2"),
		factRecord(room, 7, comms.FactRead, "go:3"),
		factRecord(room, 8, comms.FactClosed, "yes"),
	} {
		if err := l.Append(t.Context(), partition, epoch, []roomlog.Record{r}); err != nil {
			t.Fatal(err)
		}
	}
	return [][]byte{[]byte(first), []byte(second)}
}

// testImportedChanges appends messages that were edited, deleted or reacted to elsewhere, as imports and migrations
// do. They replace no text, so Erase must not have to rewrite the partition.
func testImportedChanges(t *testing.T, impl Implementation) {
	const partition = 5
	ctx := t.Context()
	l := open(t, impl, impl.Fresh(t))
	own, err := l.Acquire(ctx, partition, roomlog.Owner{}, roomlog.Owner{Boot: "b1"})
	if err != nil {
		t.Fatal(err)
	}
	liked, _ := message("go", 3, "three").WithReaction(comms.Reaction{Seq: 3, Emoji: "👍"}, "bob", true, 4)
	for _, batch := range [][]roomlog.Record{
		{creation("tea", ""), message("tea", 7, "seven").WithText("sieben")}, // a truncated room
		{creation("go", ""), message("go", 1, "one").WithText("eins"), message("go", 2, "two").WithText("")},
		{liked},
		{message("tea", 8, "eight").WithText("acht")},
	} {
		if err := l.Append(ctx, partition, own.Epoch, batch); err != nil {
			t.Fatal(err)
		}
		want := batch[len(batch)-1]
		want.Epoch = own.Epoch
		if got, err := l.Read(ctx, partition, want.Room, want.Seq, 1, 1<<20); err != nil || !slices.Contains(got, want) {
			t.Errorf("Read = %+v, %v; want %+v", got, err, want)
		}
		if has, err := l.HasUnerased(ctx, partition); has || err != nil {
			t.Errorf("after record %d of #%s, HasUnerased = %t, %v; want false", want.Seq, want.Room, has, err)
		}
	}
}

// Erase erases a partition, after several deliberately interrupted attempts.
func Erase(t *testing.T, l roomlog.Log, partition int, epoch uint64) {
	t.Helper()
	for after := time.Millisecond; after < 100*time.Millisecond; after *= 2 {
		ctx, cancel := context.WithTimeout(t.Context(), after)
		l.Erase(ctx, partition, epoch) //nolint:errcheck // the call is meant to be interrupted, but may finish first
		cancel()
	}
	if err := l.Erase(t.Context(), partition, epoch); err != nil {
		t.Fatal(err)
	}
}

// FindInFiles counts how many of the texts occur in files below dirs. It reads them in a separate process, because
// closing an SQLite file in this one would drop its locks.
func FindInFiles(t *testing.T, texts [][]byte, dirs ...string) (found int, example string) {
	t.Helper()
	grep := exec.Command("grep", append([]string{"-raoHE", "secret-[0-9]{6}[-0-9]"}, dirs...)...)
	grep.Env = append(os.Environ(), "LC_ALL=C") // treat the files as bytes
	out, err := grep.Output()
	if errors.Is(err, exec.ErrNotFound) {
		t.Fatal(err)
	}
	in := map[string]string{} // maps a text's prefix to a file that contains it
	for line := range strings.Lines(string(out)) {
		if at := strings.LastIndex(line, ":secret-"); at >= 0 {
			in[strings.TrimSuffix(line[at+1:], "\n")] = line[:at]
		}
	}
	for _, text := range texts {
		beginning := string(text[:len("secret-000000-")])
		if file, ok := in[beginning]; ok {
			found, example = found+1, beginning+" in "+file
		}
	}
	return found, example
}
