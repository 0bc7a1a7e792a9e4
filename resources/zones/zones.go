// Package zones loads the time zones that users name.
package zones

import "time"

// Load returns the zone with an IANA name, or nil if there is none.
func Load(name string) *time.Location {
	if name == "" || name == "Local" || name == "localtime" { // These names would select the zone of this process.
		return nil
	}
	zone, _ := time.LoadLocation(name) // It returns nil with an error.
	return zone
}
