package comms

import (
	"net/mail"
	"strings"
	"testing"
)

func FuzzCheckEmailAddress(f *testing.F) {
	for text, isValid := range map[string]bool{
		"ada@example.org": true, "o'neil+chat@example.org": true, "用户@例子.公司": true, "": false, "ada": false,
		"Ada <ada@example.org>": false, "a@b, c@d": false, "a@b\r\nBcc: c@d": false, `"a b"@c`: false, "a@[10.0.0.1]": false,
		"a%b@c": false, "a@b\u202e": false, strings.Repeat("a", 255) + "@b": false,
	} {
		if err := CheckEmailAddress(text); (err == nil) != isValid {
			f.Errorf("%q: got %v, want valid = %v", text, err, isValid)
		}
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if CheckEmailAddress(text) != nil {
			return
		}
		if got := (&mail.Address{Address: text}).String(); got != "<"+text+">" || strings.ContainsAny(text, " \r\n<>,") {
			t.Errorf("%q is accepted, but a header has it as %s", text, got)
		}
	})
}
