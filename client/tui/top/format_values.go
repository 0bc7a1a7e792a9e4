package top

import (
	"fmt"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// countNoun formats a number with a noun: "1 room", "2 rooms".
func countNoun[N int | uint64](n N, thing string) string {
	if n == 1 {
		return "1 " + thing
	}
	return fmt.Sprint(n, " ", thing, "s")
}

// abbreviateNames joins at most most names, and adds how many more there are.
func abbreviateNames(names []string, most int) string {
	if len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return strings.Join(names, ", ")
}

// perSecond formats a per-minute count from comms.Flow as a rate per second.
func perSecond(perMinute uint64) string {
	if perMinute > 0 && perMinute < 600 {
		return fmt.Sprintf("%.1f", max(0.1, float64(perMinute)/60))
	}
	return fmt.Sprint((perMinute + 30) / 60)
}

// formatBytes formats a byte count in at most four columns, with the units of df -h.
func formatBytes(bytes uint64) string {
	value, unit := float64(bytes), 0
	for ; value >= 999.5; unit++ {
		value /= 1024
	}
	switch {
	case unit == 0:
		return fmt.Sprint(bytes)
	case value < 9.95:
		return fmt.Sprintf("%.1f%c", value, " KMGTPE"[unit])
	}
	return fmt.Sprintf("%.0f%c", value, " KMGTPE"[unit])
}

// formatDuration formats d, rounded to a precision that suits its size.
func formatDuration(d time.Duration) string {
	switch {
	case d < time.Millisecond:
		return fmt.Sprintf("%.1fms", d.Seconds()*1000)
	case d < time.Second:
		return d.Round(time.Millisecond).String()
	}
	return d.Round(100 * time.Millisecond).String()
}

// formatLatency formats comms.Flow.P99, which is the upper limit of a histogram bucket.
func formatLatency(limit time.Duration) string {
	switch longest := comms.DelayLimit(len(comms.Delays{}.Counts) - 2); {
	case limit == 0:
		return "-"
	case limit > longest:
		return ">" + formatDuration(longest)
	}
	return "<" + formatDuration(limit)
}

// roomName formats a room name from comms.Activity, in which private rooms have an empty name.
func roomName(room string) string {
	if room == "" {
		return "(private)"
	}
	return "#" + room
}
