package tui

import (
	"testing"

	"positivity-exchange/client/tui/term"
)

func TestCommandsForCodesWorkOnOtherComputers(t *testing.T) {
	for _, c := range []struct {
		opts          Options
		routers, want string
	}{
		{Options{Terminal: &term.Terminal{}, SSH: "chat.example.org"}, "10.0.0.7:80", "ssh ada@chat.example.org"},
		{Options{Terminal: &term.Terminal{}, SSH: "127.0.0.1:2222"}, "10.0.0.7:80", "ssh -p 2222 ada@127.0.0.1"},
		{Options{Public: "chat.example.org:80"}, "127.0.0.1:8080", "px client --connect --router chat.example.org:80"},
		{Options{SSH: "10.0.0.7:2222"}, "127.0.0.1:8080", "ssh -p 2222 ada@10.0.0.7"},
		{Options{SSH: "10.0.0.7:22"}, "10.0.0.7:80", "ssh ada@10.0.0.7 or px client --connect --router 10.0.0.7:80"},
		{Options{Command: "./px"}, "127.0.0.1:9000", "./px client --connect --router 127.0.0.1:9000 (only this computer can reach the server)"},
	} {
		if got := newAccessInfo(c.opts, c.routers, nil).WithCode("ada"); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
