package state

import (
	"testing"

	"positivity-exchange/client"
)

// TestNamesAreTakenWithCapitals, as people write them.
func TestNamesAreTakenWithCapitals(t *testing.T) {
	s := State{User: "ada"}.Apply(client.Joined{Room: board}).Open(board)
	for typed, want := range map[string]string{
		"/join Rust":            " opens rust",
		"/join #Board":          " opens " + board,
		"/msg Bob":              " opens ada+bob",
		"/msg @Bob":             " opens ada+bob",
		"/msg #Rust hello":      " says you are not in #rust",
		"/invite Bob, Mia":      " invites bob invites mia",
		"/msg Mr.Bob are you?":  " says /msg takes the name of somebody else, or a #ROOM, and then a text",
		"/msg ADA to myself ;)": " says /msg takes the name of somebody else, or a #ROOM, and then a text",
	} {
		p := &typist{state: s}
		if Run(p, typed); p.did != want {
			t.Errorf("%s:%s, not%s", typed, p.did, want)
		}
	}
}
