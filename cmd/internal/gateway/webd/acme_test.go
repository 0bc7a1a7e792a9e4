package webd

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/acme"

	"positivity-exchange/cmd/internal/machine"
)

const (
	testHost   = "chat.px.test"
	testReason = "CAA record prevents issuance"
)

// startRejectingAuthority starts a certificate authority whose validations fail. It returns the directory URL and the
// number of validations so far.
func startRejectingAuthority(t *testing.T) (directory string, validations *atomic.Int64) {
	validations = new(atomic.Int64)
	var validated atomic.Bool // the current order
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Replay-Nonce", rand.Text())
		w.Header().Set("Location", "http://"+r.Host+r.URL.Path)
		body := `{"newNonce":"BASE/nonce","newAccount":"BASE/account","newOrder":"BASE/order"}`
		switch r.URL.Path {
		case "/order":
			validated.Store(false)
			w.WriteHeader(http.StatusCreated)
			body = `{"status":"pending","authorizations":["BASE/authorization"]}`
		case "/challenge":
			validated.Store(true)
			validations.Add(1)
		case "/authorization":
			body = `{"status":"pending","challenges":[{"type":"tls-alpn-01","url":"BASE/challenge","token":"t"}]}`
			if validated.Load() {
				body = `{"status":"invalid","challenges":[{"error":{"detail":"` + testReason + `"}}]}`
			}
		}
		fmt.Fprint(w, strings.ReplaceAll(body, "BASE", "http://"+r.Host))
	}))
	t.Cleanup(server.Close)
	return server.URL, validations
}

// storeCertificate stores a certificate that is valid for life, of which left remains.
func storeCertificate(t *testing.T, a *ACME, life, left time.Duration) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{DNSNames: []string{testHost}, NotBefore: time.Now().Add(left - life), NotAfter: time.Now().Add(left)}
	der, createErr := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	text, err := encodeKey(key)
	text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	if err := errors.Join(createErr, err, a.write(testHost, text)); err != nil {
		t.Fatal(err)
	}
}

func TestVisitorsAndRestartsStayBelowTheLimitOnFailedValidations(t *testing.T) {
	directory, validations := startRejectingAuthority(t)
	dir := t.TempDir()
	var a *ACME
	for start := range 10 {
		a = NewACME(testHost, directory, dir, nil, slog.New(slog.DiscardHandler))
		if err := a.renewIfDue(t.Context()); err == nil || strings.Contains(err.Error(), testReason) != (start < maxFailuresPerHour) {
			t.Errorf("start %d: %v", start+1, err)
		}
		for _, protocols := range [][]string{nil, {acme.ALPNProto}} {
			if _, err := a.certificateFor(&tls.ClientHelloInfo{ServerName: testHost, SupportedProtos: protocols}); err == nil {
				t.Errorf("a visitor with the protocols %q got a certificate", protocols)
			}
		}
	}
	if n := validations.Load(); n != maxFailuresPerHour {
		t.Errorf("%d validations, want %d", n, maxFailuresPerHour)
	}
	failures := a.recentFailures()
	failures[0] = failures[0].Add(-time.Hour)
	if err := a.saveFailures(failures); err != nil {
		t.Fatal(err)
	}
	if err := a.renewIfDue(t.Context()); !errors.Is(err, errValidation) {
		t.Errorf("an hour after the first failure: %v, want another validation", err)
	}
}

// cancellingWriter cancels a context once the written log has an error.
type cancellingWriter struct {
	bytes.Buffer
	cancel func()
}

func (w *cancellingWriter) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte("level=ERROR")) {
		w.cancel()
	}
	return w.Buffer.Write(p)
}

func TestFailedRenewalIsReportedAtOnce(t *testing.T) {
	const day = 24 * time.Hour
	directory, _ := startRejectingAuthority(t)
	for _, c := range []struct {
		life, left time.Duration
		due        bool
	}{
		{90 * day, 31 * day, false},
		{90 * day, 29 * day, true},
		{365 * day, 31 * day, false},
		{6 * day, 3 * day, false},
		{6 * day, day, true},
		{90 * day, -day, true},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		log := &cancellingWriter{cancel: cancel}
		a := NewACME(testHost, directory, t.TempDir(), nil, slog.New(slog.NewTextHandler(log, nil)))
		storeCertificate(t, a, c.life, c.left)
		a.load()
		if due := a.renewIfDue(ctx) != nil; due != c.due {
			t.Fatalf("%+v: a renewal was attempted: %t", c, due)
		}
		if !c.due {
			continue
		}
		a.watch(ctx)
		metrics := scrapeMetrics(New(Options{Certificate: a}))
		if !strings.Contains(log.String(), "cannot renew") || !strings.Contains(log.String(), testReason) {
			t.Errorf("%+v: the log lacks the failure or its reason:\n%s", c, log)
		}
		if !strings.Contains(metrics, "\npx_web_acme_failing 1\n") {
			t.Errorf("%+v: the metrics lack the failure:\n%s", c, metrics)
		}
		if _, err := a.certificateFor(&tls.ClientHelloInfo{ServerName: testHost}); err != nil {
			t.Errorf("%+v: the old certificate is not served: %v", c, err)
		}
	}
}

