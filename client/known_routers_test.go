package client

import (
	"slices"
	"testing"
)

func TestUsableRouters(t *testing.T) {
	remote := []string{"10.0.0.2:8080", "chat.example.org:443", "[2001:db8::1]:8080"}
	loopback := []string{"127.0.0.1:8080", "[::1]:8080", "localhost:8080"}
	all := slices.Concat(remote, loopback, []string{"0.0.0.0:8080", "[::]:8080", ":8080", "host", "host:0", "host:70000", "a\x1bb:1"})
	for local, want := range map[bool][]string{false: remote, true: slices.Concat(remote, loopback)} {
		if got := usableRouters(all, local); !slices.Equal(got, want) {
			t.Errorf("local=%v: got %q, want %q", local, got, want)
		}
	}
}

func TestSessionsPreferRoutersEvenly(t *testing.T) {
	shares := map[string]int{}
	for range 3000 {
		k := newKnownRouters()
		k.update([]string{"a", "b"})
		before := k.preferred()
		k.update([]string{"b", "c", "a"})
		if now := k.preferred(); now != before && now != "c" {
			t.Fatalf("the session moved from %s to %s when c joined", before, now)
		}
		shares[k.preferred()]++
	}
	for _, addr := range []string{"a", "b", "c"} {
		if shares[addr] < 800 {
			t.Errorf("got %v, want about 1000 each", shares)
		}
	}
}

func TestFailedRouterIsAvoidedUntilItRejoins(t *testing.T) {
	k := newKnownRouters()
	k.update([]string{"a", "b"})
	first := k.preferred()
	k.setFailed(first, true)
	k.update([]string{"a", "b"})
	second := k.preferred()
	k.update([]string{second})
	if got, want := k.addrs(), []string{second, first}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if k.update([]string{"a", "b"}); k.preferred() != first {
		t.Errorf("got %s, want %s", k.preferred(), first)
	}
}
