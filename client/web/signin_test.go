package web

import (
	"strings"
	"testing"
)

func TestSignInErrorsConcernTheWrongField(t *testing.T) {
	for fields, want := range map[string]string{
		"Pia\n":                "pia",
		"pia k7m2-9qxe-hz3t":   "pia",
		"pia k7m2-9qxe-hz3t\n": "pia",
		"pia\nhttps://chat.example.org/#invite=k7m2-9qxe-hz3t": "pia",

		"Pia Smith\n":               "try pia-smith",
		"Pia Smith\nk7m2-9qxe-hz3t": "try pia-smith",
		"pia\nk7m2-9qxe":            "a code like k7m2-9qxe-hz3t",
		"p.a\n":                     "a-z, 0-9 and '-'",
	} {
		got, err := parseSignIn(fields)
		if err != nil {
			got = err.Error()
		}
		if !strings.HasSuffix(got, want) {
			t.Errorf("%q: got %q, want %q", fields, got, want)
		}
	}
}
