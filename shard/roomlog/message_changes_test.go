package roomlog

import (
	"testing"

	"positivity-exchange/comms"
)

func TestRetains(t *testing.T) {
	post := func(text string) Record { return Record{Kind: KindMessage, Seq: 1, Content: text} }
	edit := func(text string) Record { return post("first").WithText(text) }
	liked := func(r Record, users ...string) Record {
		for _, user := range users {
			r, _ = r.WithReaction(comms.Reaction{Seq: 1, Emoji: "👍"}, user, true, 2)
		}
		return r
	}
	to := comms.Answer{User: "bob", Seq: 7}
	reply := Record{Kind: KindAnswer, Seq: 9, Content: comms.JoinContent(to.Content("Yes"), to.Fields())}
	for name, c := range map[string]struct {
		former, now Record
		want        bool
	}{
		"extended":               {post("Well"), edit("Well, yes"), true},
		"extended reply":         {reply, reply.WithText("Yes, gladly"), true},
		"cursor":                 {edit("Well ▉"), edit("Well, yes"), true},
		"ellipsis":               {edit("Well…"), edit("Well, yes"), true},
		"three dots":             {edit("Well..."), edit("Well, yes"), true},
		"closing fence":          {edit("```\nx :=▌\n```"), edit("```\nx := 1\n```"), true},
		"placeholder":            {post("Thinking…"), edit("Well"), false},
		"shortened":              {post("the key is 1234"), edit("the key is"), false},
		"changed in the middle":  {post("a 1234 b"), edit("a b and more"), false},
		"another ending":         {post("pass!"), edit("pass word"), false},
		"text before the cursor": {edit("a 1234 ▉"), edit("a ▉"), false},
		"deleted":                {post("Well"), edit(""), false},
		"prefix of the notice":   {post("(del"), edit(""), false},
		"already deleted":        {edit(""), edit(""), true},
		"reaction added":         {liked(post("a"), "ada"), liked(edit("a b"), "ada", "bob"), true},
		"reaction removed":       {liked(post("a"), "ada", "bob"), liked(edit("a b"), "ada"), false},
		"last reaction removed":  {liked(post("a"), "ada"), edit("a b"), false},
		"topic":                  {Record{Kind: KindTopic, Content: "a"}, edit("a b"), false},
		"undecodable":            {Record{Kind: KindChanged, Content: "?"}, edit("a b"), false},
	} {
		if got := c.now.Retains(&c.former); got != c.want {
			t.Errorf("%s: Retains = %t, want %t", name, got, c.want)
		}
	}
}
