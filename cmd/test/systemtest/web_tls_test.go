package systemtest

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"positivity-exchange/comms/tlsconn"
	"positivity-exchange/comms/tlsconn/testcert"
	"positivity-exchange/resources/testkit/testlevel"
)

// webHost is a name that only the tests' browser and DNS server resolve. Unlike localhost, it is not a secure context.
const webHost = "chat.px.test"

func newWebCertificate(t *testing.T) testcert.Files {
	t.Helper()
	authority, err := testcert.NewAuthority(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	files, err := authority.Sign(time.Now().Add(time.Hour), webHost, "127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// freeWebAddr returns a free address, and its URL under the name webHost.
func freeWebAddr(t *testing.T, scheme string) (addr, url string) {
	addr = freeAddr(t)
	return addr, scheme + "://" + webHost + addr[strings.LastIndex(addr, ":"):]
}

func requireProgram(t *testing.T, name string) {
	t.Helper()
	if _, err := exec.LookPath(name); err != nil {
		t.Skip(name, "is not installed")
	}
}

func awaitListening(t *testing.T, addr string) {
	t.Helper()
	await(t, "a listener on "+addr, func() bool {
		conn, err := net.Dial("tcp", addr)
		return err == nil && conn.Close() == nil
	})
}

// startUpWithWeb starts px up with more flags.
func startUpWithWeb(t *testing.T, flags ...string) *process {
	t.Helper()
	return start(t, append([]string{"up", "--no-client", "--shards", "1", "--data", t.TempDir(), "--listen", "127.0.0.1:0", "--gossip", "127.0.0.1:0", "--http", "off"}, flags...)...)
}

// startNginx runs the server block of the manual, with the test's addresses and certificate.
func startNginx(t *testing.T, addr, upstream string, files testcert.Files) {
	t.Helper()
	manual, err := os.ReadFile(filepath.Join(root, "resources/docs/networking.md"))
	block := regexp.MustCompile("(?s)```nginx\n(.*?)```").FindSubmatch(manual)
	if block == nil {
		t.Fatalf("the manual has no configuration for nginx: %v", err)
	}
	dir := t.TempDir()
	config := "daemon off; master_process off; pid pid; events {} http { access_log off;\n"
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		config += kind + "_temp_path " + kind + ";\n"
	}
	config += strings.NewReplacer("listen 443", "listen "+addr, "127.0.0.1:8000", upstream, "/etc/ssl/px/fullchain.pem", files.Cert,
		"/etc/ssl/px/privkey.pem", files.Key).Replace(string(block[1])) + "}"
	if err := os.WriteFile(filepath.Join(dir, "nginx.conf"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, err := spawn(t, exec.Command("nginx", "-p", dir, "-c", "nginx.conf", "-e", "stderr")); err != nil {
		t.Fatal(err)
	}
	awaitListening(t, addr)
}

func TestLongWebLinkLeadsToStoredMessage(t *testing.T) {
	testlevel.Long(t)
	c := useSharedCluster(t)
	t.Parallel()
	shared := startChromium(t, "--host-resolver-rules=MAP "+webHost+" 127.0.0.1", "--ignore-certificate-errors")
	files := newWebCertificate(t)
	chat := func(t *testing.T, url, user string) *tab {
		t.Helper()
		shared.t = t // The subtests run one at a time.
		p := shared.signUp(url, user)
		p.say("hello from " + user)
		p.seeStored("hello from " + user)
		p.reload()
		p.see("#rows", "hello from "+user)
		return p
	}
	t.Run("px up with plain HTTP", func(t *testing.T) {
		addr, url := freeWebAddr(t, "http")
		monitoring := freeAddr(t)
		up := startUpWithWeb(t, "--web", addr, "--web-url", url, "--web-http", monitoring)
		awaitLog(t, up, "plain HTTP")
		if chat(t, url, "web-plain").eval("isSecureContext") != "false" {
			t.Error("the page is a secure context, so it could depend on features that plain HTTP lacks")
		}
		if _, metrics := request(t, "GET", "http://"+monitoring+"/metrics", "", ""); !strings.Contains(metrics, "px_web_sessions ") {
			t.Errorf("--web-http serves %q", metrics)
		}
	})
	t.Run("px up with TLS", func(t *testing.T) {
		addr, url := freeWebAddr(t, "https")
		startUpWithWeb(t, "--web", addr, "--web-url", url, "--tls-cert", files.Cert, "--tls-key", files.Key, "--tls-ca", files.CA)
		chat(t, url, "web-up-tls")
	})
	t.Run("px web with TLS for a cluster without it", func(t *testing.T) {
		gateway := startWeb(t, c.dir, c.router, "--tls-cert", files.Cert, "--tls-key", files.Key)
		var jar struct {
			Cookies []struct{ Secure, HTTPOnly bool }
		}
		p := chat(t, gateway.addr("url"), "web-tls")
		if p.call(p.session, "Network.getCookies", nil, &jar); len(jar.Cookies) != 1 || !jar.Cookies[0].Secure || !jar.Cookies[0].HTTPOnly {
			t.Errorf("cookies = %+v, want one that is Secure and HttpOnly", jar.Cookies)
		}
	})
	t.Run("nginx", func(t *testing.T) {
		requireProgram(t, "nginx")
		addr, url := freeWebAddr(t, "https")
		gateway := startWeb(t, c.dir, c.router, "--url", url, "--trusted-proxy", "127.0.0.1")
		startNginx(t, addr, gateway.addr("web"), files)
		if chat(t, url, "web-nginx"); strings.Contains(gateway.log(), "WARN") {
			t.Errorf("the gateway warns:\n%s", gateway.log())
		}
	})
}

// serveLoopbackDNS starts a DNS server on TCP, as Pebble requires, for which every name has the address 127.0.0.N,
// where host returns N.
func serveLoopbackDNS(t *testing.T, host func() byte) (addr string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	respond := func(conn net.Conn) {
		defer conn.Close()
		var length uint16
		if binary.Read(conn, binary.BigEndian, &length) != nil {
			return
		}
		var m dnsmessage.Message
		if query, err := io.ReadAll(io.LimitReader(conn, int64(length))); err != nil || m.Unpack(query) != nil {
			return
		}
		if q := m.Questions[0]; q.Type == dnsmessage.TypeA {
			m.Answers = []dnsmessage.Resource{{Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class},
				Body: &dnsmessage.AResource{A: [4]byte{127, 0, 0, host()}}}}
		}
		m.Response = true
		if response, err := m.Pack(); err == nil {
			conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(response))), response...))
		}
	}
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			respond(conn)
		}
	}()
	return listener.Addr().String()
}

