package systemtest

// px uses the system's zone files and CA certificates, and Go's copies on a system that has none.

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/x509roots/fallback/bundle"

	"positivity-exchange/comms/tlsconn/testcert"
)

const systemBundle = "/etc/ssl/certs/ca-certificates.crt"

// onBareSystem returns a px command that finds no zone files and no CA certificates, apart from those that the shell
// command prepare creates.
func onBareSystem(t *testing.T, prepare string, args ...string) *exec.Cmd {
	t.Helper()
	if err := exec.Command("unshare", "-rm", "true").Run(); err != nil {
		t.Skip("the system's files cannot be hidden: ", err)
	}
	const script = `
		for dir in /usr/share/zoneinfo /usr/share/lib/zoneinfo /usr/lib/locale/TZ /etc/zoneinfo /etc/ssl /etc/pki; do
			[ ! -d $dir ] || mount -t tmpfs none $dir
		done
		eval "$0"
		exec "$@"`
	cmd := exec.Command("unshare", append([]string{"-rm", "sh", "-ec", script, prepare, pxBinary()}, args...)...)
	cmd.Env = append(os.Environ(), "SSL_CERT_FILE=", "SSL_CERT_DIR=", "ZONEINFO=", "GOROOT=/nonexistent") // Go has zone files too.
	return cmd
}

func TestTimeZonesComeFromTheSystem(t *testing.T) {
	t.Parallel()
	// A zone file with no transitions and the offset +04:16, which is 0x3c00 seconds.
	header := "TZif" + strings.Repeat("\x00", 32) + "\x00\x00\x00\x01\x00\x00\x00\x04"
	zoneFile := filepath.Join(t.TempDir(), "Vancouver")
	if err := os.WriteFile(zoneFile, []byte(header+"\x00\x00\x3c\x00\x00\x00ABC\x00"), 0o600); err != nil {
		t.Fatal(err)
	}
	const install = "install -D $ZONE_FILE /usr/share/zoneinfo/America/Vancouver"
	for name, c := range map[string]struct{ prepare, want string }{
		"without zone files":             {"export TZ=Asia/Calcutta", "+05:30"},
		"the system's zone has priority": {install, "+04:16"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if _, err := os.Stat("/usr/share/zoneinfo"); err != nil && strings.HasPrefix(c.prepare, install) {
				t.Skip("this system has no directory for zone files")
			}
			cmd := onBareSystem(t, c.prepare, "shard", "--name", "s1", "--data", t.TempDir(), "--gossip", "127.0.0.1:0")
			cmd.Env = append(cmd.Env, "TZ=America/Vancouver", "ZONE_FILE="+zoneFile)
			p, err := launch(t, cmd)
			if err != nil {
				t.Fatalf("%v, %s", err, p.log())
			}
			awaitLog(t, p, " level=INFO")
			if want := c.want + " level=INFO"; !strings.Contains(p.log(), want) {
				t.Errorf("want %q in:\n%s", want, p.log())
			}
		})
	}
}

func TestPrivateCABesideThePublicOnes(t *testing.T) {
	t.Parallel()
	private := signedByNewCA(t)
	privateCert, err := tls.LoadX509KeyPair(private.Cert, private.Key)
	if err != nil {
		t.Fatal(err)
	}
	privateURL, publicURL := serveRefusals(t, privateCert), serveRefusals(t, namingPublicCA(t))
	config := filepath.Join(t.TempDir(), "px.conf")
	if err := os.WriteFile(config, []byte("SSL_CERT_FILE="+private.CA+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	public := filepath.Join(t.TempDir(), "public.pem")
	if out, err := exec.Command("sh", "-c", `go run positivity-exchange/resources/package/cabundle >"$0"`, public).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	const likeTheImage = "install -D $PUBLIC " + systemBundle + "; "
	for name, c := range map[string]struct {
		prepare                 string
		wantPrivate, wantPublic bool
	}{
		"without CA files":         {"", false, true},
		"no private CA":            {likeTheImage, false, true},
		"in the default directory": {likeTheImage + "cp $CA /etc/ssl/certs/ca.pem", true, true},
		"SSL_CERT_FILE":            {likeTheImage + "export SSL_CERT_FILE=$CA", true, true},
		"SSL_CERT_DIR":             {likeTheImage + "export SSL_CERT_DIR=${CA%/*}", true, true},
		"the configuration file":   {likeTheImage + "unset SSL_CERT_FILE; export PX_ENV_FILE=$CONFIG", true, true},
		"as the system's bundle":   {"install -D $CA " + systemBundle, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			probe := func(url string) string {
				cmd := onBareSystem(t, c.prepare, "up", "--check-config", "--data", t.TempDir(), "--s3-url", url+"/chat")
				cmd.Env = append(cmd.Env, "PX_S3_ACCESS_KEY=a", "PX_S3_SECRET_KEY=s", "CA="+private.CA, "PUBLIC="+public, "CONFIG="+config)
				out, errs, _ := runCommand(cmd)
				return out + errs
			}
			if out := probe(privateURL); strings.Contains(out, "HTTP 403") != c.wantPrivate {
				t.Errorf("want trust in the private CA to be %t, got: %s", c.wantPrivate, out)
			}
			out := probe(publicURL)
			if !strings.Contains(out, "unknown authority") || strings.Contains(out, "candidate authority") != c.wantPublic {
				t.Errorf("want trust in the public CA to be %t, got: %s", c.wantPublic, out)
			}
		})
	}
}

func signedByNewCA(t *testing.T) testcert.Files {
	t.Helper()
	ca, err := testcert.NewAuthority(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	files, err := ca.Sign(time.Now().Add(time.Hour), "127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// namingPublicCA returns a certificate that only names a built-in root as its issuer, because no public CA signs for a
// test. px rejects it, but the error mentions a "candidate authority" only if px has that root.
func namingPublicCA(t *testing.T) tls.Certificate {
	t.Helper()
	var issuer x509.Certificate
	for root := range bundle.Roots() {
		if cert, err := x509.ParseCertificate(root.Certificate); err == nil && root.Constraint == nil {
			issuer.RawSubject = cert.RawSubject
		}
	}
	public, key, _ := ed25519.GenerateKey(nil) // It cannot fail.
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	der, err := x509.CreateCertificate(rand.Reader, template, &issuer, public, key)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

// serveRefusals starts an HTTPS server that responds with status 403, and returns its URL.
func serveRefusals(t *testing.T, cert tls.Certificate) string {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
	}))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{cert}}
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.URL
}
