package syntax

import (
	"strings"
	"testing"
)

func TestFlagsAreNoNames(t *testing.T) {
	for line, want := range map[string]string{ // "" means that the line has no flag.
		"/create --private board":       "/create has no flag --private; use /private ROOM [TOPIC] (create a private room)",
		"/create board --private":       "use /private ",
		"/create board Plans --Private": "use /private ",
		"/create —private board":        "use /private ",
		"/create -p board":              "use /create ",
		"/private --public lobby":       "use /create ",
		"/private board --invite=bob":   "use /invite ",
		"/join --create tea":            "use /create ",
		"/dm --file plan.pdf bob":       "use /dm ",
		"/ban eve --for 1h":             "use /ban NAME [TIME]",
		"/leave --yes":                  "use /leave ",
		"/share #4 --room tea":          "use /share ",
		"/section --delete":             "use /section ",
		"/bot create --name helper":     "use /bot ",
		"/profile name --help":          "use /profile ",
		"/archive --yes":                "use /archive (",

		"--force is dangerous":         "",
		"/dm bob try --force":          "",
		"/reply --force works":         "",
		"/search --force":              "",
		"/topic --help is your friend": "",
		"/create ops alerts - all":     "",
		`/create "The --force room"`:   "",
		"/join #--private":             "",
		"/ban @-eve":                   "",
		"/section -- -first":           "",
		"/react -1":                    "",
	} {
		parsed, err := Parse(line)
		if err != nil {
			t.Fatal(err)
		}
		if err := parsed.CheckFlags(); (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
}
