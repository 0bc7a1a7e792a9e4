package tlsconn

import (
	"bytes"
	"encoding/pem"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms/tlsconn/testcert"
)

// pemParts returns a server certificate, its intermediate, its root and its key.
func pemParts(t testing.TB) (leaf, middle, root, key string) {
	t.Helper()
	authority, err := testcert.NewAuthority(t.TempDir())
	if err == nil {
		authority, err = authority.Intermediate(time.Now().Add(time.Hour))
	}
	if err != nil {
		t.Fatal(err)
	}
	files, err := authority.Sign(time.Now().Add(time.Hour), "localhost")
	if err != nil {
		t.Fatal(err)
	}
	read := func(name string) []byte {
		b, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	first, rest := pem.Decode(read(files.Cert))
	return string(pem.EncodeToMemory(first)), string(rest), string(read(files.CA)), string(read(files.Key))
}

func pemTempFile(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file.pem")
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func derOf(text string) []byte {
	block, _ := pem.Decode([]byte(text))
	return block.Bytes
}

func TestPEMLayoutsAreAccepted(t *testing.T) {
	leaf, middle, root, key := pemParts(t)
	want := [][]byte{derOf(leaf), derOf(middle), derOf(root)}
	replace := func(old, by string) func(string) string {
		return func(part string) string { return strings.ReplaceAll(part, old, by) }
	}
	for name, format := range map[string]func(string) string{
		"plain":             replace("\n", "\n"),
		"CRLF":              replace("\n", "\r\n"),
		"Latin-1 attribute": func(part string) string { return "Bag Attributes\n  friendlyName: M\xfcller\n" + part },
	} {
		t.Run(name, func(t *testing.T) {
			for i, parts := range [][]string{
				{leaf, middle, root, key}, {key, root, middle, leaf}, {middle, key, leaf, root},
			} {
				var text string
				for _, part := range parts {
					text += format(part)
				}
				file := pemTempFile(t, text)
				pair, err := ReadPair(file, file)
				if err != nil || !slices.EqualFunc(pair.Certificate, want, bytes.Equal) {
					t.Errorf("order %d: got %d certificates and %v, want leaf, intermediate and root", i, len(pair.Certificate), err)
				}
			}
			got, err := Roots(pemTempFile(t, format(middle)+format(root)))
			plain, _ := Roots(pemTempFile(t, middle+root))
			if err != nil || !got.RootCAs.Equal(plain.RootCAs) {
				t.Errorf("as a CA file: got other roots, or %v", err)
			}
		})
	}
}

func TestUnusablePEMIsRejectedWithTheCause(t *testing.T) {
	leaf, middle, _, key := pemParts(t)
	for name, c := range map[string]struct{ cert, key, want string }{
		"swapped":           {key, leaf, "no certificate"},
		"certificate twice": {leaf, leaf, "found a certificate rather than a key"},
		"empty":             {"", key, "not in PEM format"},
		"DER":               {string(derOf(leaf)), key, "DER"},
		"DER key":           {leaf, string(derOf(key)), "DER"},
		"signing request":   {strings.ReplaceAll(leaf, "CERTIFICATE", "CERTIFICATE REQUEST"), key, "no certificate"},
		"truncated chain":   {leaf + middle[:200], key, "damaged certificate"},
		"joined lines":      {strings.TrimSpace(leaf) + middle, key, "on its own line"},
		"truncated key":     {leaf, key[:100], "key input"},
		"damaged":           {leaf[:100] + "!" + leaf[100:] + middle, key, "damaged certificate"},
		"only the chain":    {middle, key, "not only its chain"},
	} {
		if _, err := ReadPair(pemTempFile(t, c.cert), pemTempFile(t, c.key)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}
