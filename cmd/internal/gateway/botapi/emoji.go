package botapi

import (
	_ "embed"
	"strings"

	"positivity-exchange/client/markup"
)

// emojiNames has a line for each emoji that markup.EmojiName names differently from Mattermost: the emoji as
// comms.ParseEmoji returns it, and its short_name in emoji-datasource 6.1.1.
//
//go:embed emoji.txt
var emojiNames string

// emojiName returns Mattermost's name for the emoji of a reaction.
func emojiName(emoji string) string {
	_, rest, isListed := strings.Cut(emojiNames, "\n"+emoji+" ")
	if !isListed {
		return markup.EmojiName(emoji)
	}
	name, _, _ := strings.Cut(rest, "\n")
	return name
}

// emojiOf returns the emoji for a name in emojiNames, and any other name unchanged.
func emojiOf(name string) string {
	before, _, isListed := strings.Cut(emojiNames, " "+name+"\n")
	if !isListed {
		return name
	}
	return before[strings.LastIndex(before, "\n")+1:]
}
