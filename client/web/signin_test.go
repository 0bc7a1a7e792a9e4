package web

import (
	"strings"
	"testing"
	"time"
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

func TestMoveCodeExpires(t *testing.T) {
	h := &Handler{opts: Options{Move: Move{Secret: func() []byte { return []byte("secret") }}}}
	code := h.moveCode("old", "new", 100)
	for now, want := range map[int64]bool{99: true, 100: false} {
		if key, ok := h.checkMoveCode(code, "new", time.Unix(now, 0)); key != "old" || ok != want {
			t.Errorf("at %d: got %q, %t; want old, %t", now, key, ok, want)
		}
	}
	if _, ok := h.checkMoveCode(strings.Replace(code, ".100.", ".200.", 1), "new", time.Unix(99, 0)); ok {
		t.Error("a code with another time is accepted")
	}
}
