package chat

import (
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func TestBrowserGetsUsersTextUnchanged(t *testing.T) {
	const text = "register with /claim, or /register first (px status --json); see db.example:5432"
	a, _ := newOfflineFrontEnd(t, "general", "")
	a.opts.Browser, a.st.Browser = true, true
	a.Tell(text)
	if !a.hasLocalLine("general", text) {
		t.Errorf("got the lines %+v, want %q", a.st.Current().Lines, text)
	}
	a.Say("%s", text)
	if a.st.Notice != text {
		t.Errorf("got the notice %q, want %q", a.st.Notice, text)
	}
	a.showError(&client.RefusedError{Code: comms.CodeNotReady, Message: "not ready; px status may show why"})
	if want := "not ready"; a.st.Notice != want {
		t.Errorf("got the notice %q for an error, want %q", a.st.Notice, want)
	}
}

func TestLoginFormFollowsTheReasonAndNotTheWording(t *testing.T) {
	const reworded = "Acme (px status) admits members only"
	for reason, want := range map[string]string{
		comms.ReasonPrivate:    reworded,
		comms.ReasonInvitation: "this server requires an invitation",
		comms.ReasonSignOn:     "this server requires single sign-on",
	} {
		a, _ := newOfflineFrontEnd(t, "general", "")
		a.opts.Remote, a.opts.Browser, a.st.Browser = true, true, true
		refused := &client.RefusedError{Code: comms.CodeNameTaken, Reason: reason, Message: reworded}
		a.handleLoginFailure(&client.LoginError{Router: "chat.example.org:8080", Refused: refused})
		if form := a.st.Connect; form.Reason != reason || form.Error != want {
			t.Errorf("got the reason %q and the error %q, want %q and %q", form.Reason, form.Error, reason, want)
		}
	}
}
