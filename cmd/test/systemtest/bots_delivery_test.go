package systemtest

import (
	"context"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/coder/websocket"

	"positivity-exchange/client/bot"
)

// readSocket opens the bot's WebSocket, and returns its first posted event, or "" if the connection ends. onPing
// replaces the response to pings.
func (team *botTeam) readSocket(onPing func(net.Conn)) string {
	var raw net.Conn
	transport := &http.Transport{DialContext: func(_ context.Context, network, addr string) (_ net.Conn, err error) {
		raw, err = net.Dial(network, addr)
		return raw, err
	}}
	ctx := testContext(team.t)
	socket, _, err := websocket.Dial(ctx, team.url+"/api/v4/websocket", &websocket.DialOptions{
		HTTPClient: &http.Client{Transport: transport},
		HTTPHeader: http.Header{"Authorization": {"Bearer " + team.token}},
		OnPingReceived: func(context.Context, []byte) bool {
			onPing(raw)
			return false
		},
	})
	team.must(err)
	defer socket.CloseNow()
	for {
		if _, frame, err := socket.Read(ctx); err != nil || strings.Contains(string(frame), `"event":"posted"`) {
			return string(frame)
		}
	}
}

func TestSocketDeliversOnlyToAClientThatAnswersPings(t *testing.T) {
	t.Parallel()
	team := startBotTeam(t)
	team.say("general", 0, "@helpbot wake up")
	if got := team.readSocket(func(raw net.Conn) { raw.Close() }); got != "" {
		t.Errorf("a client that answers no ping got %s, want nothing", got)
	}
	emptyPong := []byte{0x8a, 0x80, 0, 0, 0, 0} // as Mattermost's Go client sends it
	if got := team.readSocket(func(raw net.Conn) { raw.Write(emptyPong) }); !strings.Contains(got, "wake up") {
		t.Errorf("the next connection got %q, want the mention", got)
	}
}

func TestBotThatLeavesARoomGetsNoMentionTwice(t *testing.T) {
	t.Parallel()
	team, texts := startBotTeam(t), make(chan string, 10)
	team.follow(team.token, bot.InboxOptions{}, func(b *bot.Bot, e bot.Event) (err error) {
		if e.Text == "@helpbot leave" {
			err = b.Exit(t.Context(), e.Room)
		}
		texts <- e.Text
		return err
	})
	// The second room's event shows that the inbox has read the departure from the first.
	for _, m := range []bot.Message{
		{Room: "general", Text: "@helpbot leave"},
		{Room: team.createRoom("other"), Text: "@helpbot here"},
		{Room: "general", Text: "@helpbot return"},
	} {
		team.say(m.Room, 0, m.Text)
		await(t, m.Text, func() bool { return len(texts) > 0 })
		if got := <-texts; got != m.Text {
			t.Fatalf("got %q, want %q", got, m.Text)
		}
	}
}
