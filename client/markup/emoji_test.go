package markup

import "testing"

func TestEmojiNamesBecomeSymbols(t *testing.T) {
	for text, want := range map[string]string{
		":wave: hi :nope: 12:30:45": "👋 hi :nope: 12:30:45", "a:b": "a:b", ":": ":", "(:wave:)": "(👋)", ":wave::wave:": "👋👋",
		"x[1:b:2] std::b: :b:2 a:on:": "x[1:b:2] std::b: :b:2 a:on:", "`:wave:` :wave:": "`:wave:` 👋", "```\n:wave:\n```": "```\n:wave:\n```",
	} {
		if got := Emoji(text); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
