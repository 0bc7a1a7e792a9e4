package markup

import (
	"slices"
	"testing"
)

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

func TestSearchEmojiRanksWholeWordsFirst(t *testing.T) {
	for query, want := range map[string]string{
		"thanks": "🙏", "lol": "🤣", "yes": "👍", "Thank you": "🙏", // by meaning
		"lollipop": "🍭", ":eyes:": "👀", "+1": "👍", "thumbs_down": "👎", "heart eyes": "😍", // by name
		"lolli": "🍭", "thumbsu": "👍", "tacos": "🌮",
	} {
		if got := SearchEmoji(query); len(got) == 0 || got[0] != want {
			t.Errorf("%q: got %q, want %s first", query, got[:min(len(got), 5)], want)
		}
	}
	if got := SearchEmoji("congrats"); !slices.Contains(got, "🎉") {
		t.Errorf("congrats: got %q, want the emoji for congratulations too", got)
	}
	for _, query := range []string{"", " : ", ":-D", "ollipo", "cat zzzzz"} {
		if got := SearchEmoji(query); len(got) > 0 {
			t.Errorf("%q: got %q, want nothing", query, got)
		}
	}
}

func TestEmojiAreFoundByTheirNames(t *testing.T) {
	index := emojiIndex()
	for i := 0; i < len(index); i += 37 {
		name := EmojiName(index[i].symbol)
		if got := SearchEmoji(name); !slices.Contains(got[:min(len(got), 3)], index[i].symbol) {
			t.Errorf("%q: got %q, want %s", name, got, index[i].symbol)
		}
	}
}

func TestOnlyAFewEmojiAreLarge(t *testing.T) {
	for text, want := range map[string]bool{
		"👍": true, "❤️ 🎉 👍🏽": true, "👩‍👩‍👧🇩🇪1️⃣": true,
		"": false, " ": false, "👍👍👍👍": false, "👍 ok": false, "123": false, "👍\n👍": false,
	} {
		if got := IsLargeEmoji(text); got != want {
			t.Errorf("%q: got %t, want %t", text, got, want)
		}
	}
}
