package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A file that is read correctly is rejected for the URL in its second line.
func TestPushTokenFileIsReadHoweverItWasSaved(t *testing.T) {
	const text, understood = "# tokens\nhttps://push.px.test/topic tk_a\n", "line 2: expected a server URL"
	for content, want := range map[string]string{
		text:                                   understood,
		"\xef\xbb\xbf" + text:                  understood,
		strings.ReplaceAll(text, "\n", "\r\n"): understood,
		strings.ReplaceAll(text, "\n", "\r"):   understood,
		strings.Replace(text, "\n", "\r", 1):   understood,
		"\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00": understood,
		"\x1f\x8b\x08": "unpack it",
	} {
		path := filepath.Join(t.TempDir(), "tk_secret")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := readPushTokens(path); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "tk_secret") {
			t.Errorf("%q: got %v, want %q without the path", content, err, want)
		}
	}
}
