package cmdline

import (
	"net/url"
	"slices"
	"strings"

	"positivity-exchange/comms/wsconn"
)

// ParseOrigin parses the value of a flag such as --url. It returns nil if the value is empty or "off".
func ParseOrigin(flag, value string) (*url.URL, error) {
	text := strings.ToLower(strings.TrimRight(value, "/"))
	if text == "" || text == "off" {
		return nil, nil
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || text != u.Scheme+"://"+u.Host {
		return nil, Usagef("--%s %q: use a URL without a path, such as https://chat.example.org", flag, value)
	}
	if u, err = wsconn.Origin(text); err != nil {
		return nil, Usagef("--%s %q: %v", flag, value, err)
	}
	return u, nil
}

// ParseOldURLs parses the value of --old-url.
func ParseOldURLs(list string) (urls []*url.URL, err error) {
	for text := range strings.SplitSeq(list, ",") {
		u, err := ParseOrigin("old-url", strings.TrimSpace(text))
		if err != nil {
			return nil, err
		}
		if u != nil {
			urls = append(urls, u)
		}
	}
	return urls, nil
}

// CanServeBoth reports whether a gateway can serve an old URL too. It has one listener, and tells the URLs apart by name.
func CanServeBoth(current, old *url.URL) bool {
	return current != nil && current.Scheme == old.Scheme && current.Hostname() != old.Hostname()
}

// IsLocalhost reports whether a URL names this host.
func IsLocalhost(u *url.URL) bool {
	return slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, u.Hostname())
}
