package webd

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/crypto/acme"

	"positivity-exchange/resources/atomicfile"
)

const (
	orderTimeout = 5 * time.Minute
	// maxFailuresPerHour keeps restarts below the limit of Let's Encrypt, which is five failed validations an hour.
	maxFailuresPerHour = 4

	// Files in ACME.dir. The certificate and its key are in a file that is named after the host.
	accountKeyFile = "acme_account+key"
	failuresSuffix = "+failures" // after the host name
	orderSuffix    = "+order"    // after the host name; exists during an order, and has its challenge for other machines
)

var errValidation = errors.New("the certificate authority could not validate the host name")

// order obtains a new certificate from the authority.
func (a *ACME) order(ctx context.Context) (*tls.Certificate, error) {
	ctx, cancel := context.WithTimeout(ctx, orderTimeout)
	defer cancel()
	failures := a.recentFailures()
	if len(failures) >= maxFailuresPerHour {
		return nil, fmt.Errorf("%d validations failed in the last hour, and the certificate authority limits such failures: waiting until %s",
			len(failures), failures[0].Add(time.Hour).Format(time.RFC3339))
	}
	client, err := a.register(ctx)
	if err != nil {
		return nil, fmt.Errorf("register an account: %w", err)
	}
	order, err := client.AuthorizeOrder(ctx, acme.DomainIDs(a.host))
	if err != nil {
		return nil, fmt.Errorf("place an order: %w", err)
	}
	for _, url := range order.AuthzURLs {
		if err := a.validate(ctx, client, url, failures); err != nil {
			return nil, err
		}
	}
	if _, err := client.WaitOrder(ctx, order.URI); err != nil {
		return nil, fmt.Errorf("wait for the order: %w", err)
	}
	return a.finalize(ctx, client, order)
}

// register returns a client with an account at the authority.
func (a *ACME) register(ctx context.Context) (*acme.Client, error) {
	key, err := a.accountKey()
	if err != nil {
		return nil, err
	}
	client := &acme.Client{Key: key, DirectoryURL: a.directoryURL, UserAgent: "px", RetryBackoff: requestBackoff}
	if _, err := client.Register(ctx, &acme.Account{}, acme.AcceptTOS); err != nil && !errors.Is(err, acme.ErrAccountAlreadyExists) {
		return nil, err
	}
	return client, nil
}

// requestBackoff retries a request a few times, as an expired nonce requires. If the authority asks for a longer delay,
// or reports a rate limit, the order fails at once.
func requestBackoff(attempt int, _ *http.Request, response *http.Response) time.Duration {
	if attempt > 5 || response.StatusCode == http.StatusTooManyRequests || retryAfter(response.Header) > time.Second {
		return 0
	}
	return time.Second
}

// retryAfter returns the delay that a response asks for, if any. The library exports its parser only for rate limits,
// but an authority also sends the header during maintenance.
func retryAfter(header http.Header) time.Duration {
	delay, _ := acme.RateLimit(&acme.Error{ProblemType: "urn:ietf:params:acme:error:rateLimited", Header: header})
	return delay
}

// validate proves control of the host name, unless the authority remembers an earlier proof.
func (a *ACME) validate(ctx context.Context, client *acme.Client, url string, failures []time.Time) error {
	authorization, err := client.GetAuthorization(ctx, url)
	if err != nil || authorization.Status == acme.StatusValid {
		return err
	}
	i := slices.IndexFunc(authorization.Challenges, func(c *acme.Challenge) bool { return c.Type == "tls-alpn-01" })
	if i < 0 {
		return fmt.Errorf("%w: it does not offer the challenge tls-alpn-01", errValidation)
	}
	cert, err := client.TLSALPN01ChallengeCert(authorization.Challenges[i].Token, a.host)
	if err != nil {
		return err
	}
	text, err := encodeChain(cert.PrivateKey.(*ecdsa.PrivateKey), cert.Certificate)
	if err != nil {
		return err
	}
	if err := a.write(a.host+orderSuffix, text); err != nil {
		return err
	}
	a.challenge.Store(&cert)
	defer a.challenge.Store(nil)
	// The attempt counts as failed until it succeeds, because the process may be killed while it waits.
	if err := a.saveFailures(append(failures, time.Now())); err != nil {
		return err
	}
	if _, err = client.Accept(ctx, authorization.Challenges[i]); err == nil {
		_, err = client.WaitAuthorization(ctx, url)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errValidation, err)
	}
	return a.saveFailures(failures)
}

