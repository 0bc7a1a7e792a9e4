package plain

import (
	"bufio"
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/comms"
)

func TestPrivateServerOffersNoGuestLogin(t *testing.T) {
	for reason, want := range map[string]bool{
		"": true, comms.ReasonInvitation: true, comms.ReasonPrivate: false, comms.ReasonSignOn: false,
	} {
		request := chat.LoginRequest{Name: "ada", LogIn: func(context.Context, client.Options) (*client.Session, error) {
			return nil, &client.RefusedError{Code: comms.CodeNameTaken, Reason: reason, Message: "rejected"}
		}}
		var prompt string
		_, err := logInByLines(t.Context(), bufio.NewReader(strings.NewReader("")), func(s string) { prompt = s }, request)
		if !errors.Is(err, io.EOF) {
			t.Fatal(err)
		}
		if strings.Contains(prompt, "guest") != want {
			t.Errorf("reason %q: got %q, want a guest login: %t", reason, prompt, want)
		}
	}
}
