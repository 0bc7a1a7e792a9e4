package sitepreview

import (
	"errors"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Many sites answer an anonymous request with a page that is not the linked one: a login form, an empty application or a
// forwarding page. Its card would mislead, and be the same for every link. This file recognizes such pages.

var errLoginPage = errors.New("the link redirects to a login page")

var (
	loginPath  = regexp.MustCompile(`(?i)/((wp-|service|\w+:user)?(log|sign)[-_]?[io]n(\.\w+)?|sso|authorize|sessions?/new)/?$`)
	loginQuery = regexp.MustCompile(
		`(?i)(^|&)(back_url|continue|next|os_destination|redirect_?(to|ur[il])|return_?(to|url)|samlrequest)=`)

	titleSeparator   = regexp.MustCompile(`(^|\s)[-–—·•|](\s|$)`)
	placeholderTitle = regexp.MustCompile(`(?i)^((log|sign)[ -]?[io]n( to \S+( \S+)?)?|redirect(ing( to .*)?)?|loading|` +
		`just a moment|please wait|(404:? )?(page )?not found)[.…! ]*$`)
	// applicationName matches products that may run on any host, and set a page's title only with a script.
	applicationName = regexp.MustCompile(
		`(?i)^(confluence|element|gitea|gitlab|grafana|jenkins|jira|kibana|mattermost|notion|outline|sentry|youtrack)$`)
)

// isElsewhere reports whether a redirect has led to another page, and not to another language or spelling of the link.
func isElsewhere(link, target *url.URL) bool {
	return !strings.EqualFold(path.Base("/"+link.Path), path.Base("/"+target.Path))
}

// isLoginRedirect reports whether the target of a redirect is named like a login page, or is told where to return to.
func isLoginRedirect(link, target *url.URL) bool {
	isNamedSo := loginPath.MatchString(target.Path) && isElsewhere(link, target)
	leadsBack := loginQuery.MatchString(target.RawQuery) && !loginQuery.MatchString(link.RawQuery)
	return isNamedSo || leadsBack
}

// describesPage reports whether a title is more than the site's name, and no placeholder. A placeholder that the link
// itself names, as in /wiki/Login, is the page's subject.
func describesPage(title string, link *url.URL, meta map[string]string) bool {
	host := strings.TrimPrefix(strings.ToLower(link.Hostname()), "www.")
	siteNames := append(strings.Split(host, "."), host, "www."+host, meta["og:site_name"], meta["application-name"])
	hasSubject := false
	for _, part := range titleSeparator.Split(title, -1) {
		isPart := func(name string) bool { return strings.EqualFold(name, part) }
		if placeholderTitle.MatchString(part) && !slices.ContainsFunc(strings.Split(link.Path, "/"), isPart) {
			return false
		}
		namesSite := slices.ContainsFunc(siteNames, isPart) || applicationName.MatchString(title)
		if part != "" && !namesSite {
			hasSubject = true
		}
	}
	return hasSubject
}
