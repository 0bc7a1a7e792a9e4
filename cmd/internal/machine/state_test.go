package machine

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"
)

func TestUpdatesAreSavedBeforeTheyAreVisible(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	if state, err := Load(dir); state != nil || err != nil {
		t.Fatalf("a missing directory has the state %v, %v", state, err)
	}
	f := NewFile(dir, State{Format: stateFormat, Name: "m1", SQLite: true, Roster: NewRoster("m1", "10.0.0.1:8080")})
	_, changed := f.Watch()
	switchOver := func(s *State) { s.SQLite = false }
	if err := f.Update(switchOver); err == nil || !f.State().SQLite {
		t.Fatalf("an update without a directory returned %v, and left the state %+v", err, f.State())
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := f.Update(switchOver); err != nil {
		t.Fatal(err)
	}
	<-changed
	if saved, err := Load(dir); err != nil || saved.SQLite || !reflect.DeepEqual(*saved, f.State()) {
		t.Errorf("got %+v, %v; want %+v", saved, err, f.State())
	}
}

func TestUnusableStateFilesAreErrors(t *testing.T) {
	for text, want := range map[string]string{"": "is damaged", "{}": "this machine is missing", `{"format":2,"roster":7}`: "newer version"} {
		dir := t.TempDir()
		if err := WriteFile(dir, FileName, text); err != nil {
			t.Fatal(err)
		}
		_, err := Load(dir)
		checkError(t, text, err, want)
	}
}
