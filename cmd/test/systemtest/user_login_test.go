package systemtest

import (
	"crypto/tls"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn/testcert"
)

// startProxy runs a TLS-terminating proxy until the test ends, and returns its address.
func startProxy(t *testing.T, files testcert.Files, target func() string) string {
	t.Helper()
	certificate, err := tls.LoadX509KeyPair(files.Cert, files.Key)
	if err != nil {
		t.Fatal(err)
	}
	ln, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{certificate}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	go forwardConns(ln, func() (net.Conn, error) { return net.Dial("tcp", target()) })
	return ln.Addr().String()
}

// TestKeyLoginBehindTLSProxy checks that the router only accepts such logins with --behind-proxy.
func TestKeyLoginBehindTLSProxy(t *testing.T) {
	t.Parallel()
	secure, key := newTLSCluster(t), newKey(t)
	startShard(t, secure.dir, "s1")
	var router atomic.Pointer[process]
	proxy := startProxy(t, secure.files, func() string { return router.Load().addr("client") })
	args := []string{"router", "--data", secure.dir, "--listen", "127.0.0.1:0", "--http", "", "--gossip", "127.0.0.1:0", "--public", proxy}
	options := client.Options{Routers: []string{proxy}, User: "ada", Key: key, Claim: true, TLS: secure.roots}
	router.Store(start(t, args...))
	var refused *client.RefusedError
	if _, err := client.Connect(t.Context(), options); !errors.As(err, &refused) || refused.Code != comms.CodeBadKey || !strings.Contains(err.Error(), "--behind-proxy") {
		t.Errorf("without the flag: %v", err)
	}
	router.Load().kill()
	router.Store(start(t, append(args, "--behind-proxy")...))
	ada, err := client.Connect(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	defer ada.Close()
	if err := ada.Join(t.Context(), "go", nil); err != nil || !ada.Own() {
		t.Errorf("ada joins: %v; her name is hers: %t", err, ada.Own())
	}
	options.TLS = options.TLS.Clone()
	options.TLS.Renegotiation = tls.RenegotiateOnceAsClient // disables channel binding, like an old TLS 1.2 proxy
	unbound, err := client.Connect(t.Context(), options)
	if err != nil || !unbound.Own() {
		t.Fatalf("over TLS without a binding: %v", err)
	}
	unbound.Close()
}
