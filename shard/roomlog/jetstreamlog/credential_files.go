package jetstreamlog

import (
	"crypto/tls"
	"crypto/x509"
	"errors"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nkeys"

	"positivity-exchange/comms/tlsconn"
	"positivity-exchange/resources/textfile"
)

// These options replace those of the NATS library, which accept neither a byte-order mark nor UTF-16, as written by
// PowerShell. Like the library's, they reread the files for each connection, in case they were replaced.

// userCredentials replaces nats.UserCredentials.
func userCredentials(file string) nats.Option {
	token := func() (string, error) {
		text, err := textfile.Read(file)
		if err != nil {
			return "", err
		}
		return nkeys.ParseDecoratedJWT(text)
	}
	return nats.UserJWT(token, signer(file))
}

// nkey replaces nats.NkeyOptionFromSeed.
func nkey(file string) (nats.Option, error) {
	key, err := readKey(file)
	if err != nil {
		return nil, err
	}
	defer key.Wipe()
	public, err := key.PublicKey()
	if err != nil {
		return nil, err
	}
	if !nkeys.IsValidPublicUserKey(public) {
		return nil, errors.New("the file's key is not an NKey user seed")
	}
	return nats.Nkey(public, signer(file)), nil
}

// signer returns a function that signs with the key in file.
func signer(file string) nats.SignatureHandler {
	return func(nonce []byte) ([]byte, error) {
		key, err := readKey(file)
		if err != nil {
			return nil, err
		}
		defer key.Wipe()
		return key.Sign(nonce)
	}
}

func readKey(file string) (nkeys.KeyPair, error) {
	text, err := textfile.Read(file)
	if err != nil {
		return nil, err
	}
	return nkeys.ParseDecoratedNKey(text)
}

// tlsFiles replaces nats.RootCAs and nats.ClientCert. Without caFile, it uses the system's root certificates.
func tlsFiles(caFile, certFile, keyFile string) nats.Option {
	authorities := func() (*x509.CertPool, error) {
		config, err := tlsconn.Roots(caFile)
		if err != nil {
			return nil, err
		}
		return config.RootCAs, nil
	}
	if certFile == "" && keyFile == "" {
		return nats.ClientTLSConfig(nil, authorities)
	}
	return nats.ClientTLSConfig(func() (tls.Certificate, error) { return tlsconn.ReadPair(certFile, keyFile) }, authorities)
}
