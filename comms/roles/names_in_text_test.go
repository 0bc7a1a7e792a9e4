package roles

import (
	"strings"
	"testing"
)

func TestRename(t *testing.T) {
	for _, c := range []struct{ text, namesAt, want string }{
		{"made made an owner", "5", "made MADE an owner"},
		{"muted eve; eve is still banned", NamesAt([]int{6, 11}), "muted EVE; EVE is still banned"},
		{"banned eve", "", "banned eve"},
		{"banned eve", "x -1 6 7 8 10", "banned EVE"},
	} {
		if got := Rename(c.text, c.namesAt, strings.ToUpper); got != c.want {
			t.Errorf("%q at %q: got %q, want %q", c.text, c.namesAt, got, c.want)
		}
	}
}

func FuzzRenameKeepsOtherText(f *testing.F) {
	f.Add("muted eve; eve is still banned", "6 11")
	f.Fuzz(func(t *testing.T, text, namesAt string) {
		if got := Rename(text, namesAt, func(user string) string { return user }); got != text {
			t.Errorf("got %q, want %q", got, text)
		}
	})
}