// startPebble starts a certificate authority that validates names by connecting to the port of gateway. It returns
// the process, its directory URL, and the root of the certificates that it issues. They are valid for life. host is as for
// serveLoopbackDNS.
func startPebble(
	t *testing.T, gateway string, files testcert.Files, life time.Duration, host func() byte,
) (pebble *process, directory string, roots *x509.CertPool) {
	t.Helper()
	requireProgram(t, "pebble")
	if runtime.GOOS != "linux" {
		t.Skip("px would not trust Pebble, because this system ignores SSL_CERT_FILE")
	}
	listen, management := freeAddr(t), freeAddr(t)
	config, err := json.Marshal(params{"pebble": params{
		"listenAddress": listen, "managementListenAddress": management, "certificate": files.Cert, "privateKey": files.Key, "keyAlgorithm": "ecdsa",
		"tlsPort": json.Number(gateway[strings.LastIndex(gateway, ":")+1:]), "retryAfter": params{"authz": 1, "order": 1},
		"profiles": params{"default": params{"validityPeriod": int(life.Seconds())}},
	}})
	path := filepath.Join(t.TempDir(), "pebble.json")
	if err != nil || os.WriteFile(path, config, 0o600) != nil {
		t.Fatal("cannot write", path, err)
	}
	cmd := exec.Command("pebble", "-config", path, "-dnsserver", serveLoopbackDNS(t, host))
	cmd.Env = append(os.Environ(), "PEBBLE_VA_NOSLEEP=1", "PEBBLE_AUTHZREUSE=0")
	if pebble, _, err = spawn(t, cmd); err != nil {
		t.Fatal(err)
	}
	awaitListening(t, listen)
	awaitListening(t, management)
	trusted, err := tlsconn.Roots(files.CA)
	if err != nil {
		t.Fatal(err)
	}
	response, err := (&http.Client{Transport: &http.Transport{TLSClientConfig: trusted}}).Get("https://" + management + "/roots/0")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	roots = x509.NewCertPool()
	if pem, err := io.ReadAll(response.Body); err != nil || !roots.AppendCertsFromPEM(pem) {
		t.Fatalf("Pebble's root: %q, %v", pem, err)
	}
	return pebble, "https://" + listen + "/dir", roots
}

func TestLongWebObtainsCertificateFromACME(t *testing.T) {
	testlevel.Long(t)
	c := useSharedCluster(t)
	t.Parallel()
	files := newWebCertificate(t)
	addr, url := freeWebAddr(t, "https")
	pebble, directory, roots := startPebble(t, addr, files, 24*time.Hour, func() byte { return 1 })
	for _, attempt := range []string{"from Pebble", "from the data directory"} {
		cmd := exec.Command(pxBinary(), "web", "--data", c.dir, "--router", c.router, "--listen", addr, "--url", url, "--acme", "--acme-directory", directory)
		cmd.Env = append(os.Environ(), "SSL_CERT_FILE="+files.CA)
		gateway, err := launch(t, cmd)
		if err != nil {
			t.Fatal(err)
		}
		await(t, "the outcome in the log", func() bool { return strings.Contains(gateway.log(), "TLS certificate") })
		conn, err := tls.Dial("tcp", addr, &tls.Config{ServerName: webHost, RootCAs: roots})
		if err != nil {
			t.Fatalf("%s: %v", attempt, err)
		}
		fmt.Fprintf(conn, "GET / HTTP/1.0\r\nHost: %s\r\n\r\n", webHost)
		if response, err := http.ReadResponse(bufio.NewReader(conn), nil); err != nil || response.StatusCode != http.StatusOK {
			t.Errorf("%s: GET /: %+v, %v", attempt, response, err)
		}
		conn.Close()
		if _, err := tls.Dial("tcp", addr, &tls.Config{ServerName: "other.px.test", RootCAs: roots}); err == nil {
			t.Errorf("%s: the gateway has a certificate for another name", attempt)
		}
		gateway.kill()
		pebble.kill()
	}
}
