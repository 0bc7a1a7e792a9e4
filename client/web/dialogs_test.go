package web

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"testing"

	"positivity-exchange/client/state"
)

func TestEveryListedEmojiIsAReaction(t *testing.T) {
	data, err := emojiList()
	var list [][]string
	if err = errors.Join(err, json.Unmarshal(data, &list)); err != nil || len(list) < 1500 {
		t.Fatalf("%d emoji: %v", len(list), err)
	}
	if !slices.Contains(list[0], "thumbsup") {
		t.Errorf("the first emoji is %q", list[0])
	}
	seen := map[string]bool{}
	for _, entry := range list {
		symbol, ok := state.EmojiOf(entry[0])
		if !ok || seen[symbol] || len(entry) < 2 {
			t.Errorf("%q is not a reaction, is repeated, or has no name", entry)
		}
		seen[symbol] = true
	}
}

func TestRoomNameFor(t *testing.T) {
	for typed, want := range map[string]string{
		"Product Launch": "product-launch", " #Q3 / Café & Bar! ": "q3-cafe-bar", "on-call": "on-call", "a--b": "a--b", "日本語": "", "": "",
		"Straße_2": "strasse-2", "board~abcdefgh": "board-abcdefgh",
	} {
		if got := roomNameFor(typed); got != want {
			t.Errorf("%q: got %q, want %q", typed, got, want)
		}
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
