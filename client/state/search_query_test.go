package state

import "testing"

// Other words after "from:" are searched for literally.
func TestParseQueryTakesOnlyValidNamesAsAuthor(t *testing.T) {
	for typed, want := range map[string]Query{
		"from:bob build":   {Author: "bob", Text: "build"},
		"FROM:@Bob  build": {Author: "bob", Text: "build"},
		"from:bob":         {Author: "bob"},
		"from: header":     {Text: "from: header"},
		"from:":            {Text: "from:"},
		"from:a/b x":       {Text: "from:a/b x"},
		" two  words ":     {Text: " two  words "},
		"  ":               {},
	} {
		if got := ParseQuery(typed); got != want {
			t.Errorf("%q: %+v, want %+v", typed, got, want)
		}
	}
}
