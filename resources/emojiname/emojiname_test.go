package emojiname

import (
	"testing"

	"positivity-exchange/comms"
)

func TestEmoji(t *testing.T) {
	for name, want := range map[string]string{
		"+1": "👍", "ThumbsUp": "👍", "flag-ca": "🇨🇦", "canada": "🇨🇦", "pink_heart": "🩷",
		"+1::skin-tone-2":                                      "👍",
		"handshake::skin-tone-2-6":                             "🤝",
		"two_men_holding_hands::skin-tone-2::skin-tone-3":      "👬",
		"+1_medium_light_skin_tone":                            "👍",
		"fist_raised_medium_skin_tone":                         "✊",
		"two_men_holding_hands_dark_skin_tone_light_skin_tone": "👬",
		"our_logo": "", "Generated": "", "": "",
	} {
		if got := Emoji(name); got != want {
			t.Errorf("%q: got %q, want %q", name, got, want)
		}
	}
}

func TestEveryNameIsAValidReaction(t *testing.T) {
	emojiByName, _ := index()
	for name, emoji := range emojiByName {
		if parsed, ok := comms.ParseEmoji(Emoji(name)); !ok || parsed != emoji {
			t.Errorf("%s: got %q, %t, want %q", name, parsed, ok, emoji)
		}
		if got := Emoji(Of(emoji)); got != emoji {
			t.Errorf("the name of %s means %q", emoji, got)
		}
	}
}
