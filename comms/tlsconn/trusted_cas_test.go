package tlsconn

import (
	"bytes"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"
)

// A new authority is trusted after the next check of the file. An unusable file changes nothing and is logged once.
func TestAuthoritiesReloadFromFile(t *testing.T) {
	_, files := signed(t, time.Now().Add(time.Hour), "127.0.0.1")
	_, other := signed(t, time.Now().Add(time.Hour), "127.0.0.1")
	c, err := LoadCertificate(files.Cert, files.Key, nil)
	if err != nil {
		t.Fatal(err)
	}
	addr, _ := listen(t, c.Config())
	mine, err := os.ReadFile(files.CA)
	if err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	a, err := LoadAuthorities(other.CA, slog.New(slog.NewTextHandler(&log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	a.interval = 0
	dial := func() error {
		nc, err := Dial(t.Context(), addr, a.Config())
		if err == nil {
			nc.Close()
		}
		return err
	}
	if err := dial(); err == nil || !IsConfigError(err) {
		t.Fatalf("an authority nobody named: %v", err)
	}
	save(t, other.CA, mine)
	if err := dial(); err != nil {
		t.Fatalf("the new authority: %v", err)
	}
	save(t, other.CA, nil)
	for range 3 {
		if err := dial(); err != nil {
			t.Errorf("with an empty file: %v", err)
		}
	}
	if n := strings.Count(log.String(), "level=WARN"); n != 1 {
		t.Errorf("%d warnings, not 1: %s", n, &log)
	}
	if err := os.Remove(other.CA); err != nil {
		t.Fatal(err)
	}
	if err := dial(); err != nil {
		t.Errorf("without the file: %v", err)
	}
	save(t, other.CA, mine)
	if err := dial(); err != nil || !strings.Contains(log.String(), "loaded new TLS authorities") {
		t.Errorf("with the file again: %v, %s", err, &log)
	}
}

// An editor may add a byte-order mark or save the file as UTF-16, and a comment may use another encoding.
func TestAuthoritiesAcceptOtherEncodings(t *testing.T) {
	_, files := signed(t, time.Now().Add(time.Hour), "127.0.0.1")
	pem, err := os.ReadFile(files.CA)
	if err != nil {
		t.Fatal(err)
	}
	want, err := Roots(files.CA)
	if err != nil {
		t.Fatal(err)
	}
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().Bytes(pem)
	if err != nil {
		t.Fatal(err)
	}
	for name, saved := range map[string][]byte{
		"with a mark": append([]byte("\xef\xbb\xbf"), pem...), "in UTF-16": utf16, "with a comment in Latin-1": append([]byte("M\xfcller\n"), pem...),
	} {
		if err := os.WriteFile(files.CA, saved, 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := Roots(files.CA); err != nil || !got.RootCAs.Equal(want.RootCAs) {
			t.Errorf("%s: not the same authorities, %v", name, err)
		}
	}
}
