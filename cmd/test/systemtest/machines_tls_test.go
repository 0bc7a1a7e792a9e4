package systemtest

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// traffic holds what has passed through a proxy, in both directions.
type traffic struct {
	mu   sync.Mutex
	data []byte
}

func (r *traffic) Write(b []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.data = append(r.data, b...)
	return len(b), nil
}

func (r *traffic) contains(text string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return bytes.Contains(r.data, []byte(text))
}

func startTappedProxy(t *testing.T, target string) (addr string, seen *traffic) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	seen = &traffic{}
	relay := func(to, from net.Conn) {
		io.Copy(to, io.TeeReader(from, seen))
		to.Close()
	}
	go func() {
		for user, err := listener.Accept(); err == nil; user, err = listener.Accept() {
			server, err := net.Dial("tcp", target)
			if err != nil {
				user.Close()
				continue
			}
			go relay(server, user)
			go relay(user, server)
		}
	}()
	return listener.Addr().String(), seen
}

func TestLongMachinesEncryptGatewaysButNotDirectClients(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	addr := freeAddr(t)
	link := "http://" + addr
	hosts, _ := startThreeMachines(t, "--web-url", link)
	router, seen := startTappedProxy(t, hosts[1].addr)
	if _, err := launch(t, hosts[0].command("web", "--router", router, "--listen", addr, "--url", link)); err != nil {
		t.Fatal(err)
	}
	checkEverythingAtURL(t, newURLUser(t, link), link, http.DefaultClient)
	if !seen.contains("\x01TLS") {
		t.Error("the gateway has not connected through the proxy")
	}
	for _, text := range []string{`"hello"`, "fourth"} {
		if seen.contains(text) {
			t.Errorf("%q has passed between the machines as plaintext", text)
		}
	}

	newURLUser(t, router).run(0, "send", "--room", "go", "direct")
	if !seen.contains(`"hello"`) {
		t.Error("the login of a direct client is not plaintext")
	}
}

// A process that makes no handshake during a rotation first sees a secret that has nothing in common with its own.
func TestLongIdleProcessesOfMachinesFollowARotation(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	hosts, _ := startThreeMachines(t)
	addr := freeAddr(t)
	for _, args := range [][]string{{"web", "--listen", addr}, {"shard", "--name", "extra"}} {
		if _, err := launch(t, hosts[1].command(args...)); err != nil {
			t.Fatal(err)
		}
	}
	user := newURLUser(t, "http://"+addr)
	user.run(0, "send", "--room", "general", "before")
	hosts[0].px("secret", "rotate")
	hosts[0].px("secret", "rotate")
	for i := range 20 { // Some of these rooms are on each shard.
		user.run(0, "create", fmt.Sprint("room", i))
		user.run(0, "send", "--room", fmt.Sprint("room", i), "after")
	}
	hosts[2].await("extra", "status")
	await(t, "a healthy cluster", func() bool {
		_, _, status := runCommand(hosts[2].command("status"))
		return status == 0
	})
}
