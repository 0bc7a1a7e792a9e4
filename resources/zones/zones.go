// Package zones loads time zones, also on systems that have no zone files, such as containers.
//
// Go has a copy of the zones for that purpose (time/tzdata), but it can be a year older than the rules in force. px
// therefore has its own copy of IANA's database, which is in the public domain. scripts/time-zones updates that copy,
// and writes its version to version.txt.
package zones

import (
	"archive/zip"
	_ "embed"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

//go:embed zoneinfo.zip
var archive string

// builtIn is the archive's index. It has no initializer, which would link the archive into every program that uses the SDK.
var builtIn struct {
	once  sync.Once
	files *zip.Reader
	err   error
}

// Load returns the zone with an IANA name, or nil if there is none. It prefers the system's files, which can be updated
// without px.
func Load(name string) *time.Location {
	if name == "" || name == "Local" || name == "localtime" { // These names would select the zone of this process.
		return nil
	}
	// For a zone that the system lacks, time.LoadLocation would use the outdated copy of an installed Go.
	if name == "UTC" || os.Getenv("ZONEINFO") != "" || isOnSystem(name) {
		if zone, err := time.LoadLocation(name); err == nil {
			return zone
		}
	}
	return loadBuiltIn(name)
}

// isOnSystem reports whether the zone is in one of the directories that the time package searches.
func isOnSystem(name string) bool {
	dirs := []string{"/usr/share/zoneinfo", "/usr/share/lib/zoneinfo", "/usr/lib/locale/TZ", "/etc/zoneinfo"}
	return slices.ContainsFunc(dirs, func(dir string) bool {
		_, err := fs.Stat(os.DirFS(dir), name)
		return err == nil
	})
}

// loadBuiltIn returns the zone from px's own copy, or nil if there is none.
func loadBuiltIn(name string) *time.Location {
	builtIn.once.Do(func() {
		builtIn.files, builtIn.err = zip.NewReader(strings.NewReader(archive), int64(len(archive)))
	})
	if builtIn.err != nil {
		return nil
	}
	data, err := fs.ReadFile(builtIn.files, name)
	if err != nil {
		return nil
	}
	zone, err := time.LoadLocationFromTZData(name, data)
	if err != nil {
		return nil
	}
	return zone
}
