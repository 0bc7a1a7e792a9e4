package displayname

import "testing"

func TestNamesCannotImitateOtherUsers(t *testing.T) {
	for _, name := range []string{"\u0430da", "\u0391D\u0391", "ᴀᴅᴀ", "ａｄａ", "ada:", "(ada)"} {
		if got := Skeleton(name); got != "ada" {
			t.Errorf("Skeleton(%q): got %q, want ada", name, got)
		}
	}
	if got, err := Normalize("ada\u2800\u2800"); err == nil {
		t.Errorf("a name with blank characters: got %q, want an error", got)
	}
	for name, want := range map[string]string{
		"": "eve", "Eve O'Neil": "Eve O'Neil (eve)", "Ada (ada): hi": "Ada ada hi (eve)", "Ada （ada）： hi": "Ada ada hi (eve)",
	} {
		if got := Label(name, "eve"); got != want {
			t.Errorf("Label(%q): got %q, want %q", name, got, want)
		}
	}
}
