// Package botapi serves the HTTP API for bots: a subset of Mattermost's API v4, which openapi.yaml defines, and the
// Model Context Protocol. It stores nothing, so requests may reach any gateway. Each request acts through a session of
// package client/bot, and so has the permissions and rate limits of every other client. Start with routes.go.
package botapi

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/bot"
	"positivity-exchange/comms"
)

const (
	apiPrefix = "/api/v4/"
	mcpPath   = "/mcp"

	requestTimeout = 30 * time.Second // outlasts a failover
	maxBody        = 2 << 20          // fits the longest message, even if JSON escapes every character
	maxFormBytes   = 64 << 10         // what an upload may have besides its files
	// smallBody is the size from which a token's requests take turns. Decoded JSON can take 50 times its size.
	smallBody = 32 << 10
)

// Options configures a Handler. All fields are required.
type Options struct {
	// LogIn connects as the user with the public key, which the caller has derived from a token.
	LogIn func(ctx context.Context, user, key string, from netip.Addr) (*client.Session, error)
	// Admit reserves a session for an address.
	Admit func(from netip.Addr) (release func(), err error)
	// Authenticated is called for each request with a valid token.
	Authenticated func(*http.Request)
}

// Handler serves the API. It ignores cookies.
type Handler struct {
	opts     Options
	routes   []route
	sessions *sessions
	mcp      http.Handler
}

// New returns a handler, which the caller must close after its last request.
func New(opts Options) *Handler {
	return &Handler{opts: opts, routes: routeTable(), sessions: newSessions(opts), mcp: newMCPHandler()}
}

// Close ends the bots' sessions.
func (h *Handler) Close() { h.sessions.close() }

// Serves reports whether a request is for this package.
func Serves(r *http.Request) bool {
	return r.URL.Path == mcpPath || strings.HasPrefix("/"+strings.TrimLeft(r.URL.Path, "/"), apiPrefix)
}

func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	if err := h.serve(w, r); err != nil {
		writeError(w, err)
	}
}

func (h *Handler) serve(w http.ResponseWriter, r *http.Request) (err error) {
	found, isRoute := findRoute(h.routes, r)
	if !isRoute {
		return statusError{http.StatusNotImplemented, "px does not support this route; " + apiPrefix + "openapi.yaml lists those that it does"}
	}
	if r.URL.Path == mcpPath && hasForeignOrigin(r) {
		return statusError{http.StatusForbidden, "pages of other sites cannot use this server"}
	}
	q := &request{Request: r, w: w, handler: h, ctx: r.Context()}
	if !found.isUpload {
		if err := q.limitBody(maxBody); err != nil {
			return err
		}
	}
	if !found.isOpen {
		release, err := q.logIn(bearerToken(r))
		if err != nil {
			return err
		}
		defer release()
		h.opts.Authenticated(r)
	}
	if !found.isSlow {
		var cancel func()
		q.ctx, cancel = context.WithTimeout(q.ctx, requestTimeout)
		defer cancel()
	}
	if !found.isOpen && !found.isSlow && q.hasLargeBody() {
		if err := q.bot.largeBody.enter(q.ctx); err != nil {
			return err
		}
		defer q.bot.largeBody.leave()
		http.NewResponseController(w).SetReadDeadline(time.Now().Add(requestTimeout))
	}
	result, err := found.serve(q)
	if err == nil && result != nil {
		writeJSON(w, max(found.status, http.StatusOK), result)
	}
	return err
}

func bearerToken(r *http.Request) string {
	_, token, _ := strings.Cut(r.Header.Get("Authorization"), " ") // Mattermost's clients send Bearer, BEARER or Token.
	return token
}

// request is a request to one route.
type request struct {
	*http.Request
	w       http.ResponseWriter
	handler *Handler
	ctx     context.Context
	bot     *session // nil until logIn
}

// limitBody rejects a body of more than limit bytes, if possible before it is sent.
func (q *request) limitBody(limit int64) error {
	if q.ContentLength > limit {
		return &http.MaxBytesError{Limit: limit}
	}
	q.Body = http.MaxBytesReader(q.w, q.Body, limit)
	return nil
}

// hasLargeBody reports whether the body has at least smallBody bytes.
func (q *request) hasLargeBody() bool {
	if q.ContentLength >= 0 {
		return q.ContentLength >= smallBody
	}
	body := bufio.NewReaderSize(q.Body, smallBody)
	q.Body = io.NopCloser(body)
	_, err := body.Peek(smallBody)
	return err == nil
}

func (q *request) logIn(token string) (release func(), err error) {
	from, _ := netip.ParseAddrPort(q.RemoteAddr)
	q.bot, release, err = q.handler.sessions.acquire(q.ctx, token, from.Addr())
	return release, err
}

// decode returns the request's JSON body.
func decode[T any](q *request) (body T, err error) {
	err = json.NewDecoder(q.Body).Decode(&body)
	_, isTooLarge := errors.AsType[*http.MaxBytesError](err)
	switch {
	case errors.Is(err, io.EOF):
		err = badRequest("the request needs a JSON body")
	case err != nil && !isTooLarge:
		err = badRequest("cannot read the JSON body: %v", err)
	}
	return body, err
}

