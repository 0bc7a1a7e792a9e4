package comms

import (
	"slices"
	"strings"
	"testing"
)

func TestParseEmojiAcceptsOneEmoji(t *testing.T) {
	for text, want := range map[string]string{
		"👍": "👍", " 👍 ": "👍", "👍🏽": "👍", "❤️": "❤", "❤": "❤", "✓": "✓", "☑️": "☑", "1️⃣": "1⃣", "#️⃣": "#⃣", "🇩🇪": "🇩🇪",
		"👩‍💻": "👩‍💻", "👩🏽‍💻": "👩‍💻", "👨‍👩‍👧‍👦": "👨‍👩‍👧‍👦", "👩‍❤️‍💋‍👨": "👩‍❤‍💋‍👨", "🏴󠁧󠁢󠁳󠁣󠁴󠁿": "🏴󠁧󠁢󠁳󠁣󠁴󠁿", "🏳️‍🌈": "🏳‍🌈", "🫠": "🫠",
		"": "", "lgtm": "", "+1": "", ":thumbsup:": "", "1": "", "👍👍": "", "👍 ok": "", "🏽": "", "\u200d": "", "👍\u200d": "", "\u2800": "", "│": "", "é": "", "\x00": "", "\xff": "",
		strings.Repeat("👍\u200d", 4) + "👍": "",
	} {
		if got, ok := ParseEmoji(text); ok != (want != "") || ok && got != want {
			t.Errorf("%q: got %q, %v, want %q", text, got, ok, want)
		}
	}
}

func TestCheckFactValidatesReactions(t *testing.T) {
	for fact, code := range map[Fact]string{
		Reaction{Seq: 7, Emoji: "👍"}.Fact():             "",
		Reaction{Seq: 7, Emoji: "👍", Back: true}.Fact(): "",
		{"m.7+👍", "yes"}:                                CodeBadField,
		{"m.7+👍🏽", ""}:                                  CodeBadField,
		{"m.7+lgtm", ""}:                                CodeBadContent,
		{"m.7+", ""}:                                    CodeBadContent,
		{"m.+👍", ""}:                                    CodeBadField,
		{"m.0+👍", ""}:                                   CodeBadField,
		{"m.7,8+👍", ""}:                                 CodeBadField,
	} {
		got := ""
		if err := CheckFact(fact); err != nil {
			got = AsError(err).Code
		}
		if got != code {
			t.Errorf("%q to %q: got %q, want %q", fact.Key, fact.Value, got, code)
		}
	}
}

func TestUserReactsOncePerEmoji(t *testing.T) {
	message := Record{Kind: KindMessage, Content: "ada #1: lunch?", Fields: Answer{Seq: 1}.Fields()}
	for _, step := range []struct {
		user, emoji string
		own, back   bool
		changes     bool
		want        string
	}{
		{"ada", "👍", true, false, true, `"answers":1,"reactions":{"👍":["ada"]}`},
		{"ada", "👍", true, false, false, `"answers":1,"reactions":{"👍":["ada"]}`},
		{"bob", "👍", false, false, true, `"answers":1,"reactions":{"👍":["ada","bob?"]}`},
		{"bob", "👍", false, false, false, `"answers":1,"reactions":{"👍":["ada","bob?"]}`},
		{"bob", "👀", false, false, true, `"answers":1,"reactions":{"👍":["ada","bob?"],"👀":["bob?"]}`},
		{"ada", "👍", false, true, false, `"answers":1,"reactions":{"👍":["ada","bob?"],"👀":["bob?"]}`}, // a guest under ada's name
		{"bob", "👍", true, false, true, `"answers":1,"reactions":{"👍":["ada","bob"],"👀":["bob?"]}`},   // bob has since registered the name
		{"bob", "👀", true, true, true, `"answers":1,"reactions":{"👍":["ada","bob"]}`},
		{"ada", "👍", true, true, true, `"answers":1,"reactions":{"👍":["bob"]}`},
		{"ada", "👍", true, true, false, `"answers":1,"reactions":{"👍":["bob"]}`},
		{"bob", "👍", true, true, true, `"answers":1`},
	} {
		after, changes := message.WithReaction(Reaction{Seq: 2, Emoji: step.emoji, Back: step.back}, step.user, step.own, 0)
		if changes != step.changes || string(after.Fields) != step.want || after.Content != message.Content {
			t.Errorf("%+v: got %v, %s", step, changes, after.Fields)
		}
		message = after
	}
}

func TestEditKeepsAndDeletionRemovesReactions(t *testing.T) {
	message, _ := Record{Kind: KindMessage, Content: "lunch?"}.WithReaction(Reaction{Seq: 2, Emoji: "👍"}, "bob", true, 9)
	edited := message.WithText("dinner?").WithText("tea?")
	if got := edited.Fields.Reactions(); edited.Fields.Change() != ChangeEdited || edited.Fields.Reacted() != 9 || len(got) != 1 || got[0].Emoji != "👍" || !slices.Equal(got[0].Users, []string{"bob"}) {
		t.Errorf("edited: %s", edited.Fields)
	}
	if deleted := edited.WithText(""); deleted.Fields != Fields("").WithChange(ChangeDeleted) {
		t.Errorf("deleted: %s", deleted.Fields)
	}
}

func FuzzReactions(f *testing.F) {
	f.Add("m.7+👍", `"reactions":{"👍":["ada","bob?"]}`)
	f.Add("m.7-lgtm", `"answers":1,"reactions":{"\u0041":5,"":[[],"\""],"x":{}}`)
	f.Add("m.+", `"reactions":["👍"]`)
	f.Fuzz(func(t *testing.T, key, fields string) {
		to, reacts := Fact{Key: key}.Reaction()
		if reacts && to.Fact().Key != key {
			t.Errorf("%q reacts with %+v", key, to)
		}
		if emoji, ok := ParseEmoji(to.Emoji); ok {
			if again, ok := ParseEmoji(emoji); !ok || again != emoji {
				t.Errorf("%q becomes %q", emoji, again)
			}
		}
		after, _ := Record{Fields: Fields(fields)}.WithReaction(Reaction{Seq: 1, Emoji: "👍"}, "ada", true, 9)
		for _, one := range after.Fields.Reactions() {
			for _, user := range one.Users {
				if !isValidName(strings.TrimSuffix(user, GuestSign), MaxUserName) {
					t.Errorf("%q has reacted", user)
				}
			}
		}
	})
}
