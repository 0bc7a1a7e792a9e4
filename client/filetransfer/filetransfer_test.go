package filetransfer

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

func TestSafeName(t *testing.T) {
	for name, want := range map[string]string{
		"shot.png": "shot.png", "résumé 2.pdf": "résumé 2.pdf", ".profile": "profile", "-rf": "rf", ". -.x": "x", "---": "file",
		"../x": "file", `..\x`: "file", "..": "file", "": "file", "a\u202egnp.exe": "file", "a\x1b[2J": "file",
	} {
		if got := SafeName(name); got != want {
			t.Errorf("SafeName(%q) = %q, want %q", name, got, want)
		}
	}
}

func FuzzSafeNameStaysInItsDirectory(f *testing.F) {
	f.Add("../x")
	f.Add(" .profile")
	f.Fuzz(func(t *testing.T, name string) {
		if got := SafeName(name); filepath.Base(got) != got || !filepath.IsLocal(got) || strings.ContainsAny(got[:1], ".- ") {
			t.Errorf("SafeName(%q) = %q", name, got)
		}
	})
}

func TestSavingReplacesNothing(t *testing.T) {
	dir, outside := t.TempDir(), filepath.Join(t.TempDir(), "target")
	if err := os.WriteFile(filepath.Join(dir, "a.sh"), []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(outside, filepath.Join(dir, "a-2.sh")); err != nil {
		t.Skip(err)
	}
	path, err := createIn(dir, "a.sh", strings.NewReader("new"))
	if want := filepath.Join(dir, "a-3.sh"); err != nil || path != want {
		t.Fatalf("saved as %s, %v; want %s", path, err, want)
	}
	if info, err := os.Stat(path); err != nil || info.Mode()&0o111 != 0 {
		t.Errorf("the file is executable or missing: %v", err)
	}
	if old, err := os.ReadFile(filepath.Join(dir, "a.sh")); err != nil || string(old) != "old" {
		t.Errorf("the existing file has %q, %v", old, err)
	}
	if _, err := os.Stat(outside); err == nil {
		t.Error("the symbolic link was followed")
	}
}

func TestTypedPathsAcceptWhatTerminalsPaste(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("backslashes are separators")
	}
	t.Setenv("HOME", "/home/ada")
	for typed, want := range map[string]string{
		"/x/a b.png": "/x/a b.png", `/x/a\ b\ \(1\).png`: "/x/a b (1).png", `'/x/a b.png'`: "/x/a b.png", `"/x/a b.png"`: "/x/a b.png",
		`'/x/ada'\''s.png'`: "/x/ada's.png", "~/a.png": "/home/ada/a.png", "'": "'",
	} {
		if got := resolveTypedPath(typed); got != want {
			t.Errorf("resolveTypedPath(%q) = %q, want %q", typed, got, want)
		}
	}
}

func FuzzUploadArguments(f *testing.F) {
	dir := f.TempDir()
	for _, name := range []string{"a", "a b", "c -- d"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			f.Fatal(err)
		}
	}
	examples := map[string]string{ // the paths, and then the comment
		"a b": "a b|", "a 'a b'": "a|'a b'|", `a\ b a -- it's -- fine`: `a\ b|a|it's -- fine`, "a b -- hi": "a b|hi",
		"c -- d": "c -- d|", "a 'c -- d' -- hi": "a|'c -- d'|hi", "no such file": "no such file|", "a typo": "a|typo|", "a --": "a|",
	}
	for args := range examples {
		f.Add(args)
	}
	f.Fuzz(func(t *testing.T, args string) {
		t.Chdir(dir)
		paths, comment := splitArguments(args)
		got := strings.Join(append(paths, comment), "|")
		if want, isExample := examples[args]; len(paths) == 0 || (isExample && got != want) {
			t.Errorf("%q is split into %q, want %q", args, got, want)
		}
	})
}

func TestOnlyPicturesRecordingsAndPDFsAreViewable(t *testing.T) {
	const png = "\x89PNG\r\n\x1a\n"
	for _, c := range []struct {
		name, content string
		want          bool
	}{
		{"shot.PNG", png, true},
		{"plan.pdf", "%PDF-1.7", true},
		{"shot.png", "<html>", false},
		{"shot.png.desktop", png, false},
		{"shot", png, false},
		{"logo.svg", "<svg/>", false},
		{"run.command", "#!/bin/sh", false},
		{"empty.pdf", "", false},
	} {
		path := filepath.Join(t.TempDir(), c.name)
		if err := os.WriteFile(path, []byte(c.content), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := IsViewable(path); got != c.want {
			t.Errorf("%s with %q: got %t, want %t", c.name, c.content, got, c.want)
		}
	}
}
