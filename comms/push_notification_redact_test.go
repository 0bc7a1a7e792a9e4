package comms

import (
	"strings"
	"testing"
)

func TestPushCredentialsAreRedacted(t *testing.T) {
	for url, want := range map[string]string{
		"":                             "",
		"https://ntfy.sh/t":            "https://ntfy.sh/t",
		"https://:tk_secret@ntfy.sh/t": "https://***@ntfy.sh/t",
		"https://tk_secret@ntfy.sh/t":  "https://***@ntfy.sh/t",
		"http://a:se@cret@ntfy.lan/t":  "http://***@ntfy.lan/t",
	} {
		if got := (Phone{URL: url}).Redacted().URL; got != want {
			t.Errorf("%q: got %q, want %q", url, got, want)
		}
	}
	for _, text := range []string{"https://:tk_secret@ntfy.sh", ":tk_secret@ntfy.sh/t", "https://ntfy.sh/t?auth=tk_secret", "https://ntfy.sh/t tk_secret"} {
		if _, err := ParsePhone(text); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: got %v, want an error without the token", text, err)
		}
	}
}
