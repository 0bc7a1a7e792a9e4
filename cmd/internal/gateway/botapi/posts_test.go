package botapi

import (
	"testing"

	"positivity-exchange/client/bot"
)

func TestSkippedPostsAreNotKeptInMemory(t *testing.T) {
	endless := func(yield func(bot.Message, error) bool) {
		for yield(bot.Message{Seq: 1, Time: 1, Text: "x"}, nil) {
		}
	}
	all, err := readThroughPage(endless, page{skip: 100, size: 2}, 0)
	texts := ""
	for _, m := range all {
		texts += m.Text
	}
	if texts != "xxx" || err != nil {
		t.Errorf("got the texts %q, %v; want those of the page and the next post", texts, err)
	}
}
