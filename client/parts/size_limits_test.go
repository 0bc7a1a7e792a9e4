package parts

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"

	"positivity-exchange/comms"
)

// Some clients display the parts without joining them.
func TestPartsAreReadableSeparately(t *testing.T) {
	log := strings.Repeat("14:20:00 s4 ring: moved partition 0 to s1\n", 700)
	for text, checks := range map[string][2]string{
		"see:\n" + log + "that was all":                    {"moved partition 0 to s1", "14:20:00 s4"},
		"see:\n```go\n" + log + "```\nthat was all":        {"moved partition 0 to s1", "```go\n14:20:00 s4"},
		strings.Repeat("many words ", 1700):                {" …", ""},
		strings.Repeat("🇩🇪👩‍👩‍👧", 800):                     {"…", ""},
		"```" + strings.Repeat("a=1;", 5000) + "```\nover": {"…", "```\n"},
	} {
		parts := Cut(text)
		if len(parts) < 2 {
			t.Fatalf("%.20q is not cut", text)
		}
		if first, second := parts[0], parts[1]; !strings.HasSuffix(first, checks[0]) || !strings.HasPrefix(second, checks[1]) {
			t.Errorf("%.20q is cut into %q and %q", text, first[len(first)-30:], second[:30])
		}
	}
}

// texts generates typical pastes: lines of any length, code blocks and multi-byte characters.
func texts() *rapid.Generator[string] {
	piece := rapid.SampledFrom([]string{"\n", "```\n", "```go\n", "```", "…", "…\n", " ", "a line\n", "é", "e\u0301", "👩‍👩‍👧", "日本語", `"\`, "\t"})
	return rapid.Custom(func(t *rapid.T) string {
		var b strings.Builder
		for range rapid.IntRange(0, 12).Draw(t, "runs") {
			run := strings.Join(rapid.SliceOfN(piece, 1, 5).Draw(t, "pieces"), "")
			b.WriteString(strings.Repeat(run, rapid.IntRange(1, 6000).Draw(t, "times")))
		}
		text := b.String()
		for len(text) > MaxText || !utf8.ValidString(text) {
			text = text[:min(len(text)-1, MaxText)]
		}
		return text
	})
}

// checkParts checks that a server would accept each part.
func checkParts(t interface{ Fatalf(string, ...any) }, parts []string) {
	for i, part := range parts {
		if err := comms.CheckContent(part); err != nil {
			t.Fatalf("part %d of %d, which begins with %.20q: %v", i+1, len(parts), part, err)
		}
		command := comms.AppendCommand(nil, comms.SendMessage{Room: "go", ID: "x", Content: part, Answers: 1})
		if len(command) > comms.MaxCommandFrame {
			t.Fatalf("part %d takes %d bytes in its line", i+1, len(command))
		}
	}
}

func TestCutAndJoinRoundTrip(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		text := texts().Draw(t, "text")
		parts := Cut(text)
		if text != "" {
			checkParts(t, parts)
		}
		if len(parts) > comms.MaxParts {
			t.Fatalf("%d parts", len(parts))
		}
		if Join(parts) != text {
			t.Fatalf("%q became another text", text)
		}
	})
}

func FuzzCut(f *testing.F) {
	f.Add("```go\nx", " ", 4000)
	f.Add("…\n", "```\n", 9000)
	f.Fuzz(func(t *testing.T, one, other string, times int) {
		text := strings.Repeat(one, max(1, times%10_000)) + other + one
		if len(text) > MaxText || comms.CheckContent(one+other) != nil && one+other != "" && len(one+other) <= comms.MaxContent {
			return
		}
		if !utf8.ValidString(one) || !utf8.ValidString(other) || text == "" {
			return
		}
		parts := Cut(text)
		checkParts(t, parts)
		if Join(parts) != text {
			t.Errorf("%q, %q became another text", one, other)
		}
	})
}

// Edit may fail only if the new text is too long for the existing parts.
func TestEditedPartsJoinToNewText(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		text := texts().Draw(t, "text")
		former := Cut(text)
		from := rapid.IntRange(0, len(text)).Draw(t, "from")
		to := min(len(text), from+rapid.IntRange(0, 40_000).Draw(t, "length"))
		edited := strings.ToValidUTF8(text[:from], "") + texts().Draw(t, "new") + strings.ToValidUTF8(text[to:], "")
		parts, err := Edit(former, edited)
		if err != nil {
			if len(edited) <= len(former)*comms.MaxContent/2 {
				t.Fatalf("%d bytes do not fit into %d parts: %v", len(edited), len(former), err)
			}
			return
		}
		if len(parts) != len(former) {
			t.Fatalf("%d parts became %d", len(former), len(parts))
		}
		said := slices.DeleteFunc(slices.Clone(parts), func(part string) bool { return part == "" })
		if edited != "" {
			checkParts(t, said)
		}
		if Join(said) != edited {
			t.Fatalf("an edit to %q made another text", edited)
		}
	})
}

func TestSmallEditChangesOnePart(t *testing.T) {
	t.Parallel()
	text := "```\n" + strings.Repeat("14:20:00 s4 ring: moved partition 0 to s1\n", 5000) + "```"
	former := Cut(text)
	for _, edited := range []string{
		strings.Replace(text, "partition 0", "partition 17", 1),
		strings.Replace(text, "14:20:00 s4 ", "", 10),
		text[:100_000] + "SECRET" + text[100_000:],
		text + " over",
	} {
		parts, err := Edit(former, edited)
		changed := 0
		for i := range former {
			if err == nil && parts[i] != former[i] {
				changed++
			}
		}
		if changed != 1 {
			t.Errorf("%d of %d parts change: %v", changed, len(former), err)
		}
	}
	parts, err := Edit(former, "never mind")
	if err != nil || parts[0] != "never mind" || strings.Join(parts[1:], "") != "" {
		t.Errorf("a short text gives %.30q, %v", parts, err)
	}
}

func TestCheckRejectsInvalidText(t *testing.T) {
	for text, want := range map[string]string{
		strings.Repeat("a", MaxText):         "",
		strings.Repeat("a", MaxText+1):       "the message is too long (257 KiB, limit 256 KiB); split it or send a link",
		strings.Repeat("a", 20_000) + "\x1b": "the text has the control character U+001B",
		"":                                   "a message cannot be empty",
	} {
		got := ""
		if err := Check(text); err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("%d bytes: %q, want %q", len(text), got, want)
		}
	}
}

func BenchmarkJoin(b *testing.B) {
	parts := Cut(strings.Repeat("14:20:00 s4 ring: moved partition 0 to s1\n", 6000))
	for b.Loop() {
		Join(parts)
	}
}
