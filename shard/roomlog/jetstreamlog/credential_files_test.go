package jetstreamlog

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nkeys"
	"golang.org/x/text/encoding/unicode"
)

// PowerShell writes UTF-16, and some editors add a byte order mark.
func TestCredentialFileEncodings(t *testing.T) {
	user, err := nkeys.CreateUser()
	if err != nil {
		t.Fatal(err)
	}
	seed, err := user.Seed()
	if err != nil {
		t.Fatal(err)
	}
	public, err := user.PublicKey()
	if err != nil {
		t.Fatal(err)
	}
	creds := "-----BEGIN NATS USER JWT-----\nthe.token\n------END NATS USER JWT------\n\n-----BEGIN USER NKEY SEED-----\n" + string(seed) + "\n------END USER NKEY SEED------\n"
	cert, key := selfSignedCert(t)
	signs := func(o nats.Options) bool {
		signature, err := o.SignatureCB([]byte("nonce"))
		return err == nil && user.Verify([]byte("nonce"), signature) == nil
	}
	for name, save := range map[string]func(string) (string, error){
		"as it was": func(text string) (string, error) { return text, nil },
		"marked":    func(text string) (string, error) { return "\xef\xbb\xbf" + text, nil },
		"UTF-16":    unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String,
	} {
		dir := t.TempDir()
		saved := func(file, text string) string {
			t.Helper()
			text, err := save(text)
			if err != nil {
				t.Fatal(err)
			}
			path := filepath.Join(dir, file)
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			return path
		}
		copied := func(path string) string {
			t.Helper()
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			return saved(filepath.Base(path), string(text))
		}
		connection := func(o Options) (c nats.Options) {
			t.Helper()
			options, err := o.credentials([]string{"nats://localhost"})
			if err != nil {
				t.Errorf("%s: %v", name, err)
			}
			for _, set := range options {
				if err := set(&c); err != nil {
					t.Errorf("%s: %v", name, err)
				}
			}
			return c
		}
		if c := connection(Options{NKey: saved("nkey", string(seed)+"\n")}); c.Nkey != public || !signs(c) {
			t.Errorf("%s: the nkey is %q, want %q", name, c.Nkey, public)
		}
		c := connection(Options{Creds: saved("creds", creds)})
		if token, err := c.UserJWT(); token != "the.token" || err != nil || !signs(c) {
			t.Errorf("%s: the credentials have the token %q, %v", name, token, err)
		}
		c = connection(Options{CA: copied(cert), Cert: copied(cert), Key: copied(key)})
		if authorities, err := c.RootCAsCB(); err != nil || authorities == nil {
			t.Errorf("%s: authorities: %v", name, err)
		}
		if pair, err := c.TLSCertCB(); err != nil || len(pair.Certificate) != 1 {
			t.Errorf("%s: certificate: %v", name, err)
		}
	}
}
