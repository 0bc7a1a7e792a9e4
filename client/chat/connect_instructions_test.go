package chat

import (
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"positivity-exchange/client/profile"
)

func TestCommandsForCodesWorkOnOtherComputers(t *testing.T) {
	for _, c := range []struct {
		opts          Options
		routers, want string
	}{
		{Options{Remote: true, SSH: "chat.example.org"}, "10.0.0.7:80", "ssh ada@chat.example.org"},
		{Options{Remote: true, SSH: "127.0.0.1:2222"}, "10.0.0.7:80", "ssh -p 2222 ada@127.0.0.1"},
		{Options{Public: "chat.example.org:80"}, "127.0.0.1:8080", "px client --connect --router chat.example.org:80"},
		{Options{SSH: "10.0.0.7:2222"}, "127.0.0.1:8080", "ssh -p 2222 ada@10.0.0.7"},
		{Options{SSH: "10.0.0.7:22"}, "10.0.0.7:80", "ssh ada@10.0.0.7 or px client --connect --router 10.0.0.7:80"},
		{Options{Command: "./px"}, "127.0.0.1:9000", "./px client --connect --router 127.0.0.1:9000 (only this machine can reach the server)"},
	} {
		if got := newAccessInfo(&c.opts, c.routers, nil).WithCode("ada"); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestCodesComeWithACommandForTheirLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, _ := serveDirectory(t)
		a := startOnDevice(t, f, t.TempDir())
		a.opts.Web = "https://chat.example.org"
		for line, fragment := range map[string]string{"/device": "#link=ada.", "/invite-code": "#invite="} {
			if got, want := a.outputOf(line), "px client 'https://chat.example.org/"+fragment; !strings.Contains(got, want) {
				t.Errorf("%s printed %q, want %q", line, got, want)
			}
		}
	})
}

// TestAccessInstructions checks that each command works on the machine where it is to be typed.
func TestAccessInstructions(t *testing.T) {
	localAddrs := []net.Addr{ipNet("127.0.0.1/8"), ipNet("fe80::1/64"), ipNet("172.17.0.1/16"), ipNet("192.168.1.5/24"), ipNet("10.0.0.7/8")}
	for name, c := range map[string]struct {
		opts    Options
		routers string
		own     []net.Addr
		want    string
	}{
		"px up": {Options{RunsCluster: true}, "127.0.0.1:8080", localAddrs,
			"On this machine, others can connect with px client --user NAME · To accept other machines, run px up --listen 192.168.1.5:8080 here, and on those machines px client --router 192.168.1.5:8080"},
		"px up without a network":         {Options{RunsCluster: true}, "127.0.0.1:8080", localAddrs[:2], "On this machine, others can connect with px client --user NAME"},
		"px up at another port":           {Options{RunsCluster: true, Command: "./px"}, "127.0.0.1:9000", nil, "On this machine, others can connect with ./px client --user NAME --router 127.0.0.1:9000"},
		"px up for other computers":       {Options{RunsCluster: true}, "192.168.1.5:8080", localAddrs, "Others can connect with px client --router 192.168.1.5:8080"},
		"px up --public":                  {Options{RunsCluster: true, Public: "chat.example.org:80"}, "127.0.0.1:8080", localAddrs, "Others can connect with px client --router chat.example.org:80"},
		"with a certificate":              {Options{RunsCluster: true, Trust: profile.TrustSystem}, "chat.example.org:80", localAddrs, "Others can connect with px client --router chat.example.org:80 --tls"},
		"with a certificate of one's own": {Options{Trust: "/etc/px/ca.pem"}, "10.0.0.7:80", localAddrs, "Others can connect with px client --router 10.0.0.7:80 --tls-ca ca.pem, with a copy of /etc/px/ca.pem as ca.pem"},
		"certificates on this computer":   {Options{RunsCluster: true, Trust: "/ca.pem"}, "localhost:8080", localAddrs, "On this machine, others can connect with px client --user NAME --tls-ca /ca.pem"},
		"px client":                       {Options{Command: "go run ./cmd/px"}, "localhost", localAddrs, "On this machine, others can connect with go run ./cmd/px client --user NAME"},
		"px up --ssh":                     {Options{RunsCluster: true, SSH: "192.168.1.5:2222"}, "192.168.1.5:8080", localAddrs, "Others can connect with ssh -p 2222 NAME@192.168.1.5 or px client --router 192.168.1.5:8080"},
		"SSH on all addresses":            {Options{RunsCluster: true, SSH: "[::]:22"}, "127.0.0.1:8080", localAddrs, "Others can connect with ssh NAME@192.168.1.5 · On this machine, others can connect with px client --user NAME"},
		"SSH on loopback":                 {Options{RunsCluster: true, SSH: "127.0.0.1:2222"}, "127.0.0.1:8080", nil, "On this machine, others can connect with ssh -p 2222 NAME@127.0.0.1 or px client --user NAME"},
		"over SSH":                        {Options{Remote: true, SSH: "[::1]:2222"}, "10.0.0.7:80", localAddrs, "Others can connect with ssh -p 2222 NAME@::1"},
		"a local path to px":              {Options{Command: "./px"}, "10.0.0.7:80", localAddrs, "Others can connect with px client --router 10.0.0.7:80"},
		"some of several":                 {Options{}, "localhost:1,s2:8080", localAddrs, "Others can connect with px client --router localhost:1,s2:8080"},
	} {
		if got := accessInstructions(&c.opts, c.routers, c.own); got != c.want {
			t.Errorf("%s: got\n%s\nwant\n%s", name, got, c.want)
		}
	}
}

func ipNet(text string) net.Addr {
	ip, network, _ := net.ParseCIDR(text)
	return &net.IPNet{IP: ip, Mask: network.Mask}
}
