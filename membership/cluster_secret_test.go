package membership

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// FuzzSecret checks that a parsed secret survives formatting and parsing again.
func FuzzSecret(f *testing.F) {
	one, other := strings.Repeat("5a", 32), strings.Repeat("07", 32)
	for _, text := range []string{one, one + "\nnext " + other, one + " former " + other, one + " " + other, one + " later " + other, "next", ""} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		s, err := parseSecret(text)
		if err != nil {
			return
		}
		if again, err := parseSecret(s.String()); err != nil || !again.Equal(s) || len(s.Present) != 32 || s.Next != nil && s.Former != nil {
			t.Errorf("%q became %+v, then %+v, %v", text, s, again, err)
		}
	})
}

// The secret is saved through a symbolic link, because Kubernetes and some operators use one.
func TestSaveSecretPreservesFileMode(t *testing.T) {
	dir := t.TempDir()
	if _, _, err := LoadSecret(dir, "", ""); err != nil {
		t.Fatal(err)
	}
	file, link := filepath.Join(dir, "secret"), filepath.Join(t.TempDir(), "link")
	if err := os.Chmod(file, 0o640); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(file, link); err != nil {
		t.Skip(err)
	}
	want := Secret{Present: NewSecret(), Former: NewSecret()}
	if err := want.Save(link); err != nil {
		t.Fatal(err)
	}
	info, err := os.Lstat(file)
	if got, readErr := ReadSecret(dir, "", ""); err != nil || readErr != nil || info.Mode().Perm() != 0o640 || !got.Equal(want) {
		t.Errorf("%v, %v, %v, %v", info, err, got, readErr)
	}
	if left, _ := os.ReadDir(dir); len(left) != 1 {
		t.Errorf("got files %v, want only the secret", left)
	}
}

// The nodes rotate the secret one at a time. Afterwards, a node with the old secret cannot join.
func TestClusterStaysConnectedDuringSecretRotation(t *testing.T) {
	t.Parallel()
	a, b := startPair(t)
	former, present := a.opts.Secret, NewSecret()
	for _, s := range []Secret{{Present: former, Next: present}, {Present: present, Former: former}, {Present: present}} {
		for _, c := range []*Cluster{a, b} {
			if err := c.SetSecret(s); err != nil {
				t.Fatal(err)
			}
			checkConnected(t, a, b)
		}
	}
	late, err := New(Options{Name: "s3", Role: RoleShard, Client: "127.0.0.1:1", Bind: "127.0.0.1:0", Secret: former, Join: []string{a.Self().Gossip}})
	if err != nil {
		t.Fatal(err)
	}
	defer late.list.Shutdown() //nolint:errcheck // Run was never called
	rejoinUntil(t, late, 1, 1)
	if n := len(late.nodes.liveNodes()); n != 1 {
		t.Errorf("a node with the old secret knows %d nodes, want 1", n)
	}
}
