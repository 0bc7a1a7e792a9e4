package push

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	// minBackoff and maxBackoff bound the pause after a rejection without Retry-After. ntfy sends no such header, and ntfy.sh bans
	// addresses that keep exceeding its limits.
	minBackoff = time.Minute
	maxBackoff = time.Hour
	// maxRetryAfter bounds the pause that a server can request. Daily quotas reset within that time.
	maxRetryAfter = 24 * time.Hour
	// probeWait is how long a sender's other posts are deferred while one request tests whether its rate limit has
	// ended.
	probeWait = time.Second
)

// backoff tracks the senders that a push server has rate limited. A sender is a push server's host together with the
// credentials used there, or a Web Push endpoint. When a sender's pause ends, a single request (the probe) tests
// whether the limit still applies.
type backoff struct {
	mu     sync.Mutex
	paused map[string]pause // by sender
}

// pause is the rate limit state of one sender.
type pause struct {
	since   time.Time // time of the first rejection in the current series
	until   time.Time
	status  int // of the latest rejection
	probing bool
}

// maxReason limits how much of a response's body is logged.
const maxReason = 300

// answer is a push server's response.
type answer struct {
	status  int
	reason  error     // the server's explanation of a failure, for the log; may be nil
	retryAt time.Time // set if the sender is paused
}

// do sends a request, unless the sender is paused. Neither the error nor the reason contains the URL, which is secret.
func (b *backoff) do(client *http.Client, sender string, request *http.Request) (answer, error) {
	wait, probe := b.admit(sender, time.Now())
	if !wait.IsZero() {
		b.mu.Lock()
		defer b.mu.Unlock()
		return answer{status: cmp.Or(b.paused[sender].status, http.StatusTooManyRequests), retryAt: wait}, nil
	}
	if probe {
		defer b.endProbe(sender)
	}
	response, err := client.Do(request)
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return answer{}, failed.Err
	}
	defer response.Body.Close()
	a := answer{status: response.StatusCode}
	if a.status/100 != 2 {
		a.reason = readReason(request, response)
	}
	switch a.status {
	case http.StatusTooManyRequests, http.StatusServiceUnavailable, http.StatusNotAcceptable: // Microsoft throttles with 406.
		a.retryAt = b.pause(sender, a.status, response.Header.Get("Retry-After"), time.Now())
	}
	return a, nil
}

// readReason returns a server's explanation of a failure, without the secrets of the request that it may quote.
func readReason(request *http.Request, response *http.Response) error {
	body, _ := io.ReadAll(io.LimitReader(response.Body, 16<<10)) // A partial explanation is still useful.
	text := response.Header.Get("X-WNS-Error-Description") + " " + string(body)
	secrets := request.URL.RequestURI() + " " + request.URL.Path + " " + request.Header.Get("Authorization")
	for _, secret := range strings.FieldsFunc(secrets, func(r rune) bool { return strings.ContainsRune("/?&=, ", r) }) {
		isTopic := secret == path.Base(request.URL.Path)
		if isTopic || len(secret) >= 8 {
			text = strings.ReplaceAll(text, secret, "…")
		}
	}
	if text = strings.Join(strings.Fields(text), " "); text == "" {
		return nil
	}
	return fmt.Errorf("%.*q", maxReason, text)
}

// admit returns the time until which the sender must wait, or zero if it may post now. If probe is true, the caller must
// call endProbe after the request.
func (b *backoff) admit(sender string, now time.Time) (wait time.Time, probe bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	p, paused := b.paused[sender]
	switch {
	case !paused:
		return time.Time{}, false
	case now.Before(p.until):
		return p.until, false
	case p.probing:
		return now.Add(probeWait), false
	}
	p.probing = true
	b.paused[sender] = p
	return time.Time{}, true
}

// endProbe is called after the request that tested whether a sender is still rate limited. It lifts the sender's
// pause, unless that request was rejected too and has started a new pause.
func (b *backoff) endProbe(sender string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.paused[sender].probing {
		delete(b.paused, sender)
	}
}

// pause records a response that asks for a later retry, and returns when the sender may post again. Without a valid
// Retry-After header, the pause equals the time since the first of the consecutive rejections, so the total waiting
// time doubles with each rejection.
func (b *backoff) pause(sender string, status int, retryAfter string, now time.Time) (until time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	maps.DeleteFunc(b.paused, func(_ string, p pause) bool { return now.Sub(p.until) > maxBackoff })
	p, known := b.paused[sender]
	if !known {
		p.since = now
	}
	delay, ok := parseRetryAfter(retryAfter, now)
	if !ok {
		delay = min(max(now.Sub(p.since), minBackoff), maxBackoff)
	}
	if until = now.Add(delay); until.Before(p.until) { // a concurrent request was told to wait longer
		until = p.until
	}
	if b.paused == nil {
		b.paused = map[string]pause{}
	}
	b.paused[sender] = pause{since: p.since, until: until, status: status}
	return until
}

// parseRetryAfter reads a Retry-After header, which holds seconds or an HTTP date. It is not ok unless the time is in the
// future.
func parseRetryAfter(value string, now time.Time) (delay time.Duration, ok bool) {
	if seconds, err := strconv.ParseUint(value, 10, 32); err == nil || errors.Is(err, strconv.ErrRange) {
		delay = time.Duration(seconds) * time.Second
	} else if at, err := http.ParseTime(value); err == nil {
		delay = at.Sub(now)
	}
	return min(delay, maxRetryAfter), delay > 0
}
