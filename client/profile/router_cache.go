package profile

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strings"

	"positivity-exchange/client/internal/routercache"
)

// RouterCache returns the file for client.Options.RouterCache that belongs to a list of routers. It returns "" if there
// is no home directory.
func RouterCache(routers []string) string {
	if !filepath.IsAbs(stateHome()) {
		return ""
	}
	sum := sha256.Sum256([]byte(normalizeAddr(strings.Join(routers, ",")))) // The list may be too long for a file name.
	return filepath.Join(routerCacheDir(), fmt.Sprintf("%x.json", sum[:8]))
}

func routerCacheDir() string { return filepath.Join(stateHome(), "known-routers") }

// KnownCluster returns the ID of the cluster whose routers are saved for a list of routers, or "" if none are.
func KnownCluster(routers []string) string { return routercache.Read(RouterCache(routers)).Cluster }
