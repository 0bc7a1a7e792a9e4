package profile

import (
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"positivity-exchange/resources/atomicfile"
)

// Account keys are stored per user and router address, and are only used at that address and at the routers that it has
// listed (see learnedKey). They are not selected by cluster ID: without TLS, any server could claim a cluster's ID, obtain
// a login signed with the user's key, and use it to log in to the real cluster. At any other address the user must
// therefore confirm which cluster it leads to. KnownKey then finds the key, and SaveKey stores it for that address too.

// keyPath returns the path of a user's key for a router address.
func keyPath(user, router string) string {
	return filepath.Join(stateHome(), "keys", fileName(user+"@"+normalizeAddr(router)))
}

// OnlyAccount returns the user who has a key for any of the routers, or "" unless there is exactly one.
func OnlyAccount(routers []string) string {
	var users []string
	for _, router := range routers {
		users = append(users, usersWithKey(router)...)
	}
	if users = slices.Compact(users); len(users) != 1 {
		return ""
	}
	return users[0]
}

// usersWithKey returns the users who have a key stored for a router address.
func usersWithKey(router string) (users []string) {
	dir, suffix := filepath.Split(keyPath("", router))
	files, _ := os.ReadDir(dir) // Without the directory, there are no keys.
	for _, file := range files {
		if user, ok := strings.CutSuffix(file.Name(), suffix); ok {
			users = append(users, user)
		}
	}
	return users
}

// Key returns the user's account key for any of the routers, or nil if this device has none.
func Key(user string, routers []string) (ed25519.PrivateKey, error) {
	key, err := storedKey(user, routers)
	if key == nil && err == nil && user != "" {
		key, _ = learnedKey(user, routers)
	}
	return key, err
}

// storedKey is like Key, but ignores the keys of the cluster's other routers.
func storedKey(user string, routers []string) (ed25519.PrivateKey, error) {
	if user == "" {
		return nil, nil
	}
	for _, r := range routers {
		key, err := ReadKey(keyPath(user, r))
		switch {
		case err == nil:
			return key, nil
		case !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR):
			// ENOTDIR means that the state directory cannot exist, so no key has been stored.
			return nil, err
		}
	}
	return nil, nil
}

// ReadKey reads a key from a file.
func ReadKey(path string) (ed25519.PrivateKey, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("cannot load the device key: %w", err)
	}
	seed, err := base64.RawURLEncoding.DecodeString(strings.TrimSpace(string(b)))
	if err != nil || len(seed) != ed25519.SeedSize {
		return nil, fmt.Errorf("cannot load the device key: %s does not contain a valid key", path)
	}
	return ed25519.NewKeyFromSeed(seed), nil
}

// MakeKey returns the key that is stored for any of the routers, or generates and stores one. It never returns the key of
// another address: a server that lists another cluster's routers would then have access to the new account there.
func MakeKey(user string, routers []string) (ed25519.PrivateKey, error) {
	key, err := storedKey(user, routers)
	if key != nil || err != nil {
		return key, err
	}
	if _, key, err = ed25519.GenerateKey(nil); err != nil {
		return nil, err
	}
	if err := SaveKey(user, routers, key); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	return storedKey(user, routers) // Another process may have created one concurrently.
}

// SaveKey stores a key for each of the routers, in files that only the user can read. If an address already has a
// different key, that key is kept and an error is returned.
func SaveKey(user string, routers []string, key ed25519.PrivateKey) error {
	dir := filepath.Dir(keyPath(user, ""))
	if err := makeDir(dir); err != nil {
		return fmt.Errorf("cannot save the device key: %w", err)
	}
	text := base64.RawURLEncoding.EncodeToString(key.Seed()) + "\n"
	tmp, err := atomicfile.WriteTemp(dir, "new-*", text) // The file is complete before it is linked into place.
	if err != nil {
		return fmt.Errorf("cannot save the device key: %w", err)
	}
	defer os.Remove(tmp)
	for _, r := range routers {
		path := keyPath(user, r)
		err := link(tmp, path)
		if err != nil && !errors.Is(err, fs.ErrExist) {
			err = createExclusive(path, text)
		}
		if there, _ := ReadKey(path); errors.Is(err, fs.ErrExist) && there.Equal(key) {
			continue
		}
		if err != nil {
			return fmt.Errorf("cannot save the device key: %w", err)
		}
	}
	// Sync the directory too: the cluster will require this key after a power failure.
	atomicfile.SyncDir(dir) //nolint:errcheck // best effort; the key has been written
	return nil
}

// link is os.Link. Tests replace it.
var link = os.Link

// createExclusive creates a file that must not exist yet. It is the fallback where hard links are unsupported (as on memory
// cards) or forbidden. A crash can leave the file incomplete.
func createExclusive(path, text string) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		os.Remove(path)
	}
	return err
}

// removeKey deletes the files that hold key, which can no longer be used to log in. A file with a different key is left
// in place, because a client that started concurrently may have registered the name with that key.
func removeKey(user string, routers []string, key ed25519.PrivateKey) {
	for _, r := range routers {
		if there, _ := ReadKey(keyPath(user, r)); there.Equal(key) {
			os.Remove(keyPath(user, r))
		}
	}
}

// KnownKey returns the user's key for a cluster, and an address at which this device has reached that cluster. The
// key is nil if there is none.
func KnownKey(user, cluster string) (key ed25519.PrivateKey, router string) {
	s, _ := readServers() // If servers.json is unreadable, no cluster is known.
	place, met := s.Places[clusterKey+cluster]
	if !met || user == "" {
		return nil, ""
	}
	for router, at := range s.Places {
		if at == place && !strings.HasPrefix(router, clusterKey) {
			if key, err := ReadKey(keyPath(user, router)); err == nil {
				return key, router
			}
		}
	}
	return nil, ""
}

// Visited reports whether the user has previously opened rooms of the cluster from this device.
func Visited(user string, routers []string, cluster string) bool {
	_, visited := peekProfile(user, Place(user, routers, cluster))
	return visited
}
