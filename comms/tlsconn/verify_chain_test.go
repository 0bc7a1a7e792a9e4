package tlsconn

import (
	"strings"
	"testing"
	"time"
)

// A server at 127.0.0.1 may present a certificate for another host if the client names that host. All other checks
// still apply.
func TestDialAcceptsAlternativeHostNames(t *testing.T) {
	serve := func(host string) (addr, ca string) {
		_, files := signed(t, time.Now().Add(time.Hour), host)
		c, err := LoadCertificate(files.Cert, files.Key, nil)
		if err != nil {
			t.Fatal(err)
		}
		addr, _ = listen(t, c.Config())
		return addr, files.CA
	}
	public, publicCA := serve("px.test")
	local, localCA := serve("127.0.0.1")
	for name, c := range map[string]struct {
		addr, ca string
		others   []string
		want     string
	}{
		"for another host":           {public, publicCA, []string{"px.test"}, ""},
		"for its address":            {local, localCA, []string{"px.test"}, ""},
		"for one of several":         {public, publicCA, []string{"example.org", "px.test"}, ""},
		"for a host that nobody has": {public, publicCA, []string{"example.org"}, "is not for 127.0.0.1 or example.org but for px.test"},
		"an empty name fits nothing": {public, publicCA, []string{""}, "but for px.test"},
		"of another authority":       {public, localCA, []string{"px.test"}, "is signed by nobody trusted here"},
	} {
		t.Run(name, func(t *testing.T) {
			roots, err := Roots(c.ca)
			if err != nil {
				t.Fatal(err)
			}
			nc, err := Dial(t.Context(), c.addr, roots, c.others...)
			if err == nil {
				nc.Close()
			}
			if (err == nil) != (c.want == "") || err != nil && (!IsConfigError(err) || !strings.Contains(err.Error(), c.want)) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}