// finalize requests the certificate of a validated order, for a new key.
func (a *ACME) finalize(ctx context.Context, client *acme.Client, order *acme.Order) (*tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	request, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: []string{a.host}}, key)
	if err != nil {
		return nil, err
	}
	chain, _, err := client.CreateCertFromOrder(ctx, order, request, true)
	if err != nil {
		return nil, fmt.Errorf("fetch the certificate: %w", err)
	}
	text, err := encodeChain(key, chain)
	if err != nil {
		return nil, err
	}
	cert, err := a.parse(text)
	if err != nil {
		return nil, fmt.Errorf("the issued certificate is invalid: %w", err)
	}
	a.save(text)
	return cert, nil
}

// save stores a key and its certificate chain.
func (a *ACME) save(text []byte) {
	if err := a.write(a.host, text); err != nil {
		a.logger.Error("cannot save the TLS certificate, so a restart will request another", "err", err)
	}
}

// parse parses a key and its certificate chain, and checks that they are for the host.
func (a *ACME) parse(text []byte) (*tls.Certificate, error) {
	cert, err := tls.X509KeyPair(text, text)
	if err != nil {
		return nil, err
	}
	return &cert, cert.Leaf.VerifyHostname(a.host)
}

// load starts using the stored certificate, if there is one.
func (a *ACME) load() {
	text, err := os.ReadFile(filepath.Join(a.dir, a.host))
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	var cert *tls.Certificate
	if err == nil {
		cert, err = a.parse(text)
	}
	if err != nil {
		a.logger.Warn("cannot use the stored TLS certificate; requesting another", "err", err)
		return
	}
	a.use(cert)
}

// accountKey returns the key of the account at the authority. It generates one if there is none.
func (a *ACME) accountKey() (*ecdsa.PrivateKey, error) {
	path := filepath.Join(a.dir, accountKeyFile)
	text, err := os.ReadFile(path)
	if block, _ := pem.Decode(text); block != nil {
		return x509.ParseECPrivateKey(block.Bytes)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	if text, err = encodeKey(key); err != nil {
		return nil, err
	}
	// The orders of several host names may get here at once. Each may use its own key, and any of them may stay.
	tmp := a.host + "+" + accountKeyFile
	if err := a.write(tmp, text); err != nil {
		return nil, err
	}
	return key, os.Rename(filepath.Join(a.dir, tmp), path)
}

func encodeKey(key *ecdsa.PrivateKey) ([]byte, error) {
	der, err := x509.MarshalECPrivateKey(key)
	return pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der}), err
}

func encodeChain(key *ecdsa.PrivateKey, chain [][]byte) ([]byte, error) {
	text, err := encodeKey(key)
	for _, der := range chain {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return text, err
}

// recentFailures returns the times of the validations that failed in the last hour, oldest first.
func (a *ACME) recentFailures() (times []time.Time) {
	text, err := os.ReadFile(filepath.Join(a.dir, a.host+failuresSuffix))
	if err != nil || json.Unmarshal(text, &times) != nil {
		return nil
	}
	return slices.DeleteFunc(times, func(at time.Time) bool { return time.Since(at).Abs() > time.Hour })
}

func (a *ACME) saveFailures(times []time.Time) error {
	text, err := json.Marshal(times)
	if err != nil {
		return err
	}
	return a.write(a.host+failuresSuffix, text)
}

// write replaces a file in the ACME directory.
func (a *ACME) write(name string, content []byte) error {
	if err := os.MkdirAll(a.dir, 0o700); err != nil {
		return err
	}
	return atomicfile.Replace(filepath.Join(a.dir, name), content)
}
