package resources

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

func TestEmbeddedRooms(t *testing.T) {
	rooms, err := Rooms()
	if err != nil || len(rooms) != 24 || rooms[0].Name != "general" {
		t.Errorf("%d rooms, first %+v, %v", len(rooms), rooms[:1], err)
	}
}

func TestInvalidRoomsFileErrors(t *testing.T) {
	for name, c := range map[string]struct{ file, want string }{
		"empty":       {"", "JSON"},
		"no rooms":    {"[]", "no room"},
		"not JSON":    {"rooms", "JSON"},
		"twice":       {`[{"name":"a"},{"name":"a"}]`, "twice"},
		"unknown key": {`[{"name":"a","color":1}]`, "color"},
		"no name":     {`[{"description":"b"}]`, "no name"},
		"line 3":      {"[\n{\"name\":\"a\"},\n{\"name\":}]", "line 3"},
		"entry 2":     {`[{"name":"a"},{"name":"#a"}]`, "entry 2"},
		"trailing":    {`[{"name":"a"}] x`, "after the array"},
		"too large":   {strings.Repeat(" ", maxFileSize+1), "larger"},
	} {
		if _, err := parseRooms([]byte(c.file)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want one that names %q", name, err, c.want)
		}
	}
	if _, err := LoadRooms(t.TempDir()); err == nil {
		t.Error("a directory was accepted as a rooms file")
	}
}

func TestRoomsFileEncodings(t *testing.T) {
	const file = "[\r\n  {\"name\": \"#tea\", \"description\": \"Grüner, schwarzer\"}\r\n]"
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(file)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "rooms.json")
	for name, saved := range map[string]string{"plain": file, "with a mark": "\xef\xbb\xbf" + file, "UTF-16": utf16} {
		if err := os.WriteFile(path, []byte(saved), 0o600); err != nil {
			t.Fatal(err)
		}
		if rooms, err := LoadRooms(path); err != nil || len(rooms) != 1 || rooms[0] != (Room{"tea", "Grüner, schwarzer"}) {
			t.Errorf("%s: got %+v, %v", name, rooms, err)
		}
	}
	if err := os.WriteFile(path, []byte("[\n{\"name\":\"a\",\"description\":\"Gr\xfcn\"}]"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := LoadRooms(path); err == nil || !strings.Contains(err.Error(), "line 2 is not UTF-8") {
		t.Errorf("in Latin-1: got %v", err)
	}
}

func FuzzParseRooms(f *testing.F) {
	f.Add([]byte(`[{"name":"a","description":"b"}]`))
	f.Fuzz(func(t *testing.T, b []byte) {
		if rooms, err := parseRooms(b); err == nil && len(rooms) == 0 {
			t.Fatal("no rooms and no error")
		}
	})
}