func TestGatewayOrdersOnlyIfNoOtherMachineHasACertificateOrAnOrder(t *testing.T) {
	const day = 24 * time.Hour
	directory, _ := startRejectingAuthority(t)
	for name, c := range map[string]struct {
		left     time.Duration // of the other machine's certificate
		orderAge time.Duration // 0: the other machine has no order
		want     error
	}{
		"a fresh certificate":           {left: 80 * day},
		"a certificate that is due":     {left: day, want: errValidation},
		"a pending order":               {left: day, orderAge: time.Second, want: errPeerOrder},
		"the order of a killed gateway": {left: day, orderAge: orderTimeout, want: errValidation},
	} {
		logger := slog.New(slog.DiscardHandler)
		other := NewACME(testHost, directory, t.TempDir(), nil, logger)
		storeCertificate(t, other, 90*day, c.left)
		other.load()
		if c.orderAge > 0 {
			if err := other.claimOrder(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		a := NewACME(testHost, directory, t.TempDir(), func(_ context.Context, file string) []machine.ACMEFile {
			content, _ := os.ReadFile(filepath.Join(other.dir, file))
			return []machine.ACMEFile{{Content: content, Age: c.orderAge}}
		}, logger)
		if err := a.renewIfDue(t.Context()); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
		if _, err := os.Stat(filepath.Join(a.dir, testHost+orderSuffix)); err == nil {
			t.Errorf("%s: the claim remains", name)
		}
		restarted := NewACME(testHost, directory, a.dir, nil, logger)
		restarted.load()
		if got, want := restarted.Expires(), other.Expires(); !got.Equal(want) {
			t.Errorf("%s: the stored certificate expires at %v, want %v", name, got, want)
		}
	}
}

func TestAuthorityDecidesTheDelay(t *testing.T) {
	for _, c := range []struct {
		status     int
		retryAfter string
		want       time.Duration
	}{
		{http.StatusTooManyRequests, "", minACMERetry},
		{http.StatusTooManyRequests, "nonsense", minACMERetry},
		{http.StatusTooManyRequests, "172800", 48 * time.Hour},
		{http.StatusServiceUnavailable, time.Now().Add(3 * time.Hour).UTC().Format(http.TimeFormat), 3 * time.Hour},
	} {
		var requests atomic.Int64
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			requests.Add(1)
			w.Header().Set("Retry-After", c.retryAfter)
			w.WriteHeader(c.status)
		}))
		defer server.Close()
		err := NewACME(testHost, server.URL, t.TempDir(), nil, slog.New(slog.DiscardHandler)).renewIfDue(t.Context())
		if got := retryDelay(err, 0); got > c.want || got < c.want*9/10 {
			t.Errorf("%+v: the delay after %q is %v", c, err, got)
		}
		if n := requests.Load(); n != 1 {
			t.Errorf("%+v: %d requests, want 1", c, n)
		}
	}
}

func TestFailedValidationsSlowDownToOneADay(t *testing.T) {
	const day = 24 * time.Hour
	var attempts [10]int
	for at := time.Duration(0); at < 10*day; at += retryDelay(errValidation, at) {
		attempts[at/day]++
	}
	for i, limit := range []int{20, 4, 2, 2, 1, 1, 1, 1, 1, 1} {
		if attempts[i] < 1 || attempts[i] > limit {
			t.Errorf("day %d has %d attempts, want 1 to %d", i+1, attempts[i], limit)
		}
	}
}

func TestFailureStaysReportedDuringALongDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := NewACME(testHost, "", t.TempDir(), nil, slog.New(slog.DiscardHandler))
		a.setFailing(true)
		a.removeFailingFile() // A file's time is not virtual, so only a new file shows that it was written again.
		if err := a.pause(t.Context(), acmeInterval+time.Minute); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(filepath.Join(a.dir, testHost+machine.ACMEFailingSuffix)); err != nil {
			t.Errorf("the failure was not reported again: %v", err)
		}
	})
}
