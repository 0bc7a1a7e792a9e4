package service

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"sync"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// A system without CA certificates, such as the container image, needs px's built-in copy of Mozilla's list. Go uses such
// a list only while it finds no certificate at all, so a private CA in SSL_CERT_FILE or SSL_CERT_DIR would replace
// every public one.

const (
	readsCAFiles = runtime.GOOS != "darwin" && runtime.GOOS != "windows" // On those, Go asks the system to verify.
	usualBundle  = "etc/ssl/certs/ca-certificates.crt"
)

var installCARootsOnce sync.Once

// InstallCARoots makes px trust the built-in list and any private CA, unless the system has roots of its own. The first
// call must follow the last change of the two variables, and precede any use of TLS. Further calls do nothing.
// InstallCARoots reports whether this was the first.
func InstallCARoots() (isFirst bool) {
	installCARootsOnce.Do(func() {
		installCARoots()
		isFirst = true
	})
	return isFirst
}

func installCARoots() {
	roots := x509.NewCertPool()
	namesPrivateCA := readsCAFiles && os.Getenv("SSL_CERT_FILE")+os.Getenv("SSL_CERT_DIR") != ""
	if namesPrivateCA && !hasOwnRoots(os.DirFS("/"), os.Getenv("SSL_CERT_FILE")) {
		if private, err := x509.SystemCertPool(); err == nil {
			roots = private
		}
		// With this setting, SetFallbackRoots replaces the certificates that Go has found.
		settings := os.Getenv("GODEBUG")
		os.Setenv("GODEBUG", settings+",x509usefallbackroots=1")
		defer os.Setenv("GODEBUG", settings)
	}
	for root := range bundle.Roots() {
		if cert, err := x509.ParseCertificate(root.Certificate); err == nil {
			roots.AddCertWithConstraint(cert, root.Constraint)
		}
	}
	x509.SetFallbackRoots(roots)
}

// CheckCAFile returns an error if Go cannot use the file in SSL_CERT_FILE, or else the bundle that an operator may have
// mounted in the image. Go reports neither.
func CheckCAFile() error {
	named := os.Getenv("SSL_CERT_FILE")
	path, source := named, "SSL_CERT_FILE"
	if named == "" {
		path, source = "/"+usualBundle, "the system's CA bundle"
	}
	content, err := os.ReadFile(path)
	isAbsent := named == "" && errors.Is(err, fs.ErrNotExist)
	switch {
	case !readsCAFiles, isAbsent, path == os.DevNull:
		return nil
	case err != nil:
		return fmt.Errorf("cannot use %s: %w", source, err)
	case !x509.NewCertPool().AppendCertsFromPEM(content):
		return fmt.Errorf("cannot use %s: %s has no certificate in PEM format; save it as text without a byte order mark",
			source, path)
	}
	return nil
}

// hasOwnRoots reports whether the system has a certificate where Go looks by default, on Linux or BSD. The private CA
// does not count, because it is often mounted in one of those directories, unless it replaces the system's bundle.
func hasOwnRoots(system fs.FS, privateFile string) bool {
	bundles := []string{
		usualBundle, "etc/ssl/cert.pem", "etc/ssl/ca-bundle.pem", "etc/pki/tls/certs/ca-bundle.crt",
		"etc/pki/tls/cacert.pem", "etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "usr/local/etc/ssl/cert.pem",
		"usr/local/share/certs/ca-root-nss.crt",
	}
	for _, path := range bundles {
		if content, _ := fs.ReadFile(system, path); hasCertificate(content) {
			return true
		}
	}
	private, _ := os.ReadFile(privateFile)
	for _, dir := range []string{"etc/ssl/certs", "etc/pki/tls/certs", "etc/openssl/certs", "usr/local/share/certs"} {
		entries, _ := fs.ReadDir(system, dir)
		for _, entry := range entries {
			if content, _ := fs.ReadFile(system, dir+"/"+entry.Name()); hasCertificate(content) && !bytes.Equal(content, private) {
				return true
			}
		}
	}
	return false
}

func hasCertificate(content []byte) bool {
	return bytes.Contains(content, []byte("-----BEGIN CERTIFICATE-----"))
}
