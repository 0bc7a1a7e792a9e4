package tui

import (
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

func TestPrivateRoomsAreShownByShortName(t *testing.T) {
	const board = "board~k3f9q2x7"
	a, s := newTestApp(t, 80, 24, chatState().Apply(client.Joined{Room: board}).Apply(client.Joined{Room: "ada+bob"}).Open(board))
	defer s.Fini()
	for _, room := range []string{board, "ada+bob"} {
		a.st = a.st.Open(room)
		a.goTo("1")
		a.chat.Search().Open(chat.InRoom)
		a.draw()
		shown := dump(s) + a.st.Notice
		a.chat.Search().End()
		if label := a.st.Label(room); strings.Contains(shown, room) || !strings.Contains(shown, "search "+label) || !strings.Contains(shown, label+" has no messages yet") {
			t.Errorf("%s is not called %s:\n%s", room, label, shown)
		}
	}
}

// TestRejectedDirectMessageIsListedAsNotSent covers an input line that already has a draft.
func TestRejectedDirectMessageIsListedAsNotSent(t *testing.T) {
	a, _ := newOfflineApp(t, "go", "nowhere:1")
	a.typed("a draft")
	a.applyChoice(state.Choice{Name: "/msg"})
	a.typed("bbo are you there?\nit is ur")
	unknown := &client.RefusedError{Code: comms.CodeNotAllowed, Message: "nobody has claimed the name bbo"}
	a.applySessionEvent(client.Left{Room: "ada+bbo", Err: unknown})
	if a.st.Notice != "nobody has claimed the name bbo" {
		t.Errorf("the notice is %q", a.st.Notice)
	}
	a.typed("gent\n")
	if r := a.st.Current(); r.Name != "go" || r.Draft.String() != "a draft" || len(r.Waiting) > 0 {
		t.Errorf("in #%s, with %q, waiting is %+v", r.Name, r.Draft.String(), r.Waiting)
	}
	a.typed("/retry\n")
	if got := a.st.Draft().String(); got != "are you there?\nit is urgent" {
		t.Errorf("/retry brings %q", got)
	}
}
