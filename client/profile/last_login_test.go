package profile

import (
	"errors"
	"testing"
)

func TestEachUserHasOwnLastRouters(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	err := errors.Join(
		SaveRouters("ada", []string{"former:1"}, ""),
		SaveRouters("ada", []string{"a:1", "a:2"}, TrustSystem),
		SaveRouters("", []string{"guest:1"}, ""),
		SaveRouters("bob", []string{"b:1"}, "/ca.pem"),
	)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ user, routers, trust string }{
		{"ada", "a:1,a:2", TrustSystem},
		{"Ada", "a:1,a:2", TrustSystem},
		{"bob", "b:1", "/ca.pem"},
		{"new-user", "b:1", "/ca.pem"},
		{"", "b:1", "/ca.pem"},
	} {
		if routers, trust := LastRouters(c.user); routers != c.routers || trust != c.trust {
			t.Errorf("LastRouters(%q) = %q, %q; want %q, %q", c.user, routers, trust, c.routers, c.trust)
		}
	}
}
