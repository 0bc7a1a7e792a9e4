package tui

import (
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/term"
)

// TestHowOthersComeIn: the command works where it is to be typed.
func TestHowOthersComeIn(t *testing.T) {
	own := []net.Addr{ipNet("127.0.0.1/8"), ipNet("fe80::1/64"), ipNet("172.17.0.1/16"), ipNet("192.168.1.5/24"), ipNet("10.0.0.7/8")}
	for name, c := range map[string]struct {
		opts    Options
		routers string
		own     []net.Addr
		want    string
	}{
		"px up": {Options{RunsCluster: true}, "127.0.0.1:8080", own,
			"On this computer, others come in with px client --user NAME · For other computers, start px up --listen 192.168.1.5:8080 here, and there px client --router 192.168.1.5:8080"},
		"px up without a network":         {Options{RunsCluster: true}, "127.0.0.1:8080", own[:2], "On this computer, others come in with px client --user NAME"},
		"px up at another port":           {Options{RunsCluster: true, Command: "./px"}, "127.0.0.1:9000", nil, "On this computer, others come in with ./px client --user NAME --router 127.0.0.1:9000"},
		"px up for other computers":       {Options{RunsCluster: true}, "192.168.1.5:8080", own, "Others come in with px client --router 192.168.1.5:8080"},
		"px up --public":                  {Options{RunsCluster: true, Public: "chat.example.org:80"}, "127.0.0.1:8080", own, "Others come in with px client --router chat.example.org:80"},
		"with a certificate":              {Options{RunsCluster: true, Trust: profile.TrustSystem}, "chat.example.org:80", own, "Others come in with px client --router chat.example.org:80 --tls"},
		"with a certificate of one's own": {Options{Trust: "/etc/px/ca.pem"}, "10.0.0.7:80", own, "Others come in with px client --router 10.0.0.7:80 --tls-ca ca.pem, and a copy of /etc/px/ca.pem as ca.pem"},
		"certificates on this computer":   {Options{RunsCluster: true, Trust: "/ca.pem"}, "localhost:8080", own, "On this computer, others come in with px client --user NAME --tls-ca /ca.pem"},
		"px client":                       {Options{Command: "go run ./cmd/px"}, "localhost", own, "On this computer, others come in with go run ./cmd/px client --user NAME"},
		"px up --ssh":                     {Options{RunsCluster: true, SSH: "192.168.1.5:2222"}, "192.168.1.5:8080", own, "Others come in with ssh -p 2222 NAME@192.168.1.5 or px client --router 192.168.1.5:8080"},
		"SSH on all addresses":            {Options{RunsCluster: true, SSH: "[::]:22"}, "127.0.0.1:8080", own, "Others come in with ssh NAME@192.168.1.5 · On this computer, others come in with px client --user NAME"},
		"SSH on loopback":                 {Options{RunsCluster: true, SSH: "127.0.0.1:2222"}, "127.0.0.1:8080", nil, "On this computer, others come in with ssh -p 2222 NAME@127.0.0.1 or px client --user NAME"},
		"over SSH":                        {Options{Terminal: &term.Terminal{}, SSH: "[::1]:2222"}, "10.0.0.7:80", own, "Others come in with ssh -p 2222 NAME@::1"},
		"a local path to px":              {Options{Command: "./px"}, "10.0.0.7:80", own, "Others come in with px client --router 10.0.0.7:80"},
		"some of several":                 {Options{}, "localhost:1,s2:8080", own, "Others come in with px client --router localhost:1,s2:8080"},
	} {
		if got := accessInstructions(c.opts, c.routers, c.own); got != c.want {
			t.Errorf("%s: got\n%s\nwant\n%s", name, got, c.want)
		}
	}
}

func ipNet(text string) net.Addr {
	ip, network, _ := net.ParseCIDR(text)
	return &net.IPNet{IP: ip, Mask: network.Mask}
}

