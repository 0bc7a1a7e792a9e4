package textio

import (
	"testing"
	"time"
)

// Every line of a copied message names its author, and /me is formatted as an action.
func TestFormatMessagePrefixesEveryLine(t *testing.T) {
	at := time.Date(2026, 11, 23, 2, 38, 0, 0, time.Local)
	for text, want := range map[string]string{
		"hi":               "02:38 ada: hi",
		"one\ntwo":         "02:38 ada: one\n02:38 ada: two",
		"/me waves":        "02:38 * ada waves",
		"/me waves\ntwo":   "02:38 * ada waves\n02:38 ada: two",
		"/mean":            "02:38 ada: /mean",
		"so\n/me pretends": "02:38 ada: so\n02:38 ada: /me pretends",
	} {
		if got := FormatMessage(at, "ada", text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
