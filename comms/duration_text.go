package comms

import (
	"fmt"
	"strconv"
	"time"
)

// InWords formats a duration for users, rounded up. It uses minutes up to two hours, hours up to two days, and then
// days.
func InWords(d time.Duration) string {
	each, unit := time.Minute, "minute"
	switch {
	case d > 48*time.Hour:
		each, unit = 24*time.Hour, "day"
	case d > 2*time.Hour:
		each, unit = time.Hour, "hour"
	}
	n := (d + each - 1) / each
	if n != 1 {
		unit += "s"
	}
	return fmt.Sprintf("%d %s", n, unit)
}

// ParseTime parses a duration such as 30s, 10m, 1h, 2d or 1w. For any other input, or a zero duration, ok is false.
func ParseTime(typed string) (d time.Duration, ok bool) {
	units := map[byte]time.Duration{'s': time.Second, 'm': time.Minute, 'h': time.Hour, 'd': 24 * time.Hour, 'w': 7 * 24 * time.Hour}
	if typed == "" {
		return 0, false
	}
	n, err := strconv.ParseUint(typed[:len(typed)-1], 10, 16)
	d = time.Duration(n) * units[typed[len(typed)-1]]
	return d, err == nil && d > 0
}
