package searchindex

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"testing"

	"positivity-exchange/comms"
)

var secretQuery = Query{Words: comms.WordQuery{Terms: "secret"}}

// indexedModel returns a room of 1,000 indexed messages, of which the first matches secretQuery.
func indexedModel(t *testing.T, opts Options) *model {
	m := newModel(opts)
	t.Cleanup(m.index.Close)
	m.post("go", "ada", "a secret", 0)
	for i := range 999 {
		m.post("go", "ada", fmt.Sprint("note ", i), 0)
	}
	if err := m.room("go").Build(t.Context()); err != nil {
		t.Fatal(err)
	}
	m.reads = 0
	return m
}

func TestIndexedSearchDoesNotReadTheLog(t *testing.T) {
	m := indexedModel(t, Options{Dir: t.TempDir()})
	for _, q := range []Query{secretQuery, {Text: "ecre"}} {
		if found := m.searchAll(t, q, unhurried()); len(found) != 1 || m.reads != 0 {
			t.Errorf("%+v: %d matches after %d reads, want 1 after none", q, len(found), m.reads)
		}
	}
}

func TestCopyHasNoNameAndNoReadableText(t *testing.T) {
	dir := t.TempDir()
	m := indexedModel(t, Options{Dir: dir})
	if files, err := os.ReadDir(dir); err != nil || len(files) != 0 {
		t.Errorf("the directory has %v, %v", files, err)
	}
	data, err := io.ReadAll(m.index.text.file.file)
	if err != nil || len(data) == 0 || bytes.Contains(data, []byte("secret")) {
		t.Errorf("the copy has %d bytes, and may contain the text: %v", len(data), err)
	}
}

func TestEditedBlocksReuseTheirSpace(t *testing.T) {
	m := indexedModel(t, Options{Dir: t.TempDir()})
	before := m.index.text.file.size
	for range 50 {
		m.edit("go", 0, "a secret")
		m.searchAll(t, secretQuery, unhurried())
	}
	if after := m.index.text.file.size; after != before {
		t.Errorf("the copy grew from %d to %d bytes", before, after)
	}
}

func TestEditDuringAReadIsNotIndexed(t *testing.T) {
	m := indexedModel(t, Options{Dir: t.TempDir()})
	m.partition.DropRoom("go")
	m.afterRead = func() {
		m.afterRead = nil
		m.edit("go", 999, "another secret")
	}
	m.searchAll(t, secretQuery, unhurried())
	if found := m.searchAll(t, secretQuery, unhurried()); len(found) != 2 {
		t.Errorf("found %v, want the edited message too", found)
	}
}

func TestSearchSurvivesTheLossOfTheCopy(t *testing.T) {
	free := uint64(900)
	for name, lose := range map[string]func(*Index){
		"nearly full disk": func(x *Index) {
			free = 99
			x.CheckDisk()
		},
		"damaged file": func(x *Index) { x.text.file.file.WriteAt(make([]byte, 1<<20), 0) }, //nolint:errcheck // the read count shows it
		"failing disk": func(x *Index) { x.text.file.file.Close() },
	} {
		free = 900
		m := indexedModel(t, Options{Dir: t.TempDir(), DiskSpace: func(string) (uint64, uint64) { return free, 1000 }})
		lose(m.index)
		if found := m.searchAll(t, secretQuery, unhurried()); len(found) != 1 || m.reads == 0 {
			t.Errorf("%s: %d matches after %d reads, want 1 from the log", name, len(found), m.reads)
		}
	}
}

func TestReplyToALaterPartJoinsTheThread(t *testing.T) {
	m := newModel(Options{})
	for range 40 {
		m.post("go", "ada", "text", 0)
	}
	for number, i := range []int{2, 35} {
		m.rooms["go"][i].ID = comms.Part{Of: "long", Number: number + 1, Count: 2}.ID()
	}
	m.post("go", "bot", "ok", 36)
	root, found, err := m.room("go").Thread(t.Context(), 41, 0, unhurried())
	if err != nil || root != 3 || len(found.Records) != 1 {
		t.Errorf("got the root %d with %+v, %v; want the first part with one reply", root, found, err)
	}
}

// Without a copy of the text, even an indexed block is read from the log. That must not use up a late request.
func TestLateRequestForAThreadMakesProgress(t *testing.T) {
	m := newModel(Options{})
	m.post("go", "ada", "question", 0)
	for range 3 * blockRecords {
		m.post("go", "bob", "answer", 1)
	}
	if _, _, err := m.room("go").Thread(t.Context(), 1, 0, unhurried()); err != nil {
		t.Fatal(err)
	}
	m.edit("go", blockRecords, "another answer")
	_, found, err := m.room("go").Thread(t.Context(), 1, 0, Limits{Records: 500, Bytes: 1 << 20})
	if err != nil || len(found.Records) != 3*blockRecords {
		t.Errorf("got %+v, %v; want all replies, because only one block is missing", found, err)
	}
}
