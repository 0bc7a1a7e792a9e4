package service

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
)

func TestOwnRootsOfASystem(t *testing.T) {
	const private, public = "-----BEGIN CERTIFICATE-----\nprivate", "# ISRG\r\n-----BEGIN CERTIFICATE-----\r\npublic"
	privateFile := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(privateFile, []byte(private), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		files map[string]string
		want  bool
	}{
		"the image":                    {nil, false},
		"Debian":                       {map[string]string{"etc/ssl/certs/ca-certificates.crt": public}, true},
		"Fedora":                       {map[string]string{"etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem": public}, true},
		"OpenBSD":                      {map[string]string{"etc/ssl/cert.pem": public}, true},
		"a directory without a bundle": {map[string]string{"etc/ssl/certs/4042bcee.0": public, "etc/ssl/certs/ca.pem": private}, true},
		"an empty bundle":              {map[string]string{"etc/ssl/certs/ca-certificates.crt": ""}, false},
		"only the private CA":          {map[string]string{"etc/ssl/certs/ca.pem": private}, false},
		"a Kubernetes volume":          {map[string]string{"etc/ssl/certs/ca.crt": private, "etc/ssl/certs/..data/ca.crt": private}, false},
		"the private CA as the bundle": {map[string]string{"etc/ssl/certs/ca-certificates.crt": private}, true},
	} {
		system := fstest.MapFS{}
		for path, content := range c.files {
			system[path] = &fstest.MapFile{Data: []byte(content)}
		}
		if got := hasOwnRoots(system, privateFile); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
