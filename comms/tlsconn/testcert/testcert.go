package testcert

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"time"
)

// Files holds the paths of the generated PEM files.
type Files struct {
	Cert, Key string // the server's certificate and its key
	CA        string // the certificate of the authority that signed it
}

// Authority is a test certificate authority. Create one with NewAuthority.
type Authority struct {
	From time.Time // NotBefore of issued certificates; zero means an hour ago

	dir    string
	cert   *x509.Certificate
	key    *ecdsa.PrivateKey
	serial int64
	chain  []byte // intermediate certificates in PEM
}

// NewAuthority creates a root authority that writes its files to dir.
func NewAuthority(dir string) (*Authority, error) {
	a, der, err := (&Authority{dir: dir}).newCA("a test's authority", time.Now().Add(24*time.Hour))
	if err != nil {
		return nil, err
	}
	return a, write(a.files().CA, encode("CERTIFICATE", der))
}

// Intermediate creates an intermediate authority signed by a. It writes to the same files, and appends the chain to each
// certificate that it issues.
func (a *Authority) Intermediate(until time.Time) (*Authority, error) {
	between, der, err := a.newCA("between", until)
	if err != nil {
		return nil, err
	}
	between.chain = append(encode("CERTIFICATE", der), a.chain...)
	return between, nil
}

// newCA creates an authority whose certificate is signed by a, or self-signed if a has no key.
func (a *Authority) newCA(name string, until time.Time) (made *Authority, der []byte, err error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: until,
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	signer, signerKey := a.cert, a.key
	if signer == nil {
		signer, signerKey = template, key
	}
	if der, err = x509.CreateCertificate(rand.Reader, template, signer, &key.PublicKey, signerKey); err != nil {
		return nil, nil, err
	}
	cert, err := x509.ParseCertificate(der)
	return &Authority{dir: a.dir, cert: cert, key: key, serial: max(a.serial, 1)}, der, err
}

func (a *Authority) files() Files {
	return Files{Cert: filepath.Join(a.dir, "cert.pem"), Key: filepath.Join(a.dir, "key.pem"), CA: filepath.Join(a.dir, "ca.pem")}
}

// Sign issues a certificate for the given host names or IP addresses, and overwrites the previous certificate and key
// files.
func (a *Authority) Sign(until time.Time, hosts ...string) (Files, error) {
	files := a.files()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return files, err
	}
	a.serial++
	template := &x509.Certificate{
		SerialNumber: big.NewInt(a.serial), Subject: pkix.Name{CommonName: "a test's server"},
		NotBefore: cmp.Or(a.From, time.Now().Add(-time.Hour)), NotAfter: until,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, &key.PublicKey, a.key)
	if err != nil {
		return files, err
	}
	secret, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return files, err
	}
	return files, errors.Join(write(files.Cert, append(encode("CERTIFICATE", der), a.chain...)), write(files.Key, encode("PRIVATE KEY", secret)))
}

func encode(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

func write(path string, text []byte) error { return os.WriteFile(path, text, 0o600) }
