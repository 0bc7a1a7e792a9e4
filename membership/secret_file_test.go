package membership

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSecretFileEncodings(t *testing.T) {
	path := filepath.Join(t.TempDir(), "secret")
	digits := strings.Repeat("5a", 32)
	for name, saved := range map[string]string{
		"plain": digits, "with CR LF": digits + "\r\n", "with a mark": "\xef\xbb\xbf" + digits + "\n",
		"in UTF-16": "\xff\xfe" + strings.Join(strings.Split(digits, ""), "\x00") + "\x00",
	} {
		if err := os.WriteFile(path, []byte(saved), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := ReadSecret("", path, ""); err != nil || string(got.Present) != strings.Repeat("Z", 32) {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}

func TestLostSecretIsNotGeneratedAgain(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "secret")
	if err := os.Mkdir(filepath.Join(dir, "members"), 0o700); err != nil {
		t.Fatal(err)
	}
	if _, _, err := LoadSecret(dir, "", ""); err == nil || !strings.Contains(err.Error(), path+" is missing") {
		t.Errorf("got %v, want an error that names the file", err)
	}
	if _, err := os.Stat(path); err == nil {
		t.Error("the file was created")
	}
	if _, _, err := LoadSecret(dir, "", strings.Repeat("5a", 32)); err != nil {
		t.Errorf("with PX_SECRET: %v", err)
	}
}
