package state

import (
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/comms/textformat"
)

func TestOnlyRealNamesAreDisplayedAsMentions(t *testing.T) {
	s := State{User: "ada"}.WithAccounts("bob").Open("go")
	s = s.Update("go", func(r *Room) { r.Users = r.Users.With("gus") })
	for _, c := range []struct {
		text   string
		fields comms.Fields
		want   string
	}{
		{"@Bob @ada @gus @bob", "", "ada bob gus"},
		{"@bbo `@bob` @bob" + strings.Repeat("b", 99), "", ""},
		{"@here @channel", "", ""},
		{"@here @channel", comms.Fields("").WithHere(), "here"},
		{"@here @everyone", comms.Fields("").WithEveryone(), "everyone"},
	} {
		if got := strings.Join(s.Mentioned(Line{Record: comms.Record{Fields: c.fields}}, textformat.AtNames(c.text)), " "); got != c.want {
			t.Errorf("%q with %s: got %q, want %q", c.text, c.fields, got, c.want)
		}
	}
}
