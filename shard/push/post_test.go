package push

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"positivity-exchange/comms/server/allowlist"
)

// TestHostAllowlist checks that only listed hosts are allowed, and only on the default port unless another is listed.
func TestHostAllowlist(t *testing.T) {
	hosts, bad := ParseHosts([]string{"ntfy.sh", "Ntfy.lan:2586", "10.0.0.0/8", "192.0.2.7:443", "[fd00::7]:80"})
	if bad != "" {
		t.Fatal(bad)
	}
	for topic, want := range map[string]bool{
		"https://ntfy.sh/t": true, "http://ntfy.sh/t": true, "https://NTFY.sh:443/t": true, "https://user:pass@ntfy.sh/t": true,
		"http://ntfy.lan:2586/t": true, "https://192.0.2.7/t": true, "http://[fd00::7]/t": true,
		"https://ntfy.sh:22/t": false, "http://ntfy.sh:443/t": false, "https://ntfy.lan/t": false, "https://ntfy.sh.example.org/t": false, "https://example.org/ntfy.sh": false,
		"https://ntfy.sh@example.org/t": false, "http://192.0.2.7/t": false, "http://10.0.0.7/t": false, "http://127.0.0.1/t": false, "%": false,
	} {
		if err := hosts.Check(topic); (err == nil) != want {
			t.Errorf("%s: got %v", topic, err)
		}
	}
	if (Hosts{}).Check("https://ntfy.sh/t") == nil {
		t.Error("an empty allowlist allows a host")
	}
	for _, value := range []string{"", "https://ntfy.sh", "ntfy.sh/topic", "a b", "user@ntfy.sh", "10.0.0.0/64"} {
		if _, bad := ParseHosts([]string{"ntfy.sh", value}); bad != value {
			t.Errorf("%q was accepted, want it rejected", value)
		}
	}
}

func TestHostsMustResolveToPublicOrAllowedAddresses(t *testing.T) {
	hosts, _ := ParseHosts([]string{"ntfy.sh", "10.1.0.0/16", "192.168.1.5", "[::1]:2586"})
	for _, c := range []struct {
		addresses string
		want      bool
	}{
		{"1.1.1.1 159.203.148.75 2606:4700::1111 ::ffff:1.1.1.1", true},
		{"10.1.2.3 192.168.1.5 ::1 ::ffff:10.1.2.3", true},
		{"127.0.0.1 127.1.2.3 ::ffff:127.0.0.1 0.0.0.0 :: 10.2.0.1 172.16.0.1 192.168.1.6 169.254.169.254 fe80::1 fe80::1%eth0 fd00::1 fec0::1", false},
		{"100.64.0.1 192.0.0.8 198.18.0.1 224.0.0.1 240.0.0.1 255.255.255.255 ff02::1 ::7f00:1 64:ff9b::7f00:1 ::ffff:0:7f00:1 5f00::1 2002:7f00:1:: 2001::1", false},
	} {
		for address := range strings.FieldsSeq(c.addresses) {
			if got := hosts.allowed.AllowsAddress(netip.MustParseAddr(address)); got != c.want {
				t.Errorf("%s: %t", address, got)
			}
		}
	}
}

// TestPostSendsOneRequestToAllowedHost checks that the body is sent once and verbatim, that the address is checked
// when dialling, and that redirects are not followed.
func TestPostSendsOneRequestToAllowedHost(t *testing.T) {
	var got []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		got = append(got, r.Method+" "+r.URL.Path+" "+string(body))
		if r.URL.Path == "/elsewhere" {
			http.Redirect(w, r, "/topic", http.StatusTemporaryRedirect)
		} else if r.URL.Path != "/topic" || err != nil {
			http.Error(w, "no", http.StatusForbidden)
		}
	}))
	defer server.Close()
	host := strings.TrimPrefix(server.URL, "http://")
	allowed, _ := ParseHosts([]string{host})
	onlyName := allowlist.Hosts{Names: []string{host}} // like a host name that resolves to loopback
	for _, c := range []struct {
		hosts       Hosts
		topic, fail string
	}{
		{allowed, "/topic", ""},
		{allowed, "/secret", "403"},
		{allowed, "/elsewhere", "307"},
		{Hosts{allowed: onlyName}, "/topic", "private address"},
		{Hosts{}, "/topic", "an operator can add it"},
	} {
		got = nil
		err := NewPoster(c.hosts).Post(t.Context(), server.URL+c.topic, "ada: é\r\nX: 1")
		if c.fail == "" && err != nil || c.fail != "" && (err == nil || !strings.Contains(err.Error(), c.fail) || strings.Contains(err.Error(), c.topic)) {
			t.Errorf("%s: got %v, want %q", c.topic, err, c.fail)
		}
		if reaches := c.hosts.allowed.Networks != nil; reaches != (len(got) == 1) || reaches && got[0] != "POST "+c.topic+" ada: é\r\nX: 1" {
			t.Errorf("%s: the host gets %q", c.topic, got)
		}
	}
}
