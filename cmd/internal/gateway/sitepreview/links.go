package sitepreview

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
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
	oneTimeQuery = regexp.MustCompile(
		`(?i)([^&?=]*(?:auth|code|jwt|key|nonce|otp|password|pwd|secret|sig|signature|ticket|token))[\[\]\d]*=`)
	percentEscape = regexp.MustCompile(`%[[:xdigit:]]{2}`)
	// publicParameter matches the parameters of Confluence, Jira and Bamboo that only select a page.
	publicParameter = regexp.MustCompile(`(?i)^(build|issue|plan|project|selectedProject|space)Key$`)

	// hostPattern matches a name or an address as links have it, with an optional port.
	hostPattern = regexp.MustCompile(`^(?:[\w-]+(?:\.[\w-]+)*|\[.+\])(?::([1-9]\d*))?$`)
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

// CheckHosts returns a warning for each listed host that can have no previews. It uses resolve as Options.Resolve.
func CheckHosts(ctx context.Context, hosts allowlist.Hosts, resolve Resolver) (warnings []error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	for _, name := range hosts.Names {
		if err := checkHost(ctx, hosts, name, resolve); err != nil {
			warnings = append(warnings, fmt.Errorf("%q %w", name, err))
		}
	}
	return warnings
}

func checkHost(ctx context.Context, hosts allowlist.Hosts, name string, resolve Resolver) error {
	parts := hostPattern.FindStringSubmatch(name)
	if parts == nil {
		return errors.New("matches no link; use one full host name, such as www.example.org or wiki.lan:8080")
	}
	if _, err := strconv.ParseUint(cmp.Or(parts[1], "80"), 10, 16); err != nil {
		return errors.New("matches no link; use a port up to 65535")
	}
	addresses, err := resolve(ctx, "ip", (&url.URL{Host: name}).Hostname())
	if failed, is := errors.AsType[*net.DNSError](err); is && failed.IsNotFound {
		return errors.New("has no IP address; check its spelling")
	}
	if len(addresses) > 0 && !slices.ContainsFunc(addresses, hosts.AllowsAddress) {
		return fmt.Errorf("has only private addresses; also list %s or its network", addresses[0].Unmap())
	}
	return nil // An outage of DNS says nothing about the entry.
}

// Allows implements web.SitePreviewer.
func (c *Cache) Allows(link string) bool {
	err := c.checkLink(link)
	if err != nil {
		c.logNoPreview(link, err)
	}
	return err == nil
}

// checkLink returns why a URL may not be requested, or nil.
func (c *Cache) checkLink(link string) error {
	u, err := url.Parse(link)
	switch {
	case err != nil || len(link) > maxURLBytes:
		return errors.New("the URL is invalid or too long")
	case u.Scheme != "http" && u.Scheme != "https":
		return errors.New("the URL is not that of a web page")
	case !c.hosts.AllowsHost(u):
		return errors.New("--preview-host does not list the host and port")
	case u.User != nil:
		return errors.New("the URL contains credentials")
	case oneTimePath.MatchString(decodeFully(u.Path + "?" + u.RawQuery)):
		return errors.New("the path looks like that of a one-time link")
	}
	for _, match := range oneTimeQuery.FindAllStringSubmatch(decodeFully(u.RawQuery), -1) {
		if name := match[1]; !publicParameter.MatchString(name) {
			return fmt.Errorf("the parameter %.32q may contain a secret", name)
		}
	}
	return nil
}

// decodeFully removes all levels of percent-encoding, because a parameter may hold another URL. Unlike
// url.QueryUnescape, it continues after an invalid escape.
func decodeFully(text string) string {
	for percentEscape.MatchString(text) {
		text = percentEscape.ReplaceAllStringFunc(text, func(escape string) string {
			decoded, _ := url.PathUnescape(escape) // The pattern matches only valid escapes.
			return decoded
		})
	}
	return text
}

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII })
}
