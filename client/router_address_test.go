package client_test

import (
	"strings"
	"testing"

	"positivity-exchange/client"
)

func TestParseRouters(t *testing.T) {
	for typed, want := range map[string]string{
		"localhost:8080":           "localhost:8080",
		"a:1, b:2 ,":               "a:1 b:2",
		"chat.example.org":         "chat.example.org:8080",
		"chat.example.org:":        "chat.example.org:8080",
		"::1":                      "[::1]:8080",
		"[::1]":                    "[::1]:8080",
		"[::1]:9":                  "[::1]:9",
		":8080":                    ":8080",
		"a:b:c":                    `invalid router address "a:b:c"; use host:port`,
		"a:1,http://b.example:1/x": "invalid server URL; use one without a path, such as https://chat.example.org",
		"a:1,HTTPS://B.example/#x": "a:1 https://b.example",
		"a:99999":                  `invalid router address "a:99999"; use host:port`,
		"two words":                `invalid router address "two words"; use host:port`,
		" , ":                      "no router address given; use host:port",
	} {
		got, err := client.ParseRouters(typed)
		if err != nil && err.Error() != want || err == nil && strings.Join(got, " ") != want {
			t.Errorf("%q: %q, %v; want %s", typed, got, err, want)
		}
	}
}
