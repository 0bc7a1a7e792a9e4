package comms

import (
	"errors"
	"strings"
	"testing"
)

func TestParseReply(t *testing.T) {
	to := Answer{"ada", 1234}
	for _, c := range []struct {
		content string
		fields  Fields
		text    string // "" if the record is not a reply
	}{
		{"ada #1234: yes: #1234: 2", to.Fields(), "yes: #1234: 2"},
		{"ada #1234: yes", to.Fields().WithChange(ChangeEdited), "yes"},
		{"ada #1234: yes", "", ""},
		{"ada #1235: yes", to.Fields(), ""},
		{"Ada #1234: yes", to.Fields(), ""},
		{"ada #1234:  ", to.Fields(), ""},
		{"ada #1234: yes", `"answers":"1234"`, ""},
		{"ada #0: yes", `"answers":0`, ""},
		{DeletedWords, Fields("").WithChange(ChangeDeleted), ""},
	} {
		got, text, ok := Record{Content: c.content, Fields: c.fields}.Answer()
		if ok != (c.text != "") || ok && (got != to || text != c.text) || !ok && text != c.content {
			t.Errorf("%q with %s: %+v, %q, %v", c.content, c.fields, got, text, ok)
		}
	}
}

// The new text may or may not repeat the reply prefix.
func TestEditedReplyStaysReply(t *testing.T) {
	to := Answer{"ada", 7}
	answer := Record{Content: to.Content("yes"), Fields: to.Fields()}
	for _, text := range []string{"no", to.Content("no")} {
		edited := answer.WithText("maybe").WithText(text)
		if got, says, ok := edited.Answer(); got != to || says != "no" || !ok || edited.Fields.Change() != ChangeEdited {
			t.Errorf("an edit to %q gives %+v", text, edited)
		}
	}
	if got := answer.WithText(""); got.Content != DeletedWords || got.Fields.Change() != ChangeDeleted {
		t.Errorf("deleted it is %+v", got)
	}
}

// Clients without reply support display the content unchanged. Replies do not take the shard's fast path.
func TestReplyContentMustNameOriginal(t *testing.T) {
	for content, good := range map[string]bool{"ada #7: yes": true, "yes": false, "ada #8: yes": false, "ada #7: ": false} {
		line := AppendCommand(nil, SendMessage{Room: "go", ID: "x.1", Content: content, Answers: 7})
		_, err := DecodeCommand(line)
		var refused *Error
		if errors.As(err, &refused); (err == nil) != good || err != nil && refused.Code != CodeBadField {
			t.Errorf("%s: %v", strings.TrimSpace(string(line)), err)
		}
		if _, ok := ViewSend(line); ok {
			t.Errorf("the fast path accepted the reply %s", line)
		}
	}
}

func FuzzReply(f *testing.F) {
	f.Add("ada #7: yes", `"answers":7`, "no")
	f.Add("ada #7: yes", `"answers":7,"changed":"edited"`, "ada #7: no")
	f.Fuzz(func(t *testing.T, content, fields, text string) {
		r := Record{Content: content, Fields: Fields(fields)}
		to, says, ok := r.Answer()
		if ok && to.Content(says) != content {
			t.Errorf("%q says %q to %+v", content, says, to)
		}
		if again, _, still := r.WithText(text).Answer(); ok && !IsBlank(text) && (again != to || !still) {
			t.Errorf("edited to %q it answers %+v, not %+v", text, again, to)
		}
	})
}
