package app

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms/server/limits"
	"positivity-exchange/shard/roomlog/jetstreamlog"
)

// The functions in this file convert shared settings to text and back. The text has the syntax of the flag.

const off = "off"

func onOrOff(on bool) string {
	if on {
		return "on"
	}
	return off
}

func setOrNot(set bool) string {
	if set {
		return "set"
	}
	return "not set"
}

const day = 24 * time.Hour

func formatDuration(d time.Duration) string {
	switch {
	case d == 0:
		return off
	case d%day == 0:
		return fmt.Sprintf("%dd", d/day)
	case d%time.Hour == 0:
		return fmt.Sprintf("%dh", d/time.Hour)
	case d%time.Minute == 0:
		return fmt.Sprintf("%dm", d/time.Minute)
	case d%time.Second == 0:
		return fmt.Sprintf("%ds", d/time.Second)
	}
	return d.String()
}

func parseDuration(value string, d *time.Duration) (err error) {
	days, inDays := strings.CutSuffix(value, "d")
	switch {
	case value == off:
		*d = 0
	case inDays:
		*d, err = time.ParseDuration(days + "h")
		*d *= 24
	default:
		*d, err = time.ParseDuration(value)
	}
	if *d < 0 {
		return errors.New("the time is negative")
	}
	return err
}

// formatSize returns "" for 0, which selects the default.
func formatSize(size int64) string {
	switch {
	case size == 0:
		return ""
	case size < 0:
		return off
	}
	units := []string{"B", "KB", "MB", "GB", "TB"}
	for size%1024 == 0 && len(units) > 1 {
		size, units = size/1024, units[1:]
	}
	return fmt.Sprint(size, units[0])
}

func parseSize(value string, size *int64) (err error) {
	*size = -1
	if value != off {
		*size, err = jetstreamlog.ParseSize(value)
	}
	return err
}

func formatLimit(limit int) string {
	if limit < 0 {
		return off
	}
	return strconv.Itoa(limit)
}

func parseLimit(value string, limit *int) (err error) {
	*limit = -1
	if value != off {
		*limit, err = strconv.Atoi(value)
	}
	return err
}

func formatList(values []string) string {
	return cmp.Or(strings.Join(slices.Compact(slices.Sorted(slices.Values(values))), ","), off)
}

func parseList(value string) []string {
	return slices.DeleteFunc(strings.Split(value, ","), func(item string) bool { return item == off })
}

// formatExempt includes "off" unless the loopback networks are exempt, as the flag requires.
func formatExempt(networks []netip.Prefix) string {
	if networks == nil {
		networks = limits.Loopback()
	}
	var values []string
	for _, network := range networks {
		values = append(values, network.String())
	}
	if slices.ContainsFunc(limits.Loopback(), func(n netip.Prefix) bool { return !slices.Contains(networks, n) }) {
		values = append(values, off)
	}
	return formatList(values)
}

func parseExempt(value string, networks *[]netip.Prefix) error {
	*networks = []netip.Prefix{}
	for _, item := range parseList(value) {
		network, err := netip.ParsePrefix(item)
		if err != nil {
			return err
		}
		*networks = append(*networks, network)
	}
	return nil
}
