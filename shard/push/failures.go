package push

import (
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/allowlist"
	"positivity-exchange/shard/notify"
)

// failureShown is how long a failure stays in the cluster status if no later post shows that it is fixed.
const failureShown = time.Hour

// Failure describes a push notification that was not delivered.
type Failure struct {
	Host    string
	Reason  string    // safe to show to anyone: it contains no text from the server, and no network addresses
	RetryAt time.Time // set if the sender is paused
	Gone    bool      // the subscription has expired, and must be removed

	remedy     string // advice for operators on how to fix the failure
	serverDown bool   // the failure affects all topics of the host
	isInvalid  bool   // the notification or its target is invalid, so a retry is useless
	cause      error  // details for the log; may be nil
}

// Summary returns the failure without the details that only the log should have.
func (f *Failure) Summary() string { return "push notifications to " + f.Host + " fail: " + f.Reason }

// Error implements error.
func (f *Failure) Error() string {
	if f.cause == nil {
		return f.Summary()
	}
	return f.Summary() + ": " + f.cause.Error()
}

// Unwrap returns the underlying error, if any.
func (f *Failure) Unwrap() error { return f.cause }

// result converts the outcome of a post, which is nil for a success. A server's rejection is retried too: a proxy may
// return any status during an outage, and an operator may correct a token.
func (f *Failure) result() notify.Result {
	if f == nil || f.Gone {
		return notify.Result{}
	}
	return notify.Result{Failure: f.Summary(), Retry: !f.isInvalid, RetryAt: f.RetryAt}
}

// rejectsContent reports whether an HTTP status means that the same request can never succeed.
func rejectsContent(status int) bool {
	return status == http.StatusBadRequest || status == http.StatusRequestEntityTooLarge
}

func pausedFailure(host string, a answer) *Failure {
	f := &Failure{
		Host: host, Reason: "the server's rate limit is reached (HTTP 429)", RetryAt: a.retryAt, cause: a.reason,
		remedy: "px retries later; for a higher limit, use an access token (--push-token-file) or your own ntfy server",
	}
	if a.status != http.StatusTooManyRequests {
		f.Reason, f.remedy = fmt.Sprintf("the server returns HTTP %d", a.status), "px retries later"
	}
	return f
}

func httpStatusFailure(host string, a answer) *Failure {
	status := a.status
	f := &Failure{Host: host, Reason: fmt.Sprintf("the server returns HTTP %d", status), remedy: "look for the cause in the push server's log", serverDown: status >= 500}
	f.cause, f.isInvalid = a.reason, rejectsContent(status)
	if status == http.StatusUnauthorized || status == http.StatusForbidden {
		f.Reason = fmt.Sprintf("the access token is missing, wrong, or not valid for the topic (HTTP %d)", status)
		f.remedy = "put a valid token for this server in --push-token-file; if the user's topic URL has its own token, the user must correct that URL"
	}
	return f
}

func unreachableFailure(host string, cause error) *Failure {
	f := &Failure{Host: host, Reason: "the server cannot be reached", remedy: "see the shard's log for details", serverDown: true, cause: cause}
	if _, is := errors.AsType[*tls.CertificateVerificationError](cause); is {
		f.Reason = "the server's TLS certificate is not trusted"
	} else if _, is := errors.AsType[*net.AddrError](cause); is {
		f.Reason = "the server has a private address that --push-host does not allow"
	}
	return f
}

// failures holds the latest failure of each topic.
type failures struct {
	mu      sync.Mutex
	byTopic map[string]recentFailure
}

// recentFailure is a failure with the time until which the cluster status shows it.
type recentFailure struct {
	*Failure
	expires time.Time
}

// record stores the result of a post to a topic. A nil failure means success.
func (f *failures) record(topic *url.URL, failure *Failure, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	host := allowlist.HostOf(topic)
	if failure == nil {
		delete(f.byTopic, host+topic.RequestURI())
		maps.DeleteFunc(f.byTopic, func(_ string, r recentFailure) bool { return r.Host == host && r.serverDown })
		return
	}
	if f.byTopic == nil {
		f.byTopic = map[string]recentFailure{}
	}
	f.byTopic[host+topic.RequestURI()] = recentFailure{failure, now.Add(max(failureShown, failure.RetryAt.Sub(now)))}
}

// faults drops expired failures, and returns one fault for each host and reason.
func (f *failures) faults(now time.Time) (faults []comms.Fault) {
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.byTopic, func(_ string, r recentFailure) bool { return now.After(r.expires) })
	for _, r := range f.byTopic {
		faults = append(faults, comms.Fault{What: r.Summary(), Remedy: r.remedy})
	}
	slices.SortFunc(faults, func(a, b comms.Fault) int { return strings.Compare(a.What, b.What) })
	return slices.CompactFunc(faults, func(a, b comms.Fault) bool { return a.What == b.What })
}
