package push

import (
	"bytes"
	"context"
	"crypto/ecdh"
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/allowlist"
)

// WebServices returns the hosts of the browser vendors' push services. A leading "*" stands for any subdomain.
func WebServices() []string {
	return []string{
		"fcm.googleapis.com", "jmt17.google.com", "updates.push.services.mozilla.com",
		"*.push.apple.com", "*.notify.windows.com",
	}
}

// WebPoster posts notifications to browsers' subscriptions (RFC 8030). It shares nothing with a Poster: an endpoint can
// have any path, and must not receive an ntfy access token.
type WebPoster struct {
	webURL string
	hosts  Hosts // allowed in addition to WebServices
	client *http.Client

	tokens   vapidTokens
	backoff  *backoff
	failures *failures
}

// NewWebPoster returns a poster whose notifications link to the web client at webURL. If roots is nil, it trusts the
// system's certificate authorities.
func NewWebPoster(webURL string, hosts Hosts, roots *x509.CertPool) *WebPoster {
	return &WebPoster{webURL: webURL, hosts: hosts, client: newClient(hosts, roots), backoff: &backoff{}, failures: &failures{}}
}

// With returns a poster with other settings, which trusts the system's certificate authorities. It shares the pauses
// and failures of p.
func (p *WebPoster) With(webURL string, hosts Hosts) *WebPoster {
	next := NewWebPoster(webURL, hosts, nil)
	next.backoff, next.failures = p.backoff, p.failures
	return next
}

// Check returns nil if px may post to an endpoint. The error is a *comms.Error.
func (p *WebPoster) Check(endpoint string) error {
	u, err := url.Parse(endpoint)
	if err != nil || u.Scheme != "https" || u.User != nil || u.Host == "" {
		return &comms.Error{Code: comms.CodeBadField, Message: "a push endpoint must be an HTTPS URL without credentials"}
	}
	host := allowlist.HostOf(u)
	isHost := func(service string) bool {
		suffix, isWildcard := strings.CutPrefix(service, "*")
		return host == service || isWildcard && len(host) > len(suffix) && strings.HasSuffix(host, suffix)
	}
	if slices.ContainsFunc(WebServices(), isHost) && !strings.ContainsAny(host, "*[") || p.hosts.Check(endpoint) == nil {
		return nil
	}
	return &comms.Error{
		Code:    comms.CodeNotAllowed,
		Message: "this server does not send notifications to " + host + "; an operator can add it to web-push-host with px config set",
	}
}

// Post makes at most one attempt to post a notification, and none while the endpoint is rate limited. It returns nil on
// success. Of the endpoint, the failure contains only the host.
func (p *WebPoster) Post(ctx context.Context, key accounts.PushKey, to *accounts.Subscription, m WebMessage) *Failure {
	request, err := p.newRequest(ctx, key, to, m)
	if err != nil {
		return &Failure{Host: "the push service", Reason: "the subscription is invalid", isInvalid: true}
	}
	failure := p.send(request)
	if failure != nil && failure.Gone {
		p.failures.record(request.URL, nil, time.Now())
	} else {
		p.failures.record(request.URL, failure, time.Now())
	}
	return failure
}

func (p *WebPoster) newRequest(ctx context.Context, key accounts.PushKey, to *accounts.Subscription, m WebMessage) (*http.Request, error) {
	browser, auth, err := to.Keys()
	if err != nil {
		return nil, err
	}
	plain, err := m.payload(p.webURL)
	if err != nil {
		return nil, err
	}
	sender, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	salt := make([]byte, saltLength)
	rand.Read(salt)
	body, err := encrypt(plain, browser, auth, sender, salt)
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, to.Endpoint, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	authorization, err := p.tokens.authorization(key, originOf(request.URL), p.webURL, time.Now())
	request.Header.Set("Authorization", authorization)
	request.Header.Set("Content-Type", "application/octet-stream")
	request.Header.Set("Content-Encoding", "aes128gcm")
	request.Header.Set("TTL", "86400")
	request.Header.Set("Urgency", "high")
	return request, err
}

// send sends the request unless its endpoint is not allowed or is rate limited. It returns nil on success.
func (p *WebPoster) send(request *http.Request) *Failure {
	endpoint, host := request.URL.String(), allowlist.HostOf(request.URL)
	if err := p.Check(endpoint); err != nil {
		return &Failure{Host: host, Reason: "the host is not allowed", remedy: "allow it with --web-push-host on every shard"}
	}
	// The limit counts per endpoint, so that one device cannot pause the notifications of all others.
	a, err := p.backoff.do(p.client, endpoint, request)
	status := a.status
	switch {
	case err != nil:
		failure := unreachableFailure(host, err)
		failure.Reason = strings.Replace(failure.Reason, "--push-host", "--web-push-host", 1)
		return failure
	case !a.retryAt.IsZero():
		failure := pausedFailure(host, a)
		failure.remedy = "px posts to the affected devices again after a pause"
		return failure
	case status/100 == 2:
		return nil
	}
	failure := &Failure{
		Host: host, Reason: fmt.Sprintf("the server returns HTTP %d", status), serverDown: status >= 500, cause: a.reason,
		Gone: status == http.StatusNotFound || status == http.StatusGone, isInvalid: rejectsContent(status),
		remedy: "if this continues, affected users should turn notifications off and on again",
	}
	if status == http.StatusUnauthorized || status == http.StatusForbidden {
		failure.remedy = "check the shard's clock, and that --web-url has a public host name"
	}
	return failure
}

// Faults is like Poster.Faults. A nil WebPoster has none.
func (p *WebPoster) Faults(now time.Time) []comms.Fault {
	if p == nil {
		return nil
	}
	return p.failures.faults(now)
}
