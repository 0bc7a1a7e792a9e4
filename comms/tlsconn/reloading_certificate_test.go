package tlsconn

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms/tlsconn/testcert"
)

// renewal is a server whose certificate files change. The certificate is signed by an intermediate authority.
type renewal struct {
	t                  *testing.T
	root, intermediate *testcert.Authority
	files              testcert.Files
	certificate        *Certificate
	addr               string
}

func newRenewal(t *testing.T) *renewal {
	r := &renewal{t: t}
	r.root, r.files = signed(t, time.Now().Add(time.Hour), "127.0.0.1")
	r.intermediate = r.newIntermediate(time.Now().Add(time.Hour))
	r.sign(r.intermediate, time.Now().Add(time.Hour), "127.0.0.1")
	var err error
	if r.certificate, err = LoadCertificate(r.files.Cert, r.files.Key, nil); err != nil {
		t.Fatal(err)
	}
	r.certificate.interval = 0
	trusted, err := LoadAuthorities(r.files.CA, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := r.certificate.Check([]*Authorities{trusted}, "127.0.0.1"); err != nil {
		t.Fatal(err)
	}
	r.addr, _ = listen(t, r.certificate.Config())
	return r
}

// newIntermediate returns an authority whose certificate the root signs.
func (r *renewal) newIntermediate(until time.Time) *testcert.Authority {
	r.t.Helper()
	a, err := r.root.Intermediate(until)
	if err != nil {
		r.t.Fatal(err)
	}
	return a
}

func (r *renewal) sign(a *testcert.Authority, until time.Time, host string) {
	r.t.Helper()
	files, err := a.Sign(until, host)
	if err != nil {
		r.t.Fatal(err)
	}
	r.save(r.read(files.Cert), r.read(files.Key))
}

func (r *renewal) read(path string) []byte {
	r.t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		r.t.Fatal(err)
	}
	return text
}

func (r *renewal) save(cert, key []byte) {
	r.t.Helper()
	save(r.t, r.files.Cert, cert)
	save(r.t, r.files.Key, key)
}

// presented connects as a client and returns the server's certificate.
func (r *renewal) presented() *x509.Certificate {
	r.t.Helper()
	roots, err := Roots(r.files.CA)
	if err != nil {
		r.t.Fatal(err)
	}
	nc, err := Dial(r.t.Context(), r.addr, roots)
	if err != nil {
		r.t.Fatal(err)
	}
	defer nc.Close()
	return nc.(*Conn).ConnectionState().PeerCertificates[0]
}

// A new certificate is used after the next check of its files. If clients would reject it for any reason, the server
// keeps the old one.
func TestOnlyValidRenewalReplacesCertificate(t *testing.T) {
	soon, past := time.Now().Add(time.Hour), time.Now().Add(-time.Minute)
	for name, c := range map[string]struct {
		renew func(r *renewal)
		want  string // part of the reload error
	}{
		"without its chain": {func(r *renewal) {
			r.sign(r.intermediate, soon, "127.0.0.1")
			_, chain := pem.Decode(r.read(r.files.Cert))
			save(r.t, r.files.Cert, bytes.TrimSuffix(r.read(r.files.Cert), chain))
		}, `lacks the chain, and the certificate of "between"`},
		"with a chain that has expired": {func(r *renewal) { r.sign(r.newIntermediate(past), soon, "127.0.0.1") }, `signed by "between", whose own certificate is valid from`},
		"expired":                       {func(r *renewal) { r.sign(r.intermediate, past, "127.0.0.1") }, "expired on"},
		"not valid yet": {func(r *renewal) {
			r.intermediate.From = time.Now().Add(time.Minute)
			r.sign(r.intermediate, soon, "127.0.0.1")
		}, "not valid before"},
		"for another host": {func(r *renewal) { r.sign(r.intermediate, soon, "px.test") }, "is not for 127.0.0.1 but for px.test"},
		"of another authority": {func(r *renewal) {
			other, _ := signed(r.t, soon, "127.0.0.1")
			r.sign(other, soon, "127.0.0.1")
		}, "signed by nobody trusted here"},
		"before its key": {func(r *renewal) {
			key := r.read(r.files.Key)
			r.sign(r.intermediate, soon, "127.0.0.1")
			save(r.t, r.files.Key, key)
		}, "does not match"},
		"with half a key": {func(r *renewal) { save(r.t, r.files.Key, r.read(r.files.Key)[:50]) }, "key.pem"},
		"empty":           {func(r *renewal) { r.save(nil, nil) }, "cert.pem"},
		"not there":       {func(r *renewal) { os.Remove(r.files.Cert) }, "no such file"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRenewal(t)
			before, cert, key := r.presented(), r.read(r.files.Cert), r.read(r.files.Key)
			c.renew(r)
			if !r.presented().Equal(before) {
				t.Error("the invalid certificate is being served")
			}
			if err := r.certificate.ReloadError(); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got reload error %v, want %q", err, c.want)
			}
			r.save(cert, key)
			if err := r.certificate.ReloadError(); err != nil {
				t.Errorf("after the former one was put back: %s", err)
			}
			r.intermediate.From = time.Time{}
			r.sign(r.intermediate, soon, "127.0.0.1")
			if err := r.certificate.ReloadError(); err != nil || r.presented().Equal(before) {
				t.Errorf("a good one is not used: %v", err)
			}
		})
	}
}

