package sitepreview

import (
	"errors"
	"net/http"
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
	punctuation      = regexp.MustCompile(`[\pP\s]`)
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

// keepsIdentifier reports whether the target of a redirect contains the last segment of the link, as when /77 leads to
// /threads/bread.77 or to /bug?id=77. A password field there is part of the site's header, and not a login page.
func keepsIdentifier(link, target *url.URL) bool {
	names := strings.FieldsFunc(target.Path, func(r rune) bool { return r == '/' || r == '.' })
	for _, values := range target.Query() {
		names = append(names, values...)
	}
	identifier := path.Base("/" + link.Path)
	return !isElsewhere(link, target) || (identifier != "/" && slices.Contains(names, identifier))
}

// isLoginRedirect reports whether the target of a redirect is named like a login page, or is told where to return to.
// After a permanent redirect, the name is no evidence: an article about logins may have moved there.
func isLoginRedirect(link, target *url.URL, status int) bool {
	hasMoved := status == http.StatusMovedPermanently || status == http.StatusPermanentRedirect
	isNamedSo := loginPath.MatchString(target.Path) && isElsewhere(link, target) && !hasMoved
	leadsBack := loginQuery.MatchString(target.RawQuery) && !loginQuery.MatchString(link.RawQuery)
	return isNamedSo || leadsBack
}

// describesPage reports whether a title is more than the site's name, and no placeholder. The posted link has led to the
// page at target.
func (m metadata) describesPage(title string, link, target *url.URL) bool {
	host := strings.TrimPrefix(strings.ToLower(target.Hostname()), "www.")
	siteNames := append(strings.Split(host, "."), host, "www."+host, m.meta["og:site_name"], m.meta["application-name"])
	parts := titleSeparator.Split(title, -1)
	// A placeholder comes with the site's name at most. In an article or a longer title, such as "Page not found · Issue
	// #12 · acme/app", the same words are the subject.
	isDocument := (len(parts) > 2 || m.meta["og:type"] == "article") && !m.hasPasswordField
	hasSubject := false
	for _, part := range parts {
		if placeholderTitle.MatchString(part) && !isDocument && !isNamedByLink(part, link) {
			return false
		}
		isPart := func(name string) bool { return strings.EqualFold(name, part) }
		namesSite := slices.ContainsFunc(siteNames, isPart) || applicationName.MatchString(title)
		if part != "" && !namesSite {
			hasSubject = true
		}
	}
	return hasSubject
}

// isNamedByLink reports whether a segment of the link's path spells the words, as /wiki/Not_Found does for "Not found".
func isNamedByLink(words string, link *url.URL) bool {
	segments := strings.Split(strings.TrimSuffix(link.Path, path.Ext(link.Path)), "/")
	return slices.ContainsFunc(segments, func(segment string) bool {
		return strings.EqualFold(punctuation.ReplaceAllString(segment, ""), punctuation.ReplaceAllString(words, ""))
	})
}
