package webd

import (
	"net/netip"
	"net/url"
	"testing"
)

func TestIsOwnHost(t *testing.T) {
	public := &url.URL{Scheme: "https", Host: "chat.example.org:8443"}
	for header, want := range map[string]bool{
		"chat.example.org": true, "CHAT.example.org:8443": true, "localhost:8000": true, "192.0.2.1": true, "[2001:db8::1]:8000": true,
		"": false, "example.org": false, "www.chat.example.org": false, "chat.example.org.example.net": false,
		"localhost.example.net": false, "192.0.2.1.example.net": false, "localhost@example.net": false,
	} {
		if got := isOwnHost(header, public); got != want {
			t.Errorf("isOwnHost(%q) = %v, want %v", header, got, want)
		}
	}
	if isOwnHost("chat.example.org", nil) {
		t.Error("a host name is accepted without a public URL")
	}
}

var testProxies = []netip.Prefix{netip.MustParsePrefix("10.0.0.0/24")}

func TestUserAddr(t *testing.T) {
	for name, c := range map[string]struct {
		peer   string
		header []string
		want   string
	}{
		"no proxy":               {"192.0.2.1", nil, "192.0.2.1"},
		"untrusted peer":         {"192.0.2.1", []string{"198.51.100.1"}, "192.0.2.1"},
		"user claims to be one":  {"192.0.2.1", []string{"198.51.100.1, 10.0.0.1"}, "192.0.2.1"},
		"proxy":                  {"10.0.0.1", []string{"192.0.2.1"}, "192.0.2.1"},
		"proxy without header":   {"10.0.0.1", nil, "10.0.0.1"},
		"forged entries":         {"10.0.0.1", []string{"127.0.0.1, 10.0.0.2, 192.0.2.1"}, "192.0.2.1"},
		"forged header line":     {"10.0.0.1", []string{"127.0.0.1", "192.0.2.1"}, "192.0.2.1"},
		"two proxies":            {"10.0.0.1", []string{"198.51.100.1,192.0.2.1,10.0.0.2"}, "192.0.2.1"},
		"invalid entry":          {"10.0.0.1", []string{"192.0.2.1, unknown"}, "10.0.0.1"},
		"port":                   {"10.0.0.1", []string{"192.0.2.1:4711"}, "192.0.2.1"},
		"IPv6":                   {"10.0.0.1", []string{"[2001:db8::1]:4711"}, "2001:db8::1"},
		"IPv4 in IPv6 addresses": {"[::ffff:10.0.0.1]:4711", []string{"::ffff:192.0.2.1"}, "192.0.2.1"},
	} {
		if got := userAddr(parseAddr(c.peer), c.header, testProxies); got.String() != c.want {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
		}
	}
}

// FuzzUserAddr checks that no header that a user sends changes the user's address.
func FuzzUserAddr(f *testing.F) {
	f.Add("127.0.0.1")
	f.Add(`10.0.0.2,, "[::1]:1`)
	user, proxy := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("10.0.0.1")
	f.Fuzz(func(t *testing.T, forged string) {
		direct, proxied := userAddr(user, []string{forged}, testProxies), userAddr(proxy, []string{forged + ", " + user.String()}, testProxies)
		if direct != user || proxied != user {
			t.Errorf("got %v directly and %v through a proxy, want %v", direct, proxied, user)
		}
	})
}
