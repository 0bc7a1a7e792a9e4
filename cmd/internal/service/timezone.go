package service

import (
	"os"
	"strings"
	"time"

	"positivity-exchange/resources/zones"
)

// ApplyTimeZone applies the zone that TZ names. Go does that itself only on systems with zone files.
func ApplyTimeZone() {
	if zone := zones.Load(strings.TrimPrefix(os.Getenv("TZ"), ":")); zone != nil {
		time.Local = zone
	}
}
