package service

import (
	"net/http"
	"net/netip"
	"testing"

	"positivity-exchange/resources/testkit/testport"
)

func TestProfilesAreServedOnlyUnderLoopbackNames(t *testing.T) {
	addr := testport.Addr(t)
	if err := ServeProfiles(t.Context(), int(netip.MustParseAddrPort(addr).Port())); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		host, profile string
		want          int
	}{
		{addr, "heap", http.StatusOK},
		{"localhost:6060", "goroutine", http.StatusOK},
		{"example.org", "heap", http.StatusNotFound},
		{addr, "cmdline", http.StatusNotFound},
	} {
		request, err := http.NewRequestWithContext(t.Context(), "GET", "http://"+addr+"/debug/pprof/"+c.profile, nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Host, request.Close = c.host, true
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != c.want {
			t.Errorf("%s at %s: got status %d, want %d", c.profile, c.host, response.StatusCode, c.want)
		}
	}
}
