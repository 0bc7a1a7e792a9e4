package sitepreview

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client/web"
)

func TestTemporaryRedirectToAnotherPathGivesNoPreview(t *testing.T) {
	for _, c := range []struct {
		from, to, want string
		status         int
	}{
		{from: "/team/app/1", to: "/users/sign_in", status: http.StatusFound},
		{from: "/d/1", to: "/anmelden", status: http.StatusSeeOther},
		{from: "/", to: "/connexion?cible=/", status: http.StatusTemporaryRedirect},
		{from: "/d/1", to: "/d/1/", status: http.StatusFound, want: "Login to ssh fails"},
		{from: "/d/1", to: "/d/1?lang=en", status: http.StatusFound, want: "Login to ssh fails"},
		{from: "/old", to: "/docs/login", status: http.StatusMovedPermanently, want: "Login to ssh fails"},
		{from: "/old", to: "/new?next=/old", status: http.StatusPermanentRedirect, want: "Login to ssh fails"},
	} {
		page := func(w http.ResponseWriter, r *http.Request) {
			if r.RequestURI == c.from {
				http.Redirect(w, r, c.to, c.status)
				return
			}
			io.WriteString(w, "<title>Login to ssh fails</title><input type=password>")
		}
		withNetwork(t, page, func(n *fakeNetwork) {
			got, _ := n.Get(n.t.Context(), "ada", web.SiteLink{URL: "http://public.test" + c.from})
			if got.Title != c.want || strings.Contains(n.log.String(), "login page") != (c.want == "") {
				n.t.Errorf("%s to %s: got %q and the log %q, want %q", c.from, c.to, got.Title, &n.log, c.want)
			}
		})
	}
}

func TestPageIsReadUntilItsTags(t *testing.T) {
	for _, kib := range []int{0, 690, 2000} {
		page := func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprintf(w, `<title>Early</title><script>%s</script><meta property="og:title" content="Late">
				<meta property="og:description" content="Text">`, strings.Repeat("x", kib<<10))
			io.WriteString(w, strings.Repeat(" ", 600<<10))
			<-r.Context().Done()
		}
		withNetwork(t, page, func(n *fakeNetwork) {
			start := time.Now()
			n.expect("http://public.test/", web.ReachPublic, "Late", public)
			if took := time.Since(start); took > 0 {
				n.t.Errorf("with tags after %d KiB, the fetch waited %v for the rest", kib, took)
			}
		})
	}
}

func TestOnlyKnownParametersAreNoSecrets(t *testing.T) {
	for query, reason := range map[string]string{
		"spaceKey=hidden&title=Plan":      "",
		"rapidView=1&projectkey=hidden":   "",
		"apiKey=hidden":                   "apiKey",
		"pwd=hidden":                      "pwd",
		"jwt=hidden":                      "jwt",
		"spaceKey=A&key=hidden":           "key",
		"my_spaceKey=hidden":              "my_spaceKey",
		"issueKey=A-1&next=/?code=hidden": "code",
	} {
		withNetwork(t, titlePage, func(n *fakeNetwork) {
			isAllowed, log := n.Allows("http://public.test/?"+query), n.log.String()
			if isAllowed != (reason == "") || !strings.Contains(log, reason) || strings.Contains(log, "hidden") {
				n.t.Errorf("%s: allowed is %t, with the log %q; want the reason %q", query, isAllowed, log, reason)
			}
		})
	}
}

func TestOnlyWikimediaLearnsTheServersURL(t *testing.T) {
	withNetwork(t, titlePage, func(n *fakeNetwork) {
		n.opts.Contact = "https://chat.test"
		for _, host := range []string{"en.wikipedia.org", "notwikipedia.org", "wikipedia.org.test"} {
			n.hosts.Names, n.dns[host] = append(n.hosts.Names, host), "203.0.113.1"
		}
		link := "http://notwikipedia.org/?to=http://EN.wikipedia.org/?to=http://wikipedia.org.test/"
		n.expect(link, web.ReachPublic, "Hello", public+" "+public+" "+public)
		for i, r := range n.requests {
			if strings.Contains(r.UserAgent(), "(https://chat.test)") != (i == 1) {
				n.t.Errorf("%s got the User-Agent %q", r.Host, r.UserAgent())
			}
		}
	})
}

func TestUselessHostsGetAWarning(t *testing.T) {
	resolve := func(_ context.Context, _, host string) ([]netip.Addr, error) {
		address, isKnown := map[string]string{"a.test": "203.0.113.1", "wiki.test": "10.1.0.5", "::1": "::1"}[host]
		if !isKnown {
			return nil, &net.DNSError{IsNotFound: host != "outage.test"}
		}
		return []netip.Addr{netip.MustParseAddr(address)}, nil
	}
	for entries, want := range map[string]string{
		"A.test a.test:8080 [::1]:80 outage.test": "",
		"wiki.test 10.0.0.0/8":                    "",
		"wiki.test 192.168.0.0/16":                "also list 10.1.0.5",
		"typo.test":                               "has no IP address",
		".a.test":                                 "matches no link",
		"a.test.":                                 "matches no link",
		"a.test;b.test":                           "matches no link",
		"a.test:":                                 "matches no link",
		"a.test:0":                                "matches no link",
		"a.test:80800":                            "matches no link",
	} {
		hosts, err := ParseHosts(strings.Fields(entries))
		got := errors.Join(CheckHosts(t.Context(), hosts, resolve)...)
		if err != nil || (got == nil) != (want == "") || !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("%s: got the error %v and the warning %v, want %q", entries, err, got, want)
		}
	}
}