// isSet reports whether the query has a parameter, with any value except false.
func (q *request) isSet(name string) bool {
	isTrue, err := strconv.ParseBool(q.URL.Query().Get(name))
	return q.URL.Query().Has(name) && (isTrue || err != nil)
}

// page is the range that the query parameters page and per_page select.
type page struct{ skip, size int }

const (
	defaultPageSize = 60
	maxPageSize     = 200
	maxSkipped      = 100_000
)

// page reads the query parameters. Like Mattermost, it replaces invalid values with the defaults.
func (q *request) page() page {
	number, _ := strconv.Atoi(q.URL.Query().Get("page"))
	size, _ := strconv.Atoi(q.URL.Query().Get("per_page"))
	return newPage(number, size)
}

func newPage(number, size int) page {
	if size <= 0 {
		size = defaultPageSize
	}
	size = min(size, maxPageSize)
	return page{skip: min(max(number, 0), maxSkipped) * size, size: size}
}

// pageOf returns the part of a list that p selects.
func pageOf[T any](list []T, p page) []T {
	list = list[min(p.skip, len(list)):]
	return list[:min(p.size, len(list))]
}

func writeJSON(w http.ResponseWriter, status int, value any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	json.NewEncoder(w).Encode(value) //nolint:errcheck // The client has gone.
}

// statusError is an error with its HTTP status.
type statusError struct {
	status  int
	message string
}

func (e statusError) Error() string { return e.message }

func badRequest(format string, args ...any) error {
	return statusError{http.StatusBadRequest, fmt.Sprintf(format, args...)}
}

// errNotFound is the same for what does not exist and for what the bot may not see.
var errNotFound = statusError{http.StatusNotFound, "there is no such user, channel, post or file, or the bot cannot see it"}

// describe returns the status and the message for an error, and how long the client should wait before a retry.
func describe(err error) (e statusError, retry time.Duration) {
	refused, isRefused := errors.AsType[*client.RefusedError](err)
	if invalid, is := errors.AsType[*comms.Error](err); is && !isRefused {
		wait := time.Duration(invalid.Retry) * time.Millisecond
		refused, isRefused = &client.RefusedError{Code: invalid.Code, Message: invalid.Message, Retry: wait}, true
	}
	tooLarge, isTooLarge := errors.AsType[*http.MaxBytesError](err)
	switch {
	case errors.As(err, &e):
		return e, 0
	case isTooLarge:
		return statusError{http.StatusRequestEntityTooLarge, fmt.Sprintf("the request's body exceeds the limit of %d MiB", tooLarge.Limit>>20)}, 0
	case errors.Is(err, bot.ErrNoMessage), errors.Is(err, client.ErrNoRoom):
		return errNotFound, 0
	case errors.Is(err, bot.ErrBadCursor):
		return statusError{http.StatusBadRequest, err.Error()}, 0
	case errors.Is(err, bot.ErrBadToken), isRefused && refused.Code == comms.CodeNameTaken:
		return statusError{http.StatusUnauthorized, bot.ErrBadToken.Error()}, 0
	case !isRefused, comms.Retryable(refused.Code), refused.Code == comms.CodeInternal: // These errors name internal addresses.
		return statusError{http.StatusServiceUnavailable, "the cluster did not respond in time; try again"}, time.Second
	case refused.Code == comms.CodeTooMany && refused.Retry == 0: // Waiting does not help, as when the file space is full.
		return statusError{http.StatusForbidden, refused.Message}, 0
	}
	status, isSpecial := map[string]int{
		comms.CodeNameBlocked: http.StatusUnauthorized, comms.CodeNotAllowed: http.StatusForbidden,
		comms.CodeTooMany: http.StatusTooManyRequests,
	}[refused.Code]
	if !isSpecial {
		status = http.StatusBadRequest
	}
	return statusError{status, refused.Message}, refused.Retry
}

// appError is Mattermost's form of an error.
type appError struct {
	ID         string `json:"id"`
	Message    string `json:"message"`
	RequestID  string `json:"request_id"`
	StatusCode int    `json:"status_code"`
}

func newAppError(e statusError) appError {
	id := "px." + strings.ReplaceAll(strings.ToLower(http.StatusText(e.status)), " ", "_")
	if e.status == http.StatusUnauthorized { // Clients stop reconnecting at this ID.
		id = "api.context.session_expired.app_error"
	}
	return appError{ID: id, Message: e.message, StatusCode: e.status}
}

func writeError(w http.ResponseWriter, err error) {
	e, retry := describe(err)
	if retry > 0 {
		w.Header().Set("Retry-After", fmt.Sprint(int((retry+time.Second-1)/time.Second)))
	}
	if retry > 0 && e.status == http.StatusTooManyRequests { // Mattermost's clients read this header instead.
		w.Header().Set("X-Ratelimit-Reset", w.Header().Get("Retry-After"))
	}
	if e.status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", "Bearer")
	}
	writeJSON(w, e.status, newAppError(e))
}
