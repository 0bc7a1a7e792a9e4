package allowlist

import (
	"net/url"
	"testing"
)

func TestAllowsHost(t *testing.T) {
	hosts, _ := Parse([]string{"GitHub.com", "wiki.lan:443"})
	for link, want := range map[string]bool{
		"https://github.com/":      true,
		"http://GITHUB.com:80/":    true,
		"https://wiki.lan/":        true,
		"http://wiki.lan/":         false,
		"https://github.com:8443/": false,
		"https://www.github.com/":  false,
		"https://gİthub.com/":      false,
	} {
		u, err := url.Parse(link)
		if err != nil {
			t.Fatal(err)
		}
		if got := hosts.AllowsHost(u); got != want {
			t.Errorf("AllowsHost(%s) = %t, want %t", link, got, want)
		}
	}
}
