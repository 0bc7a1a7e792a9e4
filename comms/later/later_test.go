package later

import "testing"

func TestReminderOnlyAdvances(t *testing.T) {
	for _, c := range []struct {
		name, stored, value string
		isOutdated          bool
	}{
		{"new", "", "1:5:0", false},
		{"pushed", "1:5:0", "1:5:1", false},
		{"seen", "1:5:1", "1:5:2", false},
		{"postponed", "1:5:2", "1:9:0", false},
		{"done", "1:5:1", "", false},
		{"resent after the push", "1:5:1", "1:5:0", true},
		{"pushed after it was seen", "1:5:2", "1:5:1", true},
		{"seen after it was postponed", "1:9:0", "1:5:2", true},
		{"seen after it was done", "", "1:5:2", true},
	} {
		if got := IsOutdated("later.go.7", c.stored, c.value); got != c.isOutdated {
			t.Errorf("%s: got %v, want %v", c.name, got, c.isOutdated)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("later.ada+bob.7", "1:5:0")
	f.Add("later..", "1:5")
	f.Fuzz(func(t *testing.T, key, text string) {
		if e, ok := Parse(key, text); ok && (e.Key() != key || e.Value() != text) {
			t.Errorf("got %+v", e)
		}
	})
}
