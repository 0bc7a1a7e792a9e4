package app

import (
	"bytes"
	"encoding/pem"
	"errors"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/tlsconn"
	"positivity-exchange/comms/tlsconn/testcert"
	"positivity-exchange/membership"
)

// TestNodesReloadCAFile checks that replacing the CA file takes effect without a restart.
func TestNodesReloadCAFile(t *testing.T) {
	t.Parallel()
	_, shard := newCertificate(t, time.Now().Add(time.Hour))
	_, router := newCertificate(t, time.Now().Add(time.Hour))
	server, err := Config{TLS: TLS{Cert: shard.Cert, Key: shard.Key, CA: shard.CA}}.loadTLS(membership.RoleShard, "127.0.0.1:7000")
	if err != nil {
		t.Fatal(err)
	}
	client, err := Config{TLS: TLS{CA: router.CA}}.loadTLS(membership.RoleRouter, "127.0.0.1:8080")
	if err != nil {
		t.Fatal(err)
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			nc, err := ln.Accept()
			if err != nil {
				return
			}
			if nc, err = tlsconn.Accept(t.Context(), nc, server.listener, "shard"); err == nil {
				nc.Close()
			}
		}
	}()
	defer func() { ln.Close(); <-done }()
	reached := func() error {
		nc, err := client.dial(t.Context(), ln.Addr().String())
		if err == nil {
			nc.Close()
		}
		return err
	}
	if err := reached(); !tlsconn.IsConfigError(err) {
		t.Fatalf("before the authority is known: %v", err)
	}
	authority, err := os.ReadFile(shard.CA)
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now() // an exact mtime: with the kernel's coarse clock, the file may look unchanged
	if err := errors.Join(os.WriteFile(router.CA, authority, 0o600), os.Chtimes(router.CA, now, now)); err != nil {
		t.Fatal(err)
	}
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(time.Minute); reached() != nil; <-tick.C {
		if time.Now().After(end) {
			t.Fatal("the new authority is not trusted after a minute")
		}
	}
}

// TestBadTLSReloadIsReported checks that the status reports bad replacement files, and their effect, while clients
// can still connect.
func TestBadTLSReloadIsReported(t *testing.T) {
	soon := time.Now().Add(time.Hour)
	for name, c := range map[string]struct {
		role   membership.Role
		change func(a *testcert.Authority, files testcert.Files) error
		want   string // substring of the only fault; empty: no fault
	}{
		"nothing": {membership.RoleShard, func(*testcert.Authority, testcert.Files) error { return nil }, ""},
		"for another host": {membership.RoleShard, func(a *testcert.Authority, _ testcert.Files) error {
			_, err := a.Sign(soon, "px.test")
			return err
		}, "the new TLS certificate is not used: the certificate of"},
		"no authorities": {membership.RoleShard, func(_ *testcert.Authority, files testcert.Files) error { return os.Remove(files.CA) }, "the new CA certificates cannot be loaded"},
		"a router's for another host": {membership.RoleRouter, func(a *testcert.Authority, _ testcert.Files) error {
			_, err := a.Sign(soon, "px.test")
			return err
		}, "is not for 127.0.0.1 but for px.test"},
		"a router's for one host more": {membership.RoleRouter, func(a *testcert.Authority, _ testcert.Files) error {
			_, err := a.Sign(soon, "px.test", "127.0.0.1")
			return err
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			a, files := newCertificate(t, soon)
			s, err := Config{TLS: TLS{Cert: files.Cert, Key: files.Key, CA: files.CA}}.loadTLS(c.role, "127.0.0.1:7000")
			if err != nil {
				t.Fatal(err)
			}
			if err := c.change(a, files); err != nil {
				t.Fatal(err)
			}
			if err := s.reload(); (err == nil) != (c.want == "") {
				t.Errorf("the files are read again: %v", err)
			}
			if found := s.faults(); len(found) > 1 || (len(found) == 1) != (c.want != "") || c.want != "" && !strings.Contains(found[0].String(), c.want) {
				t.Errorf("got %+v, want %q", found, c.want)
			}
		})
	}
}

// TestRouterStartsWithUnverifiableCertificate checks that the router starts, because its clients may trust the CA. The
// status warns that they may not, or that the chain is missing.
func TestRouterStartsWithUnverifiableCertificate(t *testing.T) {
	root, err := testcert.NewAuthority(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	intermediate, err := root.Intermediate(time.Now().Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	files, err := intermediate.Sign(time.Now().Add(time.Hour), "px.test")
	if err != nil {
		t.Fatal(err)
	}
	full, err := os.ReadFile(files.Cert)
	if err != nil {
		t.Fatal(err)
	}
	_, chain := pem.Decode(full)
	if err := os.WriteFile(files.Cert, bytes.TrimSuffix(full, chain), 0o600); err != nil {
		t.Fatal(err)
	}
	s, err := Config{TLS: TLS{Cert: files.Cert, Key: files.Key, CA: files.CA}}.loadTLS(membership.RoleRouter, "127.0.0.1:8080")
	if err != nil {
		t.Fatal(err)
	}
	if found := s.faults(); len(found) != 1 || found[0].Kind != comms.FaultTLSUntrusted ||
		!strings.Contains(found[0].What, "clients may refuse the TLS certificate") || !strings.Contains(found[0].What, "lacks the chain") {
		t.Errorf("got %+v", found)
	}
	if err := os.WriteFile(files.Cert, full, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := s.reload(); err != nil || len(s.faults()) > 0 {
		t.Errorf("with its chain: %v, %+v", err, s.faults())
	}
}

// TestExpiredCertificateIsReported checks that the fault is reported from the moment of expiry, and not before.
func TestExpiredCertificateIsReported(t *testing.T) {
	t.Parallel()
	_, files := newCertificate(t, time.Now().Add(3*time.Second))
	s, err := Config{TLS: TLS{Cert: files.Cert, Key: files.Key, CA: files.CA}}.loadTLS(membership.RoleShard, "127.0.0.1:7000")
	if err != nil {
		t.Fatal(err)
	}
	found := s.faults()
	for len(found) == 0 {
		time.Sleep(50 * time.Millisecond)
		found = s.faults()
	}
	if ends := s.certificateExpiry(); time.Now().Before(ends) || found[0].Kind != comms.FaultTLSExpired ||
		!strings.Contains(found[0].What, "the TLS certificate has expired") || found[0].Since != ends.UnixMilli() {
		t.Errorf("got %+v", found)
	}
}

// newCertificate creates a CA, and a certificate for 127.0.0.1 that the CA has signed.
func newCertificate(t *testing.T, expiry time.Time) (*testcert.Authority, testcert.Files) {
	t.Helper()
	authority, err := testcert.NewAuthority(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	files, err := authority.Sign(expiry, "127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	return authority, files
}
