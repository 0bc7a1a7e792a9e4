package web

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/kyokomi/emoji/v2"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// commonEmoji are offered in a message's menu, and come first in the picker.
const commonEmoji = state.QuickEmoji + "🙏🔥🚀🤔😮😢👎"

// emojiList returns the JSON for static/emoji.js: each emoji with its names, shortest first. Skin tones are omitted,
// because reactions have none.
func emojiList() ([]byte, error) {
	names := map[string][]string{} // by the emoji as a reaction
	written := map[string]string{} // the form with all its variation selectors
	for name, symbol := range emoji.CodeMap() {
		symbol = strings.TrimSpace(symbol)
		key, ok := comms.ParseEmoji(symbol)
		if ok && key == strings.ReplaceAll(symbol, "\ufe0f", "") {
			names[key] = append(names[key], strings.ToLower(strings.Trim(name, ":")))
			written[key] = slices.MaxFunc([]string{written[key], symbol}, compareLength)
		}
	}
	var list [][]string
	for _, key := range slices.SortedFunc(maps.Keys(names), compareEmoji) {
		slices.SortFunc(names[key], compareLength)
		list = append(list, append([]string{written[key]}, slices.Compact(names[key])...))
	}
	return json.Marshal(list)
}

func compareLength(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) }

// compareEmoji orders emoji for browsing. The library has no categories, but Unicode keeps similar emoji together.
func compareEmoji(a, b string) int {
	group := func(symbol string) int {
		switch r := []rune(symbol)[0]; {
		case strings.Contains(commonEmoji, symbol):
			return 0
		case r >= '😀' && r <= '🙄', r >= '🤐' && r <= '🤗', r >= '🤠' && r <= '🤯', r >= '🥰' && r <= '🥺':
			return 1 // faces
		case r >= '👆' && r <= '👐', r >= '🤘' && r <= '🤟', r >= '💓' && r <= '💟':
			return 2 // hands and hearts
		case r >= '🌀':
			return 3
		}
		return 4 // symbols and flags
	}
	return cmp.Or(group(a)-group(b), strings.Index(commonEmoji, a)-strings.Index(commonEmoji, b), strings.Compare(a, b))
}
