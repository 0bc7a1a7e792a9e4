package app

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestRoomsFileIsValidated checks that a rooms file is subject to the same rules as the create
// command.
func TestRoomsFileIsValidated(t *testing.T) {
	for name, c := range map[string]struct{ file, want string }{
		"a name":      {`[{"name":"A b"}]`, `"A b" is not a valid room name`},
		"two lines":   {`[{"name":"a","description":"one\ntwo"}]`, `room "a": a topic must be one line`},
		"an escape":   {`[{"name":"a","description":"\u001b[2J"}]`, "U+001B"},
		"a long text": {`[{"name":"a","description":"` + strings.Repeat("x", 513) + `"}]`, "513 bytes"},
	} {
		path := filepath.Join(t.TempDir(), "rooms.json")
		if err := os.WriteFile(path, []byte(c.file), 0o600); err != nil {
			t.Fatal(err)
		}
		if rooms, err := (Config{RoomsFile: path}).rooms(); err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), path) {
			t.Errorf("%s: got %v, %v; want an error that names the file and %q", name, rooms, err, c.want)
		}
	}
	if rooms, err := (Config{}).rooms(); err != nil || len(rooms) != 24 {
		t.Errorf("%d rooms that come with the program, %v", len(rooms), err)
	}
}

// TestDefaultDataFollowsXDG includes the rule of the XDG Base Directory Specification that a relative
// path is ignored.
func TestDefaultDataFollowsXDG(t *testing.T) {
	t.Setenv("HOME", "/home/ada")
	for dir, want := range map[string]string{
		"":           "/home/ada/.local/share/positivity-exchange",
		"share":      "/home/ada/.local/share/positivity-exchange",
		"/srv/share": "/srv/share/positivity-exchange",
	} {
		t.Setenv("XDG_DATA_HOME", dir)
		if got := DefaultData(); got != want {
			t.Errorf("with XDG_DATA_HOME=%q: %s, want %s", dir, got, want)
		}
	}
}
