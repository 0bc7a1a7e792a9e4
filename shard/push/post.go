package push

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/allowlist"
)

// postTimeout limits the request for one notification.
const postTimeout = 10 * time.Second

// Poster posts push notifications. The zero value posts nothing.
type Poster struct {
	Hosts           // the allowed push servers
	WebURL   string // URL of the web client, which notifications link to; empty: no links
	client   *http.Client
	backoff  *backoff
	failures *failures
}

// NewPoster returns a Poster for the given hosts.
func NewPoster(hosts Hosts) Poster {
	return Poster{Hosts: hosts, backoff: &backoff{}, failures: &failures{}, client: newClient(hosts, nil)}
}

// With returns a Poster with other settings. It shares the pauses and failures of p.
func (p Poster) With(hosts Hosts, webURL string) Poster {
	p.Hosts, p.WebURL, p.client = hosts, webURL, newClient(hosts, nil)
	return p
}

// newClient returns a client that connects only to the addresses that hosts allows, and follows no redirect. It never
// uses a proxy, which would prevent it from checking the resolved addresses.
func newClient(hosts Hosts, roots *x509.CertPool) *http.Client {
	dialer := net.Dialer{Timeout: postTimeout, Control: hosts.checkDialAddress}
	return &http.Client{
		Transport: &http.Transport{
			DialContext: dialer.DialContext, DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: roots},
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Timeout:       postTimeout,
	}
}

// Post makes at most one attempt to post a notification to a topic URL, and none while the sender is rate limited. Text
// from users goes only into the body, which ntfy does not interpret. The error is a *Failure, and contains neither the
// topic nor credentials.
func (p Poster) Post(ctx context.Context, topic, notice string) error {
	return p.PostAbout(ctx, topic, notice, "")
}

// PostAbout is like Post. Tapping the notification opens room in the web client, or else its last room.
func (p Poster) PostAbout(ctx context.Context, topic, notice, room string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, topic, strings.NewReader(notice))
	if err != nil {
		return &Failure{Host: "the push server", Reason: "the topic URL is invalid", isInvalid: true}
	}
	if p.WebURL != "" {
		request.Header.Set("Click", strings.TrimSuffix(p.WebURL+"/#"+url.PathEscape(room), "#"))
	}
	failure := p.send(request)
	if p.failures != nil {
		p.failures.record(request.URL, failure, time.Now())
	}
	if failure != nil {
		return failure
	}
	return nil
}

// send sends the request unless its host is not allowed or its sender is rate limited. It returns nil on success.
func (p Poster) send(request *http.Request) *Failure {
	host := allowlist.HostOf(request.URL)
	if err := p.Check(request.URL.String()); err != nil {
		return &Failure{Host: host, Reason: "the host is not allowed", cause: err}
	}
	request.Header.Set("Content-Type", "text/plain; charset=utf-8")
	request.Header.Set("Title", "px")
	p.authorize(request)

	// ntfy counts messages per account, or per IP address for requests without one.
	sender := host + " " + request.Header.Get("Authorization")
	a, err := p.backoff.do(p.client, sender, request)
	switch {
	case err != nil:
		return unreachableFailure(host, err)
	case !a.retryAt.IsZero():
		return pausedFailure(host, a)
	case a.status/100 != 2:
		return httpStatusFailure(host, a)
	}
	return nil
}

// Faults lists recent delivery failures by host and reason. Cluster status is public, so they name no user or topic.
func (p Poster) Faults(now time.Time) []comms.Fault {
	if p.failures == nil {
		return nil
	}
	return p.failures.faults(now)
}
