package jetstreamlog

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
)

// CheckURL returns an error if list is not a valid list of NATS server URLs.
func CheckURL(list string) error {
	_, err := serverURLs(list)
	return err
}

// serverURLs splits a list such as "nats://a,b:4223" into one URL per server. The first URL's scheme, user and path
// (WebSockets only) are the defaults for the others.
func serverURLs(list string) ([]string, error) {
	var urls []string
	var first *url.URL
	for item := range strings.SplitSeq(list, ",") {
		item = strings.TrimSpace(item)
		bare := first != nil && !strings.Contains(item, "://")
		if bare {
			item = first.Scheme + "://" + item
		}
		u, err := url.Parse(item)
		if err != nil || u.Hostname() == "" {
			return nil, errors.New("use nats://host[:port][,host...]")
		}
		switch u.Scheme {
		case "nats", "tls":
			if u.Path != "" && u.Path != "/" {
				return nil, fmt.Errorf("use %s://host[:port][,host...]; only ws:// and wss:// URLs can have a path", u.Scheme)
			}
			u.Path, u.RawQuery = "", ""
		case "ws", "wss":
			if bare && u.Path == "" {
				u.Path, u.RawPath, u.RawQuery = first.Path, first.RawPath, first.RawQuery
			}
			if u.Path == "/" {
				u.Path = ""
			}
		default:
			return nil, errors.New("use nats://host[:port][,host...] (or tls://, ws://, wss://)")
		}
		if first == nil {
			first = u
		}
		if u.User == nil {
			u.User = first.User
		}
		u.Fragment = ""
		urls = append(urls, u.String())
	}
	return urls, nil
}

// isWebSocket reports whether a server URL uses WebSockets.
func isWebSocket(server string) bool {
	return strings.HasPrefix(server, "ws://") || strings.HasPrefix(server, "wss://")
}

// commonPath returns the path shared by all URLs, or "" if they differ.
func commonPath(urls []string) string {
	var path string
	for i, server := range urls {
		u, err := url.Parse(server)
		if err != nil || i > 0 && u.EscapedPath() != path {
			return ""
		}
		path = u.EscapedPath()
	}
	return path
}

// Redacted returns the list of Options.URL without passwords and tokens, for logs and errors.
func Redacted(list string) string {
	urls, err := serverURLs(list)
	if err != nil {
		return "the NATS servers"
	}
	for i := range urls {
		u, err := url.Parse(urls[i])
		if err != nil {
			return "the NATS servers"
		}
		if _, password := u.User.Password(); u.User != nil && !password {
			u.User = url.User("xxxxx") // a user name without a password is an access token
		}
		u.RawQuery = "" // the query may also contain an access token
		urls[i] = u.Redacted()
	}
	return strings.Join(urls, ",")
}
