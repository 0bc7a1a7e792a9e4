package systemtest

import (
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// newPublicTLSCluster is like newTLSCluster, but the certificate only covers the public host, localhost. It also returns the flags
// for px up, whose nodes connect to each other at 127.0.0.1.
func newPublicTLSCluster(t *testing.T) (c *tlsCluster, flags []string) {
	t.Helper()
	c = newTLSCluster(t)
	var err error
	if c.files, err = c.authority.Sign(time.Now().Add(time.Hour), "localhost"); err != nil {
		t.Fatal(err)
	}
	listen := freeAddr(t)
	_, port, err := net.SplitHostPort(listen)
	if err != nil {
		t.Fatal(err)
	}
	c.router = net.JoinHostPort("localhost", port)
	return c, append(c.flags(), "--data", c.dir, "--listen", listen, "--http", "", "--gossip", "127.0.0.1:0", "--public", c.router)
}

// TestCertificateForPublicHostSuffices checks px up and the operator commands, which connect to shards as px up does.
func TestCertificateForPublicHostSuffices(t *testing.T) {
	t.Parallel()
	c, flags := newPublicTLSCluster(t)
	start(t, append([]string{"up", "--no-client", "--shards", "2"}, flags...)...)
	c.px("send", "--room", "go", "hello")
	c.px("room", "--data", c.dir, "go", "member", "ada")
	c.px("drain", "--data", c.dir, "s1")
	c.px("send", "--room", "go", "still", "here")
	if out := c.px("tail", "--room", "go", "--since", "0", "--no-follow"); !strings.Contains(out, "hello") || !strings.Contains(out, "still here") {
		t.Errorf("the room has\n%s", out)
	}
}

func TestUpClientAcceptsPublicHostCertificate(t *testing.T) {
	t.Parallel()
	term := newTerminal(t)
	_, flags := newPublicTLSCluster(t)
	w := term.open("ada", 80, 24, "exec "+pxBinary()+" up --shards 1 --user ada '"+strings.Join(flags, "' '")+"'")
	w.seeRegistered("ada")
	w.line("/ban eve")
	w.seeText("ada banned eve")
}

// TestUnitsShareTheCertificateForThePublicHost starts a shard as systemd does, with the router's flags in its environment.
func TestUnitsShareTheCertificateForThePublicHost(t *testing.T) {
	t.Parallel()
	c, flags := newPublicTLSCluster(t)
	shard := exec.Command(pxBinary(), append([]string{"shard", "--name", "s1", "--data", c.dir, "--gossip", "127.0.0.1:0"}, c.flags()...)...)
	shard.Env = append(os.Environ(), "ROUTER_OPTIONS=--public "+c.router)
	if _, err := launch(t, shard); err != nil {
		t.Fatal(err)
	}
	start(t, append([]string{"router"}, flags...)...)
	c.px("send", "--room", "go", "hello")
}
