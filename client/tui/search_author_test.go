package tui

import (
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
)

// TestSearchForWhatOnePersonSaid, among the loaded messages and at the shard.
func TestSearchForWhatOnePersonSaid(t *testing.T) {
	f := serve(t, "go")
	f.past = 300
	a, until := visiting(t, "go", f.addr())
	a.logIn(f.addr(), "ada", true)
	until("loaded", func() bool { return a.st.Current().Has(300) })
	a.draw()
	a.apply(client.Event(said("go", "mia", "message 299 was right", 301)))
	for typed, want := range map[string][]uint64{
		"message 299":           {301, 299},
		"from:mia message 299":  {301},
		"From:@Bob message 299": {299},
		"from:bob message 17":   {179, 178, 177, 176, 175, 174, 173, 172, 171, 170, 17},
		"from:eve message":      nil,
		"from:bob":              nil,
	} {
		a.typed("/search " + typed + "\n")
		until(typed, func() bool { return a.search.matches.Back() == 0 })
		var found []uint64
		for _, rec := range a.search.matches.Found {
			found = append(found, rec.Seq)
		}
		if !slices.Equal(found, want) {
			t.Errorf("%s: found %v, want %v", typed, found, want)
		}
		a.endSearch()
		a.st.Overlay = state.OverlayNone
	}
}

// TestPlainSearchForWhatOnePersonSaid.
func TestPlainSearchForWhatOnePersonSaid(t *testing.T) {
	f := serve(t, "go")
	f.past = 300
	ctx, s := f.session(t)
	var out strings.Builder
	in := strings.NewReader("/search from:bob message 123\n/search from:mia message 123\n")
	if err := Plain(ctx, PlainOptions{Session: s, Room: "go", In: in, Out: &out, Script: true}); err != nil {
		t.Error(err)
	}
	if want := "#go 123 bob: message 123\n* 1 found in all of #go\n* 0 found in all of #go\n"; !strings.Contains(out.String(), want) {
		t.Errorf("%q is missing in\n%s", want, out.String())
	}
}
