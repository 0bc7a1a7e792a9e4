package comms

import (
	"strings"
	"testing"
)

func TestFileNames(t *testing.T) {
	for name, valid := range map[string]bool{
		"shot.png": true, "Screenshot 2026-01-02 at 9.41.00\u202fAM.png": true, ".profile": true, "日本語.txt": true, `a"b.txt`: true, strings.Repeat("a", 200): true,
		"": false, " ": false, ".": false, "..": false, "../x": false, `a\b`: false, "a\nb": false, "a\tb": false, "a\x1bb": false, "a\u0085b": false,
		"a\u202egnp.exe": false, "a\u2066b": false, "a\u200fb": false, "a\u2028b": false, "a\xffb": false, strings.Repeat("a", 201): false,
	} {
		if err := CheckFileName(name); (err == nil) != valid {
			t.Errorf("CheckFileName(%q) = %v, want valid: %v", name, err, valid)
		}
	}
}

func TestFileMessagesAreValidated(t *testing.T) {
	hash := strings.Repeat("ab", 32)
	good := File{"a.png", MaxFileSize, hash}
	for _, c := range []struct {
		file          File
		content, code string
	}{
		{good, "[file] a.png (10.0 MB)", ""},
		{good, "[file] b.png (10.0 MB)", CodeBadField},
		{good, good.Content() + " and some hidden text", CodeBadField},
		{File{"a.png", 1 << 40, hash}, "[file] a.png (1024.0 GB)", ""},
		{File{"a.png", 0, hash}, good.Content(), CodeBadContent},
		{File{"a.png", 1, strings.ToUpper(hash)}, good.Content(), CodeBadField},
		{File{"a/png", 1, hash}, "[file] a/png (1 B)", CodeBadField},
	} {
		code := ""
		if err := CheckCommand(SendMessage{Room: "go", ID: "x", Content: c.content, File: c.file}); err != nil {
			code = AsError(err).Code
		}
		if code != c.code {
			t.Errorf("%+v with text %q: code %q, want %q", c.file, c.content, code, c.code)
		}
	}
}

func TestFileSurvivesReactionsButNotDeletion(t *testing.T) {
	file := File{"a.png", 1234567, strings.Repeat("0", 64)}
	message, _ := Record{Content: file.Content(), Fields: file.Fields()}.WithReaction(Reaction{Seq: 1, Emoji: "👍"}, "bob", true, 2)
	if got, _ := message.Fields.File(); got != file || message.Content != "[file] a.png (1.2 MB)" {
		t.Errorf("after a reaction: %+v", message)
	}
	if got, ok := message.WithText("").Fields.File(); ok {
		t.Errorf("a deleted message has the file %+v", got)
	}
}

func FuzzFileField(f *testing.F) {
	f.Add(string(File{"a.png", 1, strings.Repeat("0", 64)}.Fields()))
	f.Add(`"file":[1]`)
	f.Fuzz(func(t *testing.T, fields string) {
		if file, ok := Fields(fields).File(); ok {
			if again, _ := file.Fields().File(); again != file || CheckFileName(file.Name) != nil {
				t.Errorf("%q gives %+v, then %+v", fields, file, again)
			}
		}
	})
}