// TestAGuestIsToldWhatThatMeans, and gets a name of their own without a new start.
func TestAGuestIsToldWhatThatMeans(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "general")
		f.GiveNames("A", map[string]string{})
		a, shown := visit(t, f, t.TempDir(), "/connect\n", "\x7f\n")
		if got := shown(); !strings.Contains(got, "You are a guest this time, as") || !strings.Contains(got, "Type here, and press Enter") || a.session.Own() {
			t.Errorf("as a guest:\n%s", got)
		}
		a.typed("/connect\nbob\n")
		a.until(t, "bob is told", func() bool { return strings.Contains(shown(), "bob is your name from now on") })
		if got := shown(); !a.session.Own() || strings.Contains(got, "You are a guest") {
			t.Errorf("as bob:\n%s", got)
		}
		a.leave(t)
	})
}

// TestAnotherServerThanTheLast is named if that one answers, and the last one does not.
func TestAnotherServerThanTheLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		last, f := chattest.ServeInBubble(t, "general"), chattest.ServeInBubble(t, "general")
		home := t.TempDir()
		a, _ := visit(t, last, home)
		a.leave(t)
		a, _ = visiting(t, "general", "")
		for _, v := range []string{"XDG_STATE_HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME"} {
			t.Setenv(v, home)
		}
		a.persist.name, a.opts.Routers, a.opts.Dial, a.opts.FallbackRouter = "", []string{last.Addr()}, f.Dial, f.Addr()
		a.st = state.State{Now: noon, Connect: state.Connect{Router: lineedit.NewInput(last.Addr()), Name: lineedit.NewInput("ada")}}
		a.start(last.Addr(), "ada")
		isNamed := func() bool {
			return slices.ContainsFunc(a.st.Current().Lines, func(l state.Line) bool { return strings.Contains(l.DisplayText(), "/connect "+f.Addr()+" goes there") })
		}
		a.until(t, "it is named", isNamed)
		a.st.Page = state.PageConnect // as for somebody who was never there
		a.loginFailed(errors.New("nobody answers"))
		a.until(t, "the page names it, too", func() bool { return a.st.Connect.Router.String() == f.Addr() })
		a.st.Page = state.PageChat
		a.typed("/connect " + f.Addr() + "\n\n")
		a.until(t, "there", func() bool { return a.session != nil && a.st.Current().Joined })
		a.leave(t)
	})
}

// TestAMistypedNameIsGivenBack, and another one asked for. What was begun under it comes along.
func TestAMistypedNameIsGivenBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "general")
		f.GiveNames("A", map[string]string{})
		a, shown := visit(t, f, t.TempDir())
		a.typed("/unclaim\n")
		a.until(t, "it is free", func() bool { return a.st.Page == state.PageConnect })
		if got := shown(); !strings.Contains(got, "ada is free again. Which name will you use?") || profile.LastUser() != "" || len(f.Owners) != 0 {
			t.Errorf("%q is kept, and the page says\n%s", profile.LastUser(), got)
		}
		a.typed("eda\n")
		a.until(t, "eda is told", func() bool { return strings.Contains(shown(), "eda is your name from now on") })
		a.leave(t)
	})
}

// TestATextBecomesNoName, if it is typed while a name is being given back.
func TestATextBecomesNoName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "general")
		f.GiveNames("A", map[string]string{})
		a, shown := visit(t, f, t.TempDir())
		a.typed("/unclaim\nthan")
		a.until(t, "it is free", func() bool { return a.st.Page == state.PageConnect })
		a.typed("ks\n")
		if got := shown(); a.st.Connect.Busy || !a.st.Connect.Name.Empty() || !strings.Contains(got, "Which name will you use?") {
			t.Errorf("the page says\n%s", got)
		}
		a.typed("eda\n")
		a.until(t, "eda is told", func() bool { return strings.Contains(shown(), "eda is your name from now on") })
		a.leave(t)
	})
}
