package comms

import "testing"

func TestParsePosition(t *testing.T) {
	for text, want := range map[string]Position{
		"5@3": {Seq: 5, Epoch: 3}, "0": {}, "17": {Seq: 17}, "1@1792345678901": {Seq: 1, Epoch: 1792345678901}, "0x10": {Seq: 16},
	} {
		if got, err := ParsePosition(text); err != nil || *got != want {
			t.Errorf("%s: %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"x", "-1", "5@", "@3", "5@-3", "5@3@1", "5 @3", "5.0", "-5@3"} {
		if got, err := ParsePosition(text); err == nil {
			t.Errorf("%q parsed as %v, want an error", text, got)
		}
	}
}
