package systemtest

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/coder/websocket"

	"positivity-exchange/client/bot"
	"positivity-exchange/client/query"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// counts returns the messages of a list of posts, each with its reply_count.
func (o apiObject) counts() string {
	var posts []string
	for _, id := range o.Order {
		count := "none"
		if replies := o.Posts[id].Replies; replies != nil {
			count = fmt.Sprint(*replies)
		}
		posts = append(posts, o.Posts[id].Message+":"+count)
	}
	return strings.Join(posts, " ")
}

func TestAPICountsAndCollapsesThreads(t *testing.T) {
	t.Parallel()
	api := newSpecifiedAPI(startBotTeam(t))
	room := api.createRoom("threads")
	root := api.say(room, 0, "root")
	deleted := api.say(room, root.Seq, "deleted")
	api.say(room, 0, "alone")
	api.say(room, deleted.Seq, "first")
	last := api.say(room, root.Seq, "last")
	api.must(api.ada.SetReaction(t.Context(), room, last.Seq, "👍", true))
	api.must(api.ada.Delete(t.Context(), room, deleted.Seq))

	all := api.call(200, "GET channels/{channel_id}/posts", "", room)
	api.check("all posts", all.counts(), "last:2 first:2 alone:0 root:2")
	api.check("the root of a reply", all.Posts[all.Order[1]].RootID, all.Order[3])
	for query, want := range map[string]string{
		"per_page=1":            "last:2",
		"collapsedThreads=true": "alone:0 root:2",
		"collapsedThreads=true&per_page=1&page=1": "root:2",
		"collapsedThreads=false&per_page=2":       "last:2 first:2",
	} {
		api.check(query, api.call(200, "GET channels/{channel_id}/posts?"+query, "", room).counts(), want)
	}
	thread := api.call(200, "GET posts/{post_id}/thread?direction=down", "", all.Order[0])
	api.check("the thread", thread.counts(), "last:2 root:2 first:2")
	api.check("one post", *api.call(200, "GET posts/{post_id}", "", all.Order[3]).Replies, 2)

	found := api.call(200, "POST teams/{team_id}/posts/search", `{"terms":"last"}`, "px")
	api.check("a search", found.counts(), "last:none")
	api.check("a match", fmt.Sprint(found.Posts[all.Order[0]].RootID, strings.Contains(found.body, "emoji_name")), all.Order[3]+"true")
}

// The long replies fill a response before its limit of records.
func TestThreadIsReadForwardsInPages(t *testing.T) {
	testlevel.System(t)
	t.Parallel()
	team := startBotTeam(t)
	root := team.say("general", 0, "root")
	var replies []uint64
	for i := range 12 {
		replies = append(replies, team.say("general", root.Seq, fmt.Sprint(i, strings.Repeat("x", comms.MaxContent-100))).Seq)
	}
	for _, limit := range []int{1, 5, 12, comms.MaxPage} {
		for _, skip := range []int{0, 4, 12} {
			q := comms.SearchRoom{Room: "general", Text: "x", Thread: replies[7], Limit: limit, After: root.Seq + uint64(skip)}
			var got []uint64
			for rec, err := range query.RepliesAfter(t.Context(), team.ada.Session, q) {
				team.must(err)
				got = append(got, rec.Seq)
			}
			if !slices.Equal(got, replies[skip:]) {
				t.Errorf("pages of %d after %d replies: got %v, want %v", limit, skip, got, replies[skip:])
			}
		}
	}
	page, err := team.ada.Search(t.Context(), comms.SearchRoom{Room: "general", Text: "x", Thread: root.Seq, Limit: 2, After: replies[2]})
	if err != nil || page.Skipped != replies[5] || page.Records[0].Seq != replies[4] {
		t.Errorf("got a page that skips from %d, and %v; want %d", page.Skipped, err, replies[5])
	}
}

func TestSocketReportsAGap(t *testing.T) {
	t.Parallel()
	team, ctx := startBotTeam(t), testContext(t)
	room := team.createRoom("loop", "helpbot")
	team.follow(team.newToken(team.ada, "otherbot"), bot.InboxOptions{}, func(b *bot.Bot, e bot.Event) error {
		for range 25 {
			if _, err := b.Post(ctx, bot.Draft{Room: room, Thread: e.Seq, Text: "@helpbot again"}); err != nil {
				return err
			}
		}
		return nil
	})
	header := http.Header{"Authorization": {"Bearer " + team.token}}
	socket, _, err := websocket.Dial(ctx, team.url+"/api/v4/websocket", &websocket.DialOptions{HTTPHeader: header})
	team.must(err)
	defer socket.CloseNow()
	team.say(room, 0, "@otherbot go")
	for frame := []byte(nil); !strings.Contains(string(frame), `"event":"gap"`); {
		_, frame, err = socket.Read(ctx)
		team.must(err)
	}
}

func TestBotFindsALongMessageOnceByAnyPart(t *testing.T) {
	t.Parallel()
	team := startBotTeam(t)
	text := "alpha " + strings.Repeat("a.b filler ", comms.MaxContent/4) + "omega"
	team.say("general", 0, text)
	for _, words := range []string{"alpha", "filler", "omega", "a.b", "from:ada"} {
		found, err := team.bob.Find(t.Context(), []string{"general"}, words, 5)
		if err != nil || len(found) != 1 || found[0].Text != text {
			t.Errorf("%s: got %d messages and %v, want the whole message", words, len(found), err)
		}
	}
}
