package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/shard/push"
)

// No host is allowed, so a file that is read correctly is rejected for the host in its second line.
func TestPushTokenFileIsReadHoweverItWasSaved(t *testing.T) {
	const text, understood = "# tokens\nhttps://push.px.test tk_a\n", "line 2: the push server is not allowed"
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
		if err := readPushTokens(path, &push.Hosts{}); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "tk_secret") {
			t.Errorf("%q: got %v, want %q without the path", content, err, want)
		}
	}
}
