package settings

import "testing"

// The normal forms are compared between releases, and stored.
var normalForms = []struct{ name, text, want string }{
	{Retention, "30d", "30d"},
	{Retention, "720h", "30d"},
	{Retention, "2w", "14d"},
	{Retention, "36h", "36h"},
	{Retention, "90m", "90m"},
	{Retention, "no", "off"},
	{Retention, "59m", ""},
	{Retention, "0", ""},
	{Retention, "-1d", ""},
	{Retention, "30", ""},
	{Retention, "213504d", ""}, // overflows to 25 minutes
	{Retention, "30501w", ""},  // overflows to 3 days
	{FileSpace, "1024mb", "1GB"},
	{FileSpace, "1536MB", "1536MB"},
	{FileSpace, "1001", "1001B"},
	{FileSpace, "0", "off"},
	{FileSpace, "much", ""},
	{RateLimit, "0", "off"},
	{RateLimit, "0x10", "16"},
	{RateLimit, "-1", ""},
	{LimitExempt, "none", "off"},
	{LimitExempt, "off,192.0.2.9/24", "192.0.2.0/24,off"},
	{LimitExempt, "192.0.2.7", "127.0.0.0/8,192.0.2.7/32,::1/128"},
	{LimitExempt, "office", ""},
	{AnonymousRead, "on", "on"},
	{AnonymousRead, "of", ""},
	{WebPush, "false", "off"},
	{PushHost, "NTFY.lan:2586,10.0.0.7, 10.1.0.0/16", "10.0.0.7,10.0.0.7/32,10.1.0.0/16,ntfy.lan:2586"},
	{PushHost, "off", "off"},
	{PushHost, "https://ntfy.sh", ""},
	{PushDelay, "1500ms", "1.5s"},
	{PushDelay, "0s", "1m"},
	{PushDelay, "-1s", ""},
}

func TestValuesHaveANormalForm(t *testing.T) {
	for _, test := range normalForms {
		s, _ := Find(test.name)
		if got, err := s.Parse(test.text); got != test.want || (err != nil) != (test.want == "") {
			t.Errorf("%s %q: got %q, %v; want %q", test.name, test.text, got, err, test.want)
		}
	}
	for _, s := range All() {
		if s.Parse == nil {
			continue
		}
		if got, err := s.Parse(s.Default); got != s.Default {
			t.Errorf("the default of %s is %q, and its normal form %q, %v", s.Name, s.Default, got, err)
		}
	}
}

// Nodes parse a stored value again, so a normal form must be its own.
func FuzzNormalFormIsStable(f *testing.F) {
	for _, test := range normalForms {
		f.Add(test.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, s := range All() {
			if s.Parse == nil {
				continue
			}
			if normal, err := s.Parse(text); err == nil {
				if again, err := s.Parse(normal); again != normal || normal == "" {
					t.Errorf("%s %q: got %q, and then %q, %v", s.Name, text, normal, again, err)
				}
			}
		}
	})
}
