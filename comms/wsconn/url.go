// Package wsconn carries the protocol over a WebSocket, so that clients need only the web gateway's URL. The binary
// messages form a byte stream; their boundaries have no meaning.
package wsconn

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"unicode"

	"golang.org/x/net/idna"
)

// Path is where the gateway accepts clients.
const Path = "/connect"

// errInvalidURL omits the URL, which may contain an invitation code or a webhook's secret.
var errInvalidURL = errors.New("invalid server URL; use one without a path, such as https://chat.example.org")

// IsURL reports whether a server address is meant as a URL, and not as host:port.
func IsURL(addr string) bool {
	addr = strings.ToLower(addr)
	return strings.HasPrefix(addr, "https://") || strings.HasPrefix(addr, "http://")
}

// Origin returns the scheme, host and port of a link to a gateway, as browsers write them. Logins sign this form, so
// clients and gateways must both use it.
func Origin(link string) (*url.URL, error) {
	link, _, _ = strings.Cut(link, "#")
	u, err := url.Parse(link)
	if err != nil || !IsURL(link) || u.User != nil || strings.Trim(u.Path, "/") != "" {
		return nil, errInvalidURL
	}
	host, port := strings.ToLower(u.Hostname()), u.Port()
	if strings.ContainsFunc(host, func(r rune) bool { return r > unicode.MaxASCII }) {
		if host, err = idna.Lookup.ToASCII(host); err != nil {
			return nil, fmt.Errorf("the host name is invalid: %w", err)
		}
	}
	switch {
	case strings.HasPrefix(u.Host, "["):
		host = "[" + host + "]"
	case host == "" || strings.Contains(host, ":"):
		return nil, errInvalidURL
	}
	if port != "" && port != map[string]string{"http": "80", "https": "443"}[u.Scheme] {
		host += ":" + port
	}
	return &url.URL{Scheme: u.Scheme, Host: host}, nil
}

// Binding returns what replaces the TLS channel binding in a login at origin. It survives proxies that terminate TLS,
// but makes a login for one server invalid at any other.
func Binding(origin string) []byte { return []byte("url " + origin) }
