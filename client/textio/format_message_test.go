package textio

import (
	"testing"

	"positivity-exchange/comms"
)

// Every line of a copied message names its author, and /me is formatted as an action.
func TestFormatRecordPrefixesEveryLine(t *testing.T) {
	for text, want := range map[string]string{
		"hi":               "02:38 ada: hi",
		"one\ntwo":         "02:38 ada: one\n02:38 ada: two",
		"/me waves":        "02:38 * ada waves",
		"/me waves\ntwo":   "02:38 * ada waves\n02:38 ada: two",
		"/mean":            "02:38 ada: /mean",
		"so\n/me pretends": "02:38 ada: so\n02:38 ada: /me pretends",
	} {
		if got := FormatRecord("02:38 ", "ada", comms.Record{Content: text}); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestProgramOutputIsNoAction(t *testing.T) {
	piped := comms.Record{Content: "/me waves", Fields: comms.Fields("").WithLiteral(true)}
	if got, want := FormatRecord("", "ada", piped), "ada: /me waves"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOutputKeepsItsColumns(t *testing.T) {
	output := comms.Record{Content: "ok\tpkg\t1s\nFAIL 語\ta\t2s", Fields: `"literal":true`}
	want := "ci: ok      pkg     1s\nci: FAIL 語 a       2s"
	if got := FormatRecord("", "ci", output); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
