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

// index returns the emoji by each of their names, and the main names by emoji.
var index = sync.OnceValues(func() (emojiByName, mainNames map[string]string) {
	emojiByName, mainNames = map[string]string{}, map[string]string{}
	_, lines, _ := strings.Cut(names, "\n") // The first line credits the sources.
	for line := range strings.Lines(lines) {
		words := strings.Fields(line)
		mainNames[words[0]] = words[1]
		for _, name := range words[1:] {
			emojiByName[name] = words[0]
		}
	}
	return emojiByName, mainNames
})

// skinTones matches the end of a name such as Slack's "+1::skin-tone-2" or Mattermost's "+1_light_skin_tone".
var skinTones = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?:::skin-tone-[\d-]+|_(?:medium|(?:medium_)?(?:light|dark))_skin_tone)+$`)
})

// Emoji returns the emoji with a name, which has no surrounding colons. It returns "" for a custom emoji.
func Emoji(name string) string {
	emojiByName, _ := index()
	return emojiByName[skinTones().ReplaceAllString(strings.ToLower(name), "")]
}

// Of returns the main name of an emoji, or "" if it has none.
func Of(emoji string) string {
	_, mainNames := index()
	return mainNames[emoji]
}
