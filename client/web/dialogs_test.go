package web

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client/state"
)

func TestEveryListedEmojiIsAReaction(t *testing.T) {
	data, err := emojiList()
	var file emojiFile
	if err = errors.Join(err, json.Unmarshal(data, &file)); err != nil {
		t.Fatal(err)
	}
	seen := map[string]listedEmoji{}
	for _, category := range file.Categories {
		for _, entry := range category.Emoji {
			symbol, ok := state.EmojiOf(entry.Symbol)
			if !ok || seen[symbol].Symbol != "" || len(entry.Names) == 0 {
				t.Errorf("%q is not a reaction, is repeated, or has no name", entry)
			}
			seen[symbol] = entry
		}
		if !slices.ContainsFunc(category.Emoji, func(e listedEmoji) bool { return strings.HasPrefix(e.Symbol, category.Icon) }) {
			t.Errorf("the category %s lacks its icon", category.Name)
		}
	}
	if len(seen) < 1500 || seen["👍"].Toned != "👍"+lightTone {
		t.Errorf("got %d emoji and %q, want at least 1500, with skin tones", len(seen), seen["👍"])
	}
}

func TestPreviewCacheIsBoundedAndRemembersFailures(t *testing.T) {
	cache, downloads := newPreviewCache(), 0
	for range 2 {
		small, err := cache.get(t.Context(), previewKey{room: "go"}, func() ([]byte, error) {
			downloads++
			return []byte("not a picture"), nil
		})
		if small != nil || err != nil || downloads != 1 {
			t.Errorf("got %q and %v after %d downloads, want nothing after one", small, err, downloads)
		}
	}
	for seq := range uint64(20) {
		if cache.put(previewKey{seq: seq}, make([]byte, 1<<20)); cache.bytes > previewCacheBytes {
			t.Fatalf("the cache holds %d bytes", cache.bytes)
		}
	}
	cache.making <- struct{}{}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := cache.get(ctx, previewKey{room: "other"}, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("while another thumbnail is made: %v, want it to wait", err)
	}
}

func TestEmoticonsOpenNoList(t *testing.T) {
	for want, words := range map[bool]string{
		false: ":DD :xD :XD :xd :xDD :DDD :-D :-P :xP :PP :Dx :oo :OO :xx :33 :SS",
		true:  ":ok :+1 :-1 :zz :zzz :ox :lol :LOL :thanks :ty :zoo :100",
	} {
		for word := range strings.FieldsSeq(words) {
			if list := completionsOf(state.State{}, "well "+word).List; (len(list) > 0) != want {
				t.Errorf("%s lists %q, want a list: %t", word, list, want)
			}
		}
	}
}
