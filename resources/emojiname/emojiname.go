// Package emojiname converts between emoji and their standard names in Mattermost and Slack. Its emoji have neither
// skin tones nor variation selectors, like px's reactions.
package emojiname

import (
	_ "embed"
	"regexp"
	"strings"
	"sync"
)

// names has a line for each emoji: the emoji, its main name, and its aliases.
//
//go:embed names.txt
var names string

var emojiByName = sync.OnceValue(func() map[string]string {
	all := map[string]string{}
	_, lines, _ := strings.Cut(names, "\n") // The first line credits the sources.
	for line := range strings.Lines(lines) {
		words := strings.Fields(line)
		for _, name := range words[1:] {
			all[name] = words[0]
		}
	}
	return all
})

// skinTones matches the end of a name such as Slack's "+1::skin-tone-2" or Mattermost's "+1_light_skin_tone".
var skinTones = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?:::skin-tone-[\d-]+|_(?:medium|(?:medium_)?(?:light|dark))_skin_tone)+$`)
})

// Emoji returns the emoji with a name, which has no surrounding colons. It returns "" for a custom emoji.
func Emoji(name string) string {
	return emojiByName()[skinTones().ReplaceAllString(strings.ToLower(name), "")]
}

// Of returns the main name of an emoji, or "" if it has none.
func Of(emoji string) string {
	_, rest, _ := strings.Cut(names, "\n"+emoji+" ")
	return rest[:max(0, strings.IndexAny(rest, " \n"))]
}
