package botapi

import (
	"cmp"

	"positivity-exchange/client/markup"
	"positivity-exchange/resources/emojiname"
)

// emojiName returns Mattermost's name for the emoji of a reaction.
func emojiName(emoji string) string {
	if name := emojiname.Of(emoji); name != "" {
		return name
	}
	return markup.EmojiName(emoji)
}

// emojiOf returns the emoji for one of Mattermost's names, and any other name unchanged.
func emojiOf(name string) string { return cmp.Or(emojiname.Emoji(name), name) }
