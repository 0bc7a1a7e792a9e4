package sitepreview

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"unicode"

	"positivity-exchange/comms/server/allowlist"
)

// A request can do harm even if its response is never displayed. This file decides which URLs may be requested, whether
// they come from a message or from a redirect.

const maxURLBytes = 2048

// A request could use up a one-time link, such as a password reset. These patterns recognize the common forms: a
// telling path that a token may follow, and a telling parameter.
var (
	oneTimePath = regexp.MustCompile(
		`(?i)/(activate|confirm(ation)?|invit(e|ations?)|magic.?link|(password.)?reset(.password)?|unsubscribe|verify)(/[^?]|/?\?.)`)
	oneTimeQuery = regexp.MustCompile(`(?i)(auth|code|key|nonce|otp|password|secret|sig|signature|ticket|token)=`)
)

// ParseHosts parses the hosts and networks that previews may come from.
func ParseHosts(values []string) (allowlist.Hosts, error) {
	hosts, bad := allowlist.Parse(values)
	if bad != "" {
		return hosts, fmt.Errorf("%q: use a host, such as github.com or wiki.lan:8080, or a network, such as 10.0.0.0/8", bad)
	}
	for _, name := range hosts.Names {
		if strings.Contains(name, "*") || !isASCII(name) {
			return hosts, fmt.Errorf("%q: use each host's full name in ASCII (Punycode), without wildcards", name)
		}
	}
	if len(hosts.Names) == 0 && len(hosts.Networks) > 0 {
		return hosts, fmt.Errorf("%q: a network allows no host by itself; also list the hosts, such as wiki.lan", values[0])
	}
	return hosts, nil
}

// Allows implements web.SitePreviewer.
func (c *Cache) Allows(link string) bool {
	u, err := url.Parse(link)
	if err != nil || len(link) > maxURLBytes {
		return false
	}
	isWeb := u.Scheme == "http" || u.Scheme == "https"
	hasSecret := u.User != nil || oneTimePath.MatchString(u.Path+"?"+u.RawQuery) || oneTimeQuery.MatchString(u.RawQuery)
	return isWeb && c.hosts.AllowsHost(u) && !hasSecret
}

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII })
}
