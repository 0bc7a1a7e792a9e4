package service

import (
	"os"
	"strings"
	"time"

	"positivity-exchange/resources/zones"
)

// ApplyTimeZone applies the zone that TZ names. Go alone would use only the system's zone files, however old.
func ApplyTimeZone() {
	if zone := zones.Load(strings.TrimPrefix(os.Getenv("TZ"), ":")); zone != nil {
		time.Local = zone
	}
}
