package web

import (
	"cmp"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kyokomi/emoji/v2"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// commonEmoji are offered in a message's menu, and come first in the picker.
const commonEmoji = state.QuickEmoji + "🙏🔥🚀🤔😮😢👎"

// lightTone is the skin tone that static/emoji.js replaces with the user's choice.
const lightTone = "\U0001f3fb"

// emojiFile is the content of emoji.json.
type emojiFile struct {
	Common     []string        `json:"common"`
	Categories []emojiCategory `json:"categories"`
}

// emojiCategory is a section of the picker.
type emojiCategory struct {
	Name  string        `json:"name"`
	Icon  string        `json:"icon"`
	Emoji []listedEmoji `json:"emoji"`

	firstRune string // the ranges of a character class; an emoji belongs to the first category that matches
}

type listedEmoji struct {
	Symbol string   `json:"symbol"`          // with all its variation selectors
	Toned  string   `json:"toned,omitempty"` // the form with lightTone, if there is one
	Names  []string `json:"names"`           // shortest first
}

// foundEmoji is the result of the picker's search.
type foundEmoji struct {
	Query   string
	Symbols []string
}

// emojiCategories returns the empty categories. The library has none, but Unicode keeps similar emoji together.
func emojiCategories() []emojiCategory {
	return []emojiCategory{
		{Name: "Smileys", Icon: "😀", firstRune: "😀-🙄🤐-🤗🤠-🤥🤧-🤯🥰-🥶🥸-🥺🧐🫠-🫩☹☺🙈-🙊👹-👻👽-💀💩❣❤💋💌💓-💟🖤🤍🤎🧡🩵-🩷💢💤-💦💨💫-💭💯"},
		{Name: "People", Icon: "👋", firstRune: "👀-👐☝✊-✍🖐-🖖🤌🤏🤘-🤟🫰-🫸💪🙅-🙏👣-👸👼💁-💃💅-💇💏💑🎅⛹🏂-🏄🏇🏊-🏌🕴🕵🕺🗣🚣🚴-🚶🛀🛌🤦🤰-🤾🥷🦴-🦹🦻🦾🦿🧌-🧠🫀-🫆🫦"},
		{Name: "Animals and nature", Icon: "🌿", firstRune: "🐀-🐿🦀-🦮🕊🕷🕸🪰-🪿🫎🫏🌱-🌼🌾-🍄💐🥀☘🌑-🌬🌀🌈🌊☀-☄☔⚡⛄-⛈❄⭐💧🔥"},
		{Name: "Food and drink", Icon: "🍎", firstRune: "🍅-🍿🌭-🌰🌽🎂🥂-🥄🥐-🥯🧀-🧋🫐-🫜☕"},
		{Name: "Activities", Icon: "⚽", firstRune: "⚽⚾🎀-🎗🎟🎣🎨🎫🎭-🎴🎽-🏀🏅-🏉🏏-🏓🏸🤿🥅-🥏🧧-🧩🪀-🪆♟⛳⛷⛸✨"},
		{Name: "Travel and places", Icon: "🚗", firstRune: "🚀-🚨🚲🛣-🛼🏍🏎✈⚓🌁-🌐🏔-🏰⛩-⛽🎠-🎢🎪🗺-🗿"},
		{Name: "Objects", Icon: "💡", firstRune: "🎙-🎥🎧-🎼🏷-🏺👑-💎💡💣💰💳-📚📜-📲📷-📿🔇-🔗🔦-🔮🕯-🗳🚪🚬🚽🚿🛁🛋-🛏🛒🛠-🛢🤿-🫿⌚⌛⌨⏰-⏳☎⚒-⚙⛏-⛓✂✉✏✒"},
		{Name: "Flags", Icon: "🏁", firstRune: `\x{1f1e6}-\x{1f1ff}🏁🏳🏴🚩`},
		{Name: "Symbols", Icon: "🔣", firstRune: `\x00-\x{10ffff}`},
	}
}

// emojiList returns the JSON for static/emoji.js.
func emojiList() ([]byte, error) {
	byReaction := map[string]listedEmoji{}
	for name, symbol := range emoji.CodeMap() {
		symbol = strings.TrimSpace(symbol)
		key, ok := comms.ParseEmoji(symbol)
		entry, plain := byReaction[key], strings.ReplaceAll(symbol, "\ufe0f", "")
		switch {
		case !ok:
			continue
		case plain == key:
			entry.Names = append(entry.Names, strings.ToLower(strings.Trim(name, ":")))
			entry.Symbol = slices.MaxFunc([]string{entry.Symbol, symbol}, compareLength)
		case strings.ReplaceAll(plain, lightTone, "") == key:
			entry.Toned = slices.MaxFunc([]string{entry.Toned, symbol}, compareLength)
		}
		byReaction[key] = entry
	}
	categories, keys := emojiCategories(), slices.SortedFunc(maps.Keys(byReaction), compareEmoji)
	for i, category := range categories {
		belongs := regexp.MustCompile("^[" + category.firstRune + "]")
		for _, key := range keys {
			if entry := byReaction[key]; entry.Symbol != "" && belongs.MatchString(key) {
				slices.SortFunc(entry.Names, compareLength)
				entry.Names = slices.Compact(entry.Names)
				categories[i].Emoji = append(categories[i].Emoji, entry)
				delete(byReaction, key)
			}
		}
	}
	return json.Marshal(emojiFile{strings.Split(commonEmoji, ""), categories})
}

func compareLength(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) }

// compareEmoji orders the emoji of a category by code point, except that faces and hands come first.
func compareEmoji(a, b string) int {
	group := func(symbol string) int {
		switch r, _ := utf8.DecodeRuneInString(symbol); {
		case r >= '😀' && r <= '🙄', r >= '👆' && r <= '👐':
			return 0
		case r >= '🤌' && r <= '🤯', r >= '🥰' && r <= '🥺':
			return 1
		case r >= '🌀':
			return 2
		}
		return 3
	}
	return cmp.Or(group(a)-group(b), strings.Compare(a, b))
}
