package systemtest

import (
	"io"
	"net"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/crypto/ssh"
)

// TestLogsContainNoUserAddress connects to every listener from an address that only the user has, at debug level.
func TestLogsContainNoUserAddress(t *testing.T) {
	t.Parallel()
	const user = "127.0.0.77"
	c := newTLSCluster(t)
	flags := append(c.flags(), "--log-level", "debug")
	shard := startShard(t, c.dir, "s1", flags...)
	router := start(t, append([]string{"router", "--data", c.dir, "--listen", "127.0.0.1:0", "--http=", "--webhook-listen", "127.0.0.1:0", "--gossip", "127.0.0.1:0"}, flags...)...)
	gateway := start(t, "ssh", "--router", router.addr("client"), "--data", c.dir, "--listen", "127.0.0.1:0", "--tls-ca", c.files.CA, "--log-level", "debug")
	dial := func(addr string) *net.TCPConn {
		nc, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(user)}}).Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		return nc.(*net.TCPConn)
	}
	for _, addr := range []string{shard.addr("client"), router.addr("client"), strings.TrimPrefix(router.addr("hooks"), "https://"), gateway.addr("ssh")} {
		nc := dial(addr)
		_, _ = io.WriteString(nc, "neither TLS nor SSH\r\n")
		_ = nc.CloseWrite()
		_, _ = io.Copy(io.Discard, nc)
		nc.Close()

		nc = dial(addr)
		_ = nc.SetLinger(0) // a reset causes an error that contains both addresses
		nc.Close()
	}
	guest := ssh.KeyboardInteractive(func(string, string, []string, []bool) ([]string, error) { return nil, nil })
	conn, _, _, err := ssh.NewClientConn(dial(gateway.addr("ssh")), "px", &ssh.ClientConfig{User: "ada", Auth: []ssh.AuthMethod{guest}, HostKeyCallback: ssh.InsecureIgnoreHostKey()})
	if err != nil {
		t.Fatal(err)
	}
	awaitLog(t, gateway, "user=ada")
	conn.Close()
	for _, p := range []*process{gateway, router, shard} {
		p.signal(syscall.SIGTERM)
		<-p.exited
		if strings.Contains(p.log(), user) {
			t.Errorf("the log of px %s contains the user's address:\n%s", p.cmd.Args[1], p.log())
		}
	}
}