// A replacement cannot be worse than a certificate that clients already reject.
func TestUntrustedCertificateIsReplacedByAnyOther(t *testing.T) {
	_, files := signed(t, time.Now().Add(time.Hour), "127.0.0.1")
	c, err := LoadCertificate(files.Cert, files.Key, nil)
	if err != nil {
		t.Fatal(err)
	}
	c.interval = 0
	other, otherFiles := signed(t, time.Now().Add(time.Hour), "127.0.0.1")
	trusted, err := LoadAuthorities(otherFiles.CA, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Check([]*Authorities{trusted}); err == nil || c.VerifyError() == nil {
		t.Fatal("a certificate from an untrusted authority was accepted")
	}
	if otherFiles, err = other.Sign(time.Now().Add(time.Hour), "127.0.0.1"); err != nil {
		t.Fatal(err)
	}
	for from, to := range map[string]string{otherFiles.Cert: files.Cert, otherFiles.Key: files.Key} {
		text, err := os.ReadFile(from)
		if err != nil {
			t.Fatal(err)
		}
		save(t, to, text)
	}
	if err := c.VerifyError(); err != nil {
		t.Error(err)
	}
}

// Clients reject a certificate once the one that signed it has expired.
func TestExpiryIsEarliestInChain(t *testing.T) {
	r := newRenewal(t)
	soon := time.Now().Add(time.Minute).Truncate(time.Second)
	r.sign(r.newIntermediate(soon), soon.Add(time.Hour), "127.0.0.1")
	if ends := r.certificate.Expires(); !ends.Equal(soon) {
		t.Errorf("expires at %s, want %s", ends, soon)
	}
}

// save writes a file and sets its modification time to the nanosecond. Before Linux 6.13, file times have tick
// resolution, so a file changed twice within 4 ms may look unchanged.
func save(t *testing.T, path string, content []byte) {
	t.Helper()
	now := time.Now()
	if err := errors.Join(os.WriteFile(path, content, 0o600), os.Chtimes(path, now, now)); err != nil {
		t.Fatal(err)
	}
}

func TestUnusableFilesAreNamedInError(t *testing.T) {
	_, files := signed(t, time.Now().Add(time.Hour), "px.test")
	_, other := signed(t, time.Now().Add(time.Hour), "px.test")
	_, old := signed(t, time.Now().Add(-time.Hour), "px.test")
	locked := filepath.Join(t.TempDir(), "locked.pem")
	if err := os.WriteFile(locked, pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY", Bytes: []byte("x")}), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct{ cert, key, want string }{
		"passphrase":  {files.Cert, locked, "without a passphrase"},
		"no file":     {files.Cert + "x", files.Key, "cert.pemx"},
		"other's key": {files.Cert, other.Key, "does not match"},
		"swapped":     {files.Key, files.Cert, files.Key},
		"expired":     {old.Cert, old.Key, "expired"},
	} {
		if _, err := LoadCertificate(c.cert, c.key, nil); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want an error containing %q", name, err, c.want)
		}
	}
	for name, want := range map[string]string{files.Key: "no certificate", files.CA + "x": "ca.pemx"} {
		if _, err := Roots(name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("authorities in %s: got %v, want an error containing %q", name, err, want)
		}
	}
	c, err := LoadCertificate(files.Cert, files.Key, nil)
	if err != nil {
		t.Fatal(err)
	}
	trust := func(f testcert.Files) []*Authorities {
		a, err := LoadAuthorities(f.CA, nil)
		if err != nil {
			t.Fatal(err)
		}
		return []*Authorities{a}
	}
	if err := c.Check(trust(files), "px.test"); err != nil {
		t.Error(err)
	}
	if err := c.Check(trust(files), "10.0.0.7"); err == nil || !strings.Contains(err.Error(), "is not for 10.0.0.7 but for px.test") {
		t.Errorf("wrong host: %v", err)
	}
	if err := c.Check(trust(other), "px.test"); err == nil || !strings.Contains(err.Error(), "nobody trusted here") {
		t.Errorf("wrong authority: %v", err)
	}
}

// This applies when no host names were configured for the server.
func TestRenewalMustCoverSameHosts(t *testing.T) {
	a, files := signed(t, time.Now().Add(time.Hour), "*.px.test")
	c, err := LoadCertificate(files.Cert, files.Key, nil)
	if err != nil {
		t.Fatal(err)
	}
	trusted, err := LoadAuthorities(files.CA, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Check([]*Authorities{trusted}); err != nil {
		t.Fatal(err)
	}
	for _, next := range []struct {
		host string
		ok   bool
	}{{"*.px.test", true}, {"other.test", false}, {"*.px.test", true}} {
		if _, err := a.Sign(time.Now().Add(time.Hour), next.host); err != nil {
			t.Fatal(err)
		}
		if err := c.Reload(); (err == nil) != next.ok {
			t.Errorf("for %s: %v", next.host, err)
		}
	}
}
