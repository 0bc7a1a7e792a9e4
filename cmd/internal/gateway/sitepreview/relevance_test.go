package sitepreview

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client/web"
)

func TestRedirectToALoginPageGivesNoPreview(t *testing.T) {
	const form = `<form><input type=PASSWORD></form>`
	for _, c := range []struct {
		from, to, body, want string
		status               int
	}{
		{from: "/team/app/1", to: "/users/sign_in"},
		{from: "/team/login/1", to: "/user/login/"},
		{from: "/browse/A-1", to: "/login.jsp?permissionViolation=true"},
		{from: "/wiki/Plan", to: "/wiki/Special:UserLogin"},
		{from: "/wiki/Plan", to: "/index.php?title=Spezial:Anmelden&returnto=Plan"},
		{from: "/d/1", to: "/realms/a/protocol/openid-connect/auth?client_id=a&redirect_uri=b"},
		{from: "/d/1", to: "/session/new"},
		{from: "/d/1", to: "/anmelden", body: form},
		{from: "/d/1", to: "/d/1/", body: form, want: "Hello"},
		{from: "/d/1", to: "/anmelden?ziel=/d/1", body: form},
		{from: "/", to: "/anmelden?ziel=/", body: form},
		{from: "/1234", to: "/show_bug.cgi?id=1234", body: form, want: "Hello"},
		{from: "/threads/77", to: "/threads/how-to-bake.77/", body: form, want: "Hello"},
		{from: "/comments/abc", to: "/r/go/comments/abc/errors/", body: form, want: "Hello"},
		{from: "/d/1", to: "/d/1/login-fails", want: "Hello"},
		{from: "/docs/login", to: "/en/docs/login/", want: "Hello"},
		{from: "/old", to: "/docs/login", status: http.StatusMovedPermanently, want: "Hello"},
		{from: "/old", to: "/login", status: http.StatusMovedPermanently, body: form},
		{from: "/old", to: "/login?next=/old", status: http.StatusPermanentRedirect},
		{from: "/old", to: "/new?from=/old", want: "Hello"},
	} {
		page := func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == c.from {
				http.Redirect(w, r, c.to, cmp.Or(c.status, http.StatusFound))
				return
			}
			io.WriteString(w, "<title>Hello</title>"+c.body)
		}
		withNetwork(t, page, func(n *fakeNetwork) {
			got, _ := n.Get(n.t.Context(), "ada", web.SiteLink{URL: "http://public.test" + c.from})
			if got.Title != c.want || strings.Contains(n.log.String(), "login page") != (c.want == "") {
				n.t.Errorf("%s to %s: got %q and the log %q, want %q", c.from, c.to, got.Title, &n.log, c.want)
			}
		})
	}
}

func TestTitleMustDescribeThePage(t *testing.T) {
	const siteName = `<meta property="og:site_name" content="Acme Wiki">`
	const article = `<meta property="og:type" content="article">`
	for _, c := range []struct{ path, title, head, want string }{
		{title: "Redirecting..."},
		{title: "Redirecting to the new page"},
		{title: "Just a moment…"},
		{title: "Loading | Acme"},
		{title: "404 Not Found"},
		{title: "404: Page not found"},
		{title: "Sign in · Acme"},
		{title: "Acme - Log in to continue"},
		{title: "Public"},
		{title: "www.public.test"},
		{title: " - Public"},
		{title: "Grafana"},
		{title: "Acme Wiki", head: siteName},
		{title: "Old page", head: `<meta http-equiv=Refresh content="0; URL=/new">`},
		{title: "Plan", head: `<meta http-equiv=refresh content=60>`, want: "Plan"},
		{title: "Plan", head: `<noscript><meta http-equiv=refresh content="0;url=/plain"></noscript>`, want: "Plan"},
		{title: "Plan", head: siteName + `<meta property="og:title" content="Acme Wiki">`, want: "Plan"},
		{title: "Plan - Acme Wiki", head: siteName, want: "Plan - Acme Wiki"},
		{title: "Login fails · Public", want: "Login fails · Public"},
		{title: "Redirecting output in a shell", want: "Redirecting output in a shell"},
		{path: "wiki/Login", title: "Login - Public", want: "Login - Public"},
		{path: "wiki/404_Not_Found", title: "404 Not Found - Public", want: "404 Not Found - Public"},
		{path: "songs/just-a-moment.html", title: "Just a Moment - Nas", want: "Just a Moment - Nas"},
		{path: "issues/login-fails", title: "Login - Public"},
		{title: "Page not found · Issue #12 · acme/app", want: "Page not found · Issue #12 · acme/app"},
		{title: "Not found | Design system", head: article, want: "Not found | Design system"},
		{title: "Log in - Wiki - Acme", head: article + `<input type=password>`},
		{title: "Acme Wiki", head: article + siteName},
		{title: "🎉", want: "🎉"},
	} {
		page := func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, "<title>%s</title>%s", c.title, c.head) }
		withNetwork(t, page, func(n *fakeNetwork) {
			n.expect("http://public.test/"+c.path+"?"+url.QueryEscape(c.title), web.ReachPublic, c.want, public)
		})
	}
}

func TestRedirectDoesNotMakeAPlaceholderTheSubject(t *testing.T) {
	page := func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/not-found" {
			http.Redirect(w, r, "/not-found", http.StatusFound)
			return
		}
		io.WriteString(w, "<title>Not found</title>")
	}
	withNetwork(t, page, func(n *fakeNetwork) {
		n.expect("http://public.test/plan", web.ReachPublic, "", public+" "+public)
	})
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
