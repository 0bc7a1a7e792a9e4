package machine

import (
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testdamage"
)

func TestUpdatesAreSavedBeforeTheyAreVisible(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	if state, err := Load(dir); state != nil || err != nil {
		t.Fatalf("a missing directory has the state %v, %v", state, err)
	}
	f := NewFile(dir, State{Format: threeReplicasFormat, Name: "m1", SQLite: true, Roster: NewRoster("m1", "10.0.0.1:8080")})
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
	for text, want := range map[string]string{"": "is damaged", "{}": "this machine is missing", `{"format":3,"roster":7}`: "newer version"} {
		dir := t.TempDir()
		if err := WriteFile(dir, FileName, text); err != nil {
			t.Fatal(err)
		}
		_, err := Load(dir)
		checkError(t, text, err, want)
	}
}

func TestDamagedStateIsNeverLoaded(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, FileName)
	want := State{Format: threeReplicasFormat, Name: "m1", Cluster: "px", Roster: NewRoster("m1", "10.0.0.1:8080")}
	if err := want.Save(dir); err != nil {
		t.Fatal(err)
	}
	saved, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	load := func(content []byte) (*State, error) {
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		return Load(dir)
	}
	for _, damaged := range testdamage.Copies(saved) {
		got, err := load(damaged)
		isRight := err == nil && reflect.DeepEqual(got, &want)
		isReported := err != nil && strings.Contains(err.Error(), path+" is damaged")
		if !isRight && !isReported {
			t.Fatalf("%s: got %+v, %v", damaged, got, err)
		}
	}

	var earlier State // Earlier releases decode and encode the file like this.
	if err := json.Unmarshal(saved, &earlier); err != nil {
		t.Fatal(err)
	}
	rewritten, _ := json.Marshal(earlier)
	lines := strings.SplitN(string(saved), "\n", 3)
	for _, unchecked := range []string{string(rewritten), lines[0] + lines[2]} {
		if got, err := load([]byte(unchecked)); err != nil || !reflect.DeepEqual(got, &want) {
			t.Errorf("%s: got %+v, %v; want %+v", unchecked, got, err, want)
		}
	}
}
