package tlsconn

import (
	"bytes"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"positivity-exchange/resources/textfile"
)

const certificateType = "CERTIFICATE"

var (
	pemBegin = regexp.MustCompile(`-----BEGIN ([A-Z0-9 #.]+)-----`)
	// pemSpace matches white space, and the escaped line breaks of text that was copied out of JSON.
	pemSpace = regexp.MustCompile(`\s|\\[rn]`)
)

// pemFile is the content of a certificate, key or CA file.
type pemFile struct {
	blocks    []*pem.Block
	damaged   error // describes the first block that cannot be decoded
	encrypted bool  // a key requires a passphrase
	binary    bool  // the file begins like DER or PKCS #12
}

func readPEM(path string) (pemFile, error) {
	text, err := textfile.ReadPEM(path)
	return parsePEM(text), err
}

// parsePEM finds PEM blocks regardless of line breaks, indentation and the text between them. It exists because
// pem.Decode silently skips irregularly formatted blocks, such as those that result when cat joins a file without a
// final newline to one with a byte-order mark.
func parsePEM(text []byte) pemFile {
	f := pemFile{binary: len(text) > 1 && text[0] == 0x30 && text[1] >= 0x41}
	begins := pemBegin.FindAllSubmatchIndex(text, -1)
	for i, at := range begins {
		kind, body := string(text[at[2]:at[3]]), text[at[1]:]
		if i+1 < len(begins) {
			body = text[at[1]:begins[i+1][0]]
		}
		body, _, complete := bytes.Cut(body, []byte("-----END "+kind+"-----"))
		der, err := base64.StdEncoding.DecodeString(string(pemSpace.ReplaceAll(body, nil)))
		switch {
		case kind == "ENCRYPTED PRIVATE KEY", bytes.Contains(body, []byte("Proc-Type: 4,ENCRYPTED")):
			f.encrypted = true
		case complete && err == nil:
			f.blocks = append(f.blocks, &pem.Block{Type: kind, Bytes: der})
		case f.damaged != nil:
		case !complete:
			f.damaged = fmt.Errorf("block %d (%s) has no END line: the file is truncated; copy it again", i+1, kind)
		default:
			f.damaged = fmt.Errorf("block %d (%s) is not valid base64: the file is damaged; copy it again", i+1, kind)
		}
	}
	return f
}

// certificates returns the certificates that can be parsed, without duplicates. The error describes one that cannot, or
// explains why there are none.
func (f pemFile) certificates() (certs []*x509.Certificate, err error) {
	err = f.damaged
	for i, block := range f.blocks {
		if block.Type != certificateType {
			continue
		}
		cert, parseErr := x509.ParseCertificate(block.Bytes)
		if parseErr != nil {
			err = fmt.Errorf("block %d is not a valid certificate: %w", i+1, parseErr)
		} else if !slices.ContainsFunc(certs, cert.Equal) {
			certs = append(certs, cert)
		}
	}
	if err == nil && len(certs) == 0 {
		err = f.wrongContentError()
	}
	return certs, err
}

// key returns the first private key in PEM.
func (f pemFile) key() ([]byte, error) {
	for _, block := range f.blocks {
		if strings.HasSuffix(block.Type, "PRIVATE KEY") {
			return pem.EncodeToMemory(block), nil
		}
	}
	switch {
	case f.encrypted:
		return nil, errors.New("the key has a passphrase, which px cannot ask for: write it without one, with openssl pkey -in KEY -out NEW")
	case f.damaged != nil:
		return nil, fmt.Errorf("in the key file, %w", f.damaged)
	}
	return nil, fmt.Errorf("the key file holds no private key in PEM: %w", f.wrongContentError())
}

// wrongContentError describes a file that lacks the expected kind of block.
func (f pemFile) wrongContentError() error {
	switch {
	case len(f.blocks) > 0 && f.blocks[0].Type == "PKCS7":
		return errors.New("it is PKCS #7; convert it with openssl pkcs7 -print_certs -in FILE")
	case len(f.blocks) > 0:
		return fmt.Errorf("it contains a %s block instead; check that the right file was given", f.blocks[0].Type)
	case f.encrypted:
		return errors.New("it contains a private key instead; check that the right file was given")
	case f.binary:
		return errors.New("it is binary (DER or PKCS #12); convert it with openssl x509, openssl pkey or openssl pkcs12")
	}
	return errors.New("it has no -----BEGIN line")
}
