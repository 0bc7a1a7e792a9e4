package service

import (
	"os"
	"strings"
	"time"
	_ "time/tzdata" // the zones, for systems without zone files, such as containers
)

// ApplyTimeZone applies TZ on systems without zone files. Go only does that itself if nothing uses local time before
// the embedded zone database is registered, and some packages do during initialization.
func ApplyTimeZone() {
	name := strings.TrimPrefix(os.Getenv("TZ"), ":")
	if zone, err := time.LoadLocation(name); err == nil && name != "" && time.Local.String() == "UTC" {
		time.Local = zone
	}
}
