package linktext

import "testing"

func TestParsePermalink(t *testing.T) {
	for link, want := range map[string]string{
		"https://chat.example.org/#general/12":    "#general/12",
		"https://example.org/chat/#ada%2Bbob/7":   "#ada+bob/7",
		"#plans~k7m2/1":                           "#plans~k7m2/1",
		"https://chat.example.org/#general":       "",
		"https://chat.example.org/#general/0":     "",
		"https://chat.example.org/general/12":     "",
		"https://chat.example.org/#general/12/13": "",
		"#/12":    "",
		"#12":     "",
		"#%zz/12": "",
	} {
		got := ""
		if room, seq, ok := ParsePermalink(link); ok {
			got = Permalink("", room, seq)
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", link, got, want)
		}
	}
}

func FuzzParsePermalink(f *testing.F) {
	f.Add(Permalink("https://chat.example.org/", "ada+bob", 12))
	f.Fuzz(func(t *testing.T, link string) {
		if room, seq, ok := ParsePermalink(link); ok && (room == "" || seq == 0) {
			t.Errorf("%q names message %d of room %q", link, seq, room)
		}
	})
}
