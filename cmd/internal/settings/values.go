package settings

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/allowlist"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/shard/mail"
	"positivity-exchange/shard/roomlog/jetstreamlog"
)

// DefaultPushDelay is the default of PushDelay.
const DefaultPushDelay = time.Minute

// Values holds settings in their normal form, by name. Its methods return the zero value for a setting that is off.
type Values map[string]string

// IsOn returns the value of a switch.
func (v Values) IsOn(name string) bool { return v[name] == On }

// Text returns a value as it is.
func (v Values) Text(name string) string {
	if v[name] == Off {
		return ""
	}
	return v[name]
}

// Duration returns a period.
func (v Values) Duration(name string) time.Duration {
	d, _ := parseDuration(v[name])
	return d
}

// Number returns a limit.
func (v Values) Number(name string) int {
	n, _ := strconv.Atoi(v[name])
	return n
}

// Size returns a number of bytes.
func (v Values) Size(name string) int64 {
	size, _ := jetstreamlog.ParseSize(v[name])
	return size
}

// List returns the items of a list.
func (v Values) List(name string) []string { return splitList(v[name]) }

// Networks returns a list of networks. It is never nil.
func (v Values) Networks(name string) []netip.Prefix {
	networks := []netip.Prefix{}
	for _, item := range v.List(name) {
		if network, err := netip.ParsePrefix(item); err == nil {
			networks = append(networks, network)
		}
	}
	return networks
}

func parseSwitch(text string) (string, error) {
	switch text {
	case On, "true":
		return On, nil
	case Off, "false":
		return Off, nil
	}
	return "", errors.New("use on or off")
}

func parseRetention(text string) (string, error) {
	if text == Off || text == "no" {
		return Off, nil
	}
	period, ok := parseDuration(text)
	if !ok || period < time.Hour {
		return "", errors.New("use a retention period of at least one hour, such as 12h or 30d, or off")
	}
	return formatDuration(period), nil
}

// parseDelay treats 0 as the default.
func parseDelay(text string) (string, error) {
	delay, ok := parseDuration(text)
	if !ok {
		return "", errors.New("use a time such as 30s or 5m")
	}
	return formatDuration(cmp.Or(delay, DefaultPushDelay)), nil
}

// parseEmailDelay limits the delay, because messages of two days ago no longer notify.
func parseEmailDelay(text string) (string, error) {
	delay, ok := parseDuration(text)
	if !ok || delay < time.Second || delay > day {
		return "", errors.New("use a time from 1s to 1d, such as 15m")
	}
	return formatDuration(delay), nil
}

func parseSMTPURL(text string) (string, error) {
	if _, err := mail.ParseServer(text); err != nil && text != Off {
		return "", err
	}
	return text, nil
}

func parseEmailAddress(text string) (string, error) {
	if comms.CheckEmailAddress(text) != nil && text != Off {
		return "", errors.New("use an address without a name, such as chat@example.org")
	}
	return text, nil
}

const day = 24 * time.Hour

// parseDuration accepts the syntax of time.ParseDuration, and whole days or weeks.
func parseDuration(text string) (d time.Duration, ok bool) {
	var err error
	if days, inDays := strings.CutSuffix(text, "d"); inDays {
		var n uint64
		n, err = strconv.ParseUint(days, 10, 32)
		d = time.Duration(n) * day
		ok = uint64(d/day) == n
	} else if strings.HasSuffix(text, "w") {
		d, ok = comms.ParseTime(text)
		ok = ok && d%day == 0 // Any other result has overflowed.
	} else {
		d, err = time.ParseDuration(text)
		ok = d >= 0
	}
	if err != nil || !ok {
		return 0, false
	}
	return d, true
}

func formatDuration(d time.Duration) string {
	switch {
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

func parseLimit(text string) (string, error) {
	n, err := strconv.ParseInt(text, 0, 0)
	switch {
	case text == Off, err == nil && n == 0:
		return Off, nil
	case err != nil, n < 0:
		return "", errors.New("use a positive whole number, or off")
	}
	return strconv.FormatInt(n, 10), nil
}

func parseSize(text string) (string, error) {
	if text == Off || text == "0" {
		return Off, nil
	}
	size, err := jetstreamlog.ParseSize(text)
	if err != nil {
		return "", fmt.Errorf("%w, or off", err)
	}
	units := []string{"B", "KB", "MB", "GB", "TB"}
	for size%1024 == 0 && len(units) > 1 {
		size, units = size/1024, units[1:]
	}
	return fmt.Sprint(size, units[0]), nil
}

func parseHosts(text string) (string, error) {
	hosts, bad := allowlist.Parse(splitList(text))
	if bad != "" {
		return "", errors.New("use a host, such as ntfy.sh or ntfy.lan:2586, or a network, such as 10.0.0.0/8")
	}
	return formatList(hosts.Values()), nil
}

// parseExempt adds the loopback networks unless an item is "off" or, in the old spelling, "none". The normal form
// includes "off" unless it has those networks.
func parseExempt(text string) (string, error) {
	var networks []string
	hasLoopback := true
	for item := range strings.FieldsFuncSeq(text, isSeparator) {
		network, err := netip.ParsePrefix(item)
		if addr, addrErr := netip.ParseAddr(item); addrErr == nil {
			network, err = netip.PrefixFrom(addr, addr.BitLen()), nil
		}
		switch {
		case item == Off, item == "none":
			hasLoopback = false
		case err != nil:
			return "", errors.New("use an IP address or a network, such as 10.0.0.7 or 10.0.0.0/8")
		default:
			networks = append(networks, network.Masked().String())
		}
	}
	for _, network := range limits.Loopback() {
		if hasLoopback {
			networks = append(networks, network.String())
		} else if !slices.Contains(networks, network.String()) {
			networks = append(networks, Off)
		}
	}
	return formatList(networks), nil
}

func isSeparator(r rune) bool { return r == ',' || r == ' ' }

func splitList(text string) []string {
	return slices.DeleteFunc(strings.FieldsFunc(text, isSeparator), func(item string) bool { return item == Off })
}

func formatList(items []string) string {
	return cmp.Or(strings.Join(slices.Compact(slices.Sorted(slices.Values(items))), ","), Off)
}
