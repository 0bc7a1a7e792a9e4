package profile

import (
	"errors"
	"os"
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

// TestLoginOfOlderReleaseKeepsItsUsers covers an upgrade, and an upgrade after a rollback.
func TestLoginOfOlderReleaseKeepsItsUsers(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	logInAsOlderRelease := func(user, router string) error {
		_, err := MakeKey(user, []string{router})
		return errors.Join(err, os.WriteFile(deviceRoutersPath(), []byte(router+"\n\n"), 0o600))
	}
	expectAfter := func(err error, want map[string]string) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		for user, router := range want {
			if got, _ := LastRouters(user); got != router {
				t.Errorf("the last router of %s is %q, want %q", user, got, router)
			}
		}
	}
	const team = "https://chat.example.org"
	expectAfter(SaveUser("keyless", false), map[string]string{"keyless": ""})
	expectAfter(logInAsOlderRelease("ada", team), map[string]string{"ada": team, "keyless": team})
	expectAfter(SaveRouters("bob", []string{"b:1"}, ""), map[string]string{"ada": team, "keyless": team, "bob": "b:1"})

	afterRollback := map[string]string{"ada": "localhost:1", "keyless": team, "bob": "b:1"}
	expectAfter(logInAsOlderRelease("ada", "localhost:1"), afterRollback)
	expectAfter(SaveRouters("cy", []string{team}, ""), afterRollback)

	// This login of the older release does not change the device's last router.
	expectAfter(logInAsOlderRelease("bob", team), map[string]string{"bob": team})
}
