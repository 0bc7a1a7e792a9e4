package group

import (
	"strings"
	"testing"
)

func TestMembers(t *testing.T) {
	members := map[string]string{"role.cy": "member", "role.ada": "member", "role.bob": "banned", "slow": "member"}
	owned := map[string]string{"role.cy": "member", "role.ada": "owner"}
	for _, c := range []struct {
		room     string
		settings map[string]string
		want     string
	}{
		{NewRoom(), members, "ada cy"},
		{NewRoom(), owned, ""},
		{"group", members, ""},
		{"groups~k3f9q2x7", members, ""},
	} {
		if got := strings.Join(Members(c.room, c.settings), " "); got != c.want {
			t.Errorf("Members(%q, %v) = %q, want %q", c.room, c.settings, got, c.want)
		}
	}
}

func TestNormalize(t *testing.T) {
	for others, want := range map[string]string{ // "" means rejected
		"cy bob":            "ada bob cy",
		"cy ada bob cy":     "ada bob cy",
		"b c d e f g h i":   "ada b c d e f g h i",
		"b c d e f g h i j": "",
		"ada bob bob":       "",
		"bob Cy":            "",
		"bob px":            "",
	} {
		members, err := Normalize("ada", strings.Fields(others))
		if got := strings.Join(members, " "); got != want || (err != nil) != (want == "") {
			t.Errorf("Normalize(ada, %s) = %q, %v; want %q", others, got, err, want)
		}
	}
}
