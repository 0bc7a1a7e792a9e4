// Package zones loads time zones, also on systems whose zone files are outdated or absent, such as containers.
//
// Go has a copy of the zones for that purpose (time/tzdata), but it can be a year older than the rules in force. px
// therefore has its own copy of IANA's database, which is in the public domain. scripts/time-zones updates that copy.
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

var (
	//go:embed zoneinfo.zip
	archive string
	//go:embed version.txt
	version string // such as 2026f; versions sort alphabetically
)

// sources is set up on first use. An initializer would link the archive into every program that uses the SDK.
var sources struct {
	once       sync.Once
	builtIn    *zip.Reader
	systemDirs []fs.FS // without those that are outdated
}

// Load returns the zone with an IANA name, or nil if there is none. It prefers the files in the variable ZONEINFO, and
// then those of the system, unless they are older than the built-in copy.
func Load(name string) *time.Location {
	if name == "" || name == "Local" || name == "localtime" { // These names would select the zone of this process.
		return nil
	}
	sources.once.Do(findSources)
	prefersFiles := os.Getenv("ZONEINFO") != "" || isOnSystem(name)
	if !prefersFiles && name != "UTC" {
		if zone := loadBuiltIn(name); zone != nil {
			return zone
		}
	}
	if zone, err := time.LoadLocation(name); err == nil {
		return zone
	}
	return loadBuiltIn(name)
}

func findSources() {
	sources.builtIn, _ = zip.NewReader(strings.NewReader(archive), int64(len(archive))) // A test reads every zone.
	// The time package searches these directories.
	for _, path := range []string{"/usr/share/zoneinfo", "/usr/share/lib/zoneinfo", "/usr/lib/locale/TZ", "/etc/zoneinfo"} {
		if dir := os.DirFS(path); !isOutdated(dir) {
			sources.systemDirs = append(sources.systemDirs, dir)
		}
	}
}

// isOutdated reports whether a directory of zone files states an older version than the built-in one.
func isOutdated(dir fs.FS) bool {
	for _, name := range []string{"tzdata.zi", "+VERSION"} { // on Linux and on macOS
		if content, err := fs.ReadFile(dir, name); err == nil {
			line, _, _ := strings.Cut(string(content), "\n")
			return strings.TrimPrefix(line, "# version ") < strings.TrimSpace(version)
		}
	}
	return false
}

// isOnSystem reports whether the system has a current file for the zone. Otherwise time.LoadLocation would return an
// outdated one, or the copy of an installed Go.
func isOnSystem(name string) bool {
	return slices.ContainsFunc(sources.systemDirs, func(dir fs.FS) bool {
		_, err := fs.Stat(dir, name)
		return err == nil
	})
}

// loadBuiltIn returns the zone from px's own copy, or nil if there is none.
func loadBuiltIn(name string) *time.Location {
	data, err := fs.ReadFile(sources.builtIn, name)
	if err != nil {
		return nil
	}
	zone, err := time.LoadLocationFromTZData(name, data)
	if err != nil {
		return nil
	}
	return zone
}
