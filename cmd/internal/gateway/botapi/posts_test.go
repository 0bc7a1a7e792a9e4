package botapi

import (
	"encoding/json"
	"strings"
	"testing"

	"positivity-exchange/client/bot"
	"positivity-exchange/client/markup"
)

func TestListingKeepsWithinItsBytes(t *testing.T) {
	messages := func(yield func(bot.Message, error) bool) {
		for _, text := range []string{"a", "b", "cccccccc", "d", "e"} {
			if !yield(bot.Message{Text: text}, nil) {
				return
			}
		}
	}
	for limit, want := range map[int]string{1: "a", 9: "ab", 16: "abcccccccc"} {
		l := listing[string]{convert: func(m bot.Message) (string, error) { return m.Text, nil }, maxItems: 9, maxBytes: limit}
		if err := l.take(messages); err != nil || strings.Join(l.items, "") != want {
			t.Errorf("%d bytes: got %q, %v; want %q", limit, l.items, err, want)
		}
	}
}

func TestEditKeepsWhatItOmits(t *testing.T) {
	former, _ := composeText("", new("alert"), []byte(`{"attachments":[{"text":"firing"}]}`))
	for body, want := range map[string]string{
		`{}`: "alert\nfiring",
		`{"message":"\u001b[31ma\u001b[0m\r\nb","props":null}`: "a\nb\nfiring",
		`{"message":""}`:                                  "firing",
		`{"message":"alert\nfiring again"}`:               "alert\nfiring again",
		`{"props":{"attachments":[{"text":"resolved"}]}}`: "alert\nresolved",
		`{"props":{}}`:                                    "alert",

		`{"message":"alert\nfiring","props":{"from_bot":"true"}}`:             "alert\nfiring",
		`{"message":"alert\nfiring","props":{"attachments":[{"text":"ok"}]}}`: "alert\nok",
		`{"message":"alert\nfiring\nmore","props":{"attachments":[]}}`:        "alert\nmore",
		`{"message":"firing","props":{"attachments":[]}}`:                     "firing",
		`{"props":{"attachments":[{"text":"api"},{"text":"alert"}]}}`:         "alert\napi\nalert",
	} {
		var edit struct {
			Message *string
			Props   json.RawMessage
		}
		_ = json.Unmarshal([]byte(body), &edit)
		got, err := composeText(former, edit.Message, edit.Props)
		if withoutMark(got) != want || markup.Clean(got) != want {
			t.Errorf("%s: got %q, %v; want %q", body, got, err, want)
		}
	}
}

func FuzzComposedTextSplitsAgain(f *testing.F) {
	f.Add("\na\r\n\u2060b\n", `{"attachments":[{"text":"\u2060c"}]}`)
	f.Fuzz(func(t *testing.T, message, props string) {
		text, _ := composeText("", &message, []byte(props))
		if got, _ := splitText(text); got != cleanText(message) {
			t.Errorf("got %q, want %q", got, cleanText(message))
		}
	})
}
