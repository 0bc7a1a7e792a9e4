package profile

import (
	"crypto/ed25519"
	"os"
	"path/filepath"
	"slices"

	"positivity-exchange/client/internal/routercache"
)

// learnedKey returns the user's key for routers that a trusted router has listed as part of its cluster, and the
// addresses for which that key is stored. A router is trusted if the key is stored for its address: it gets the user's
// signatures anyway. What the routers themselves claim plays no part.
//
// The key is nil if there is none, or if routers with different keys have listed the addresses.
func learnedKey(user string, routers []string) (key ed25519.PrivateKey, storedFor []string) {
	files, _ := os.ReadDir(routerCacheDir()) // Without the directory, no routers are known.
	for _, file := range files {
		path := filepath.Join(routerCacheDir(), file.Name())
		saved := routercache.Read(path)
		given := givenRouters(saved, path)
		if len(routers) == 0 || !containsAll(saved.Routers, routers) {
			continue
		}
		found := commonKey(user, given)
		if found == nil {
			continue
		}
		if key != nil && !key.Equal(found) {
			return nil, nil
		}
		key, storedFor = found, append(storedFor, given...)
	}
	return key, storedFor
}

// givenRouters returns the routers that were dialled to learn those in a cache file. Earlier releases record them only
// as a hash, in the file's name.
func givenRouters(saved routercache.File, path string) []string {
	if saved.Given != nil {
		return saved.Given
	}
	return slices.DeleteFunc(slices.Clone(saved.Routers), func(addr string) bool { return RouterCache([]string{addr}) != path })
}

func containsAll(list, addrs []string) bool {
	return !slices.ContainsFunc(addrs, func(addr string) bool {
		return !slices.ContainsFunc(list, func(other string) bool { return normalizeAddr(other) == normalizeAddr(addr) })
	})
}

// commonKey returns the key that is stored for every one of the routers, or nil. Any of them may have sent the list.
func commonKey(user string, routers []string) (key ed25519.PrivateKey) {
	for _, r := range routers {
		stored, err := ReadKey(keyPath(user, r))
		if err != nil || key != nil && !key.Equal(stored) {
			return nil
		}
		key = stored
	}
	return key
}
