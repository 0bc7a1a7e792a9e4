package profile

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// Another address that claims to be the same cluster gets the key only after SaveKey.
func TestKeyIsUsedOnlyAtConfirmedAddresses(t *testing.T) {
	useTempHome(t)
	here, there := []string{"localhost:8080", "10.0.0.1:8080"}, []string{"10.0.0.2:8080"}
	if key, err := Key("ada", here); key != nil || err != nil {
		t.Errorf("before there is one: %v, %v", key, err)
	}
	made, err := MakeKey("ada", here)
	again, err2 := MakeKey("ada", here[1:])
	if err := errors.Join(err, err2, SetPlace("127.0.0.1:8080", here, "C"), SetPlace("127.0.0.1:8080", there, "C")); err != nil || !made.Equal(again) {
		t.Fatalf("key was regenerated: %v, %v", !made.Equal(again), err)
	}
	if key, err := Key("ada", there); key != nil || err != nil {
		t.Errorf("at an address that nobody has confirmed: %v, %v", key, err)
	}
	if key, _ := KnownKey("ada", "D"); key != nil {
		t.Error("another cluster has the key")
	}
	if key, _ := KnownKey("eve", "C"); key != nil {
		t.Error("another user has the key")
	}
	known, at := KnownKey("ada", "C")
	if !known.Equal(made) || at != "127.0.0.1:8080" && at != "10.0.0.1:8080" {
		t.Errorf("known is %v at %q", known, at)
	}
	if err := SaveKey("ada", there, known); err != nil {
		t.Fatal(err)
	}
	if key, err := Key("ada", there); !key.Equal(made) || err != nil {
		t.Errorf("once it is confirmed: %v, %v", key, err)
	}
	files, err := os.ReadDir(filepath.Join(stateHome(), "keys"))
	if err != nil || len(files) != 3 {
		t.Errorf("%d files, %v", len(files), err)
	}
	for _, f := range files {
		if info, err := f.Info(); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v, %v", f.Name(), info.Mode(), err)
		}
	}
}

// Two clients that start at the same time with the routers in a different order may each create a key. Only one of
// them registers the name.
func TestOnlyRejectedKeyIsRemoved(t *testing.T) {
	useTempHome(t)
	routers := []string{"10.0.0.1:8080", "10.0.0.2:8080"}
	won, err := MakeKey("ada", routers[:1])
	lost, err2 := MakeKey("ada", routers[1:])
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	removeKey("ada", routers, lost)
	if key, err := Key("ada", routers); !won.Equal(key) || err != nil {
		t.Errorf("the key that has the name is %v, %v", key, err)
	}
	if key, err := Key("ada", routers[1:]); key != nil || err != nil {
		t.Errorf("the other one is still there: %v", err)
	}
}

// Some file systems have no hard links. An existing key must still not be overwritten.
func TestKeysNeedNoHardLinks(t *testing.T) {
	useTempHome(t)
	link = func(string, string) error { return syscall.EPERM }
	t.Cleanup(func() { link = os.Link })
	routers := []string{"localhost:8080"}
	made, err := MakeKey("ada", routers)
	if err != nil {
		t.Fatal(err)
	}
	other, err := MakeKey("bob", routers)
	if err != nil {
		t.Fatal(err)
	}
	if err := SaveKey("ada", routers, other); !errors.Is(err, os.ErrExist) {
		t.Errorf("another key in its place: %v", err)
	}
	if err := SaveKey("ada", routers, made); err != nil {
		t.Errorf("the same again: %v", err)
	}
	if key, err := Key("ada", routers); !key.Equal(made) || err != nil {
		t.Errorf("the key is another one, %v", err)
	}
}
