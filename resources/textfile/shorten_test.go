package textfile

import "testing"

func TestShorten(t *testing.T) {
	for _, c := range []struct {
		text       string
		limit      int
		mark, want string
	}{
		{"abcde", 5, "…", "abcde"},
		{"abcdef", 5, "…", "ab…"},
		{"aüüü", 5, "…", "a…"},
		{"aüüü", 4, "", "aü"},
		{"üüü", 4, "…", ""},
		{"abc", 2, "…", ""},
	} {
		if got := Shorten(c.text, c.limit, c.mark); got != c.want {
			t.Errorf("%q in %d bytes: got %q, want %q", c.text, c.limit, got, c.want)
		}
	}
}
