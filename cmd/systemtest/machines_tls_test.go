package systemtest

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"positivity-exchange/resources/testlevel"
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
	for _, h := range hosts {
		await(t, "a machine that requires TLS", func() bool {
			_, err := os.Stat(filepath.Join(h.data, "require-tls"))
			return err == nil
		})
	}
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
