package main

import (
	"strings"
	"testing"
)

func TestValidFlagValuesAreAccepted(t *testing.T) {
	for _, c := range []string{
		"listen 127.0.0.1:0", "listen :8080", "listen [::1]:0", "http localhost:http", "gossip 0.0.0.0:7946", "gossip ",
		"advertise 10.0.0.1", "advertise chat.example.org:7000", "advertise ::1", "advertise fe80::1%eth0", "advertise ",
		"join 10.0.0.1:7946", "join s1.local", "join [::1]:7946", "join [::1]", "join ", "name s-1", "name ", "user ada", "user ",
		"sync full", "store nats://a,b", "store tls://ada:x@a:4222", "store ", "router whatever",
	} {
		name, value, _ := strings.Cut(c, " ")
		if why := valueProblem(name, value); why != "" {
			t.Errorf("--%s %q: %s", name, value, why)
		}
	}
}

// TestInvalidFlagValuesAreRejected covers values that a node would otherwise only reject later.
func TestInvalidFlagValuesAreRejected(t *testing.T) {
	for _, c := range []string{
		"join s1:http", "join s1:0", "join ::zz", "join [s1", "join a/b", "advertise [::1]", "advertise a:b:c", "name S 1", "sync maybe",
		"store nats://", "store nats://a/b", "store nats://a,,b", "store a,nats://b", "data ",
	} {
		name, value, _ := strings.Cut(c, " ")
		if why := valueProblem(name, value); why == "" {
			t.Errorf("--%s %q was taken", name, value)
		}
	}
}
