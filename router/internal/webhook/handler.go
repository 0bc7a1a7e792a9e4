package webhook

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"regexp"
	"strings"
	"time"

	"golang.org/x/sync/semaphore"

	"positivity-exchange/client"
	"positivity-exchange/client/parts"
	"positivity-exchange/comms"
	"positivity-exchange/comms/atname"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/resources/contain"
	"positivity-exchange/router/payload"
)

const (
	maxRequests        = 100             // concurrent authenticated requests, except slow uploads
	maxRequestsPerUser = 25              // concurrent authenticated requests per user, except slow uploads
	maxUnauthenticated = 500             // concurrent requests that are not authenticated yet; ntfy's format has the token in the body
	maxParsing         = 4               // bodies that are decoded and parsed at once, which takes many times their size in memory
	maxUnstored        = 500             // messages per user that wait to be stored; a long one counts once for each comms.MaxContent bytes
	storeTimeout       = 4 * time.Second // how long a sender waits for the result; Gitea gives up after 5 s
)

// Rooms gives the Handler access to the cluster's rooms. The router implements it.
type Rooms interface {
	// Say posts a message of up to parts.MaxText bytes, and returns once it is stored. again means that it may be
	// stored already. For unnotified, see comms.Fields.Unnotified.
	Say(ctx context.Context, who comms.Person, p client.Pending, again bool) (unnotified string, err error)
	// Edit replaces the text of one of the user's messages.
	Edit(ctx context.Context, who comms.Person, room string, seq uint64, text string) error
	// History returns a page of a room's records.
	History(ctx context.Context, q comms.History) (comms.HistoryPage, error)
	// Follow calls onRecord with each new record of a room until ctx ends. It returns once the subscription is
	// active. ended is closed when the subscription ends, for example because the user has lost access. onRecord must
	// not block.
	Follow(ctx context.Context, who comms.Person, room string, onRecord func(comms.Record)) (ended <-chan struct{}, err error)
}

// Options configures a Handler. All fields are required.
type Options struct {
	Names     *accounts.Directory
	ReadNames func(context.Context) // brings Names up to date
	Rooms     Rooms
	Go        func(func()) // starts a goroutine that the router waits for at shutdown
	Logger    *slog.Logger
}

// Handler serves webhook posts.
type Handler struct {
	Options
	ctx             context.Context
	requests        *semaphore.Weighted // limits authenticated requests in progress
	slow            *semaphore.Weighted // limits slow uploads, which have released their request slot
	unauthenticated *semaphore.Weighted // limits requests without a token in the URL or a header
	parsing         *semaphore.Weighted

	mu         contain.Mutex
	quotas     map[string]*userQuota    // by user name; entries are never removed
	deliveries map[string]*delivery     // deliveries that may be retried, by the key from Handler.deliver
	newest     map[string]*delivery     // the last delivery whose sender repeats requests, by webhook key; never removed
	trackers   map[string]*alertTracker // by webhook key
}

// New creates a Handler, which serves until ctx ends.
func New(ctx context.Context, opts Options) *Handler {
	return &Handler{
		Options: opts, ctx: ctx,
		requests: semaphore.NewWeighted(maxRequests), slow: semaphore.NewWeighted(maxSlow),
		unauthenticated: semaphore.NewWeighted(maxUnauthenticated), parsing: semaphore.NewWeighted(maxParsing),
		quotas: map[string]*userQuota{}, deliveries: map[string]*delivery{}, trackers: map[string]*alertTracker{},
		newest: map[string]*delivery{},
	}
}

// userQuota limits the work in progress for one user's webhooks, so that a noisy integration or a stalled room does
// not block other users.
type userQuota struct {
	requests *semaphore.Weighted
	slow     *semaphore.Weighted
	unstored *semaphore.Weighted // limits the user's messages that are accepted but not stored yet
}

// quotaOf returns a user's quota, and creates it if necessary.
func (h *Handler) quotaOf(name string) *userQuota {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.quotas[name]
	if s == nil {
		s = &userQuota{
			semaphore.NewWeighted(maxRequestsPerUser), semaphore.NewWeighted(maxSlowPerUser),
			semaphore.NewWeighted(maxUnstored),
		}
		h.quotas[name] = s
	}
	return s
}

// authenticatedWebhook is the webhook that a request has authenticated as.
type authenticatedWebhook struct {
	accounts.Webhook
	*userQuota
	key string // hash of the webhook's token, from comms.HookKey
}

// person returns the user as whom the webhook posts.
func (c *authenticatedWebhook) person() comms.Person { return comms.Person{User: c.User, Key: c.key} }

var (
	errBusy           = errors.New("the router is overloaded")
	errAccountsUnread = errors.New("webhooks are not loaded yet; try again shortly")
	errNoHook         = &httpError{http.StatusNotFound, "no such webhook: the URL is wrong or was revoked"}
	errReadOnly       = &httpError{http.StatusForbidden, "this webhook is read-only; create one for posting with px webhook create"}
	errEmpty          = &httpError{http.StatusBadRequest, "the request contains no text to post"}
)

// httpError is the error response to a webhook request whose message is not stored.
type httpError struct {
	status  int
	message string
}

func (r *httpError) Error() string { return r.message }

// ServeHTTP posts a webhook request to its room, and responds once the message is stored.
func (h *Handler) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	n, err := h.process(w, req)
	var refused *httpError
	var byRoom *client.RefusedError
	answer := "ok" // Slack senders accept only this exact body, without a newline.
	if n.omitted > 0 {
		answer = "stored without its middle, " + omissionNotice(n.omitted) + "\n"
	}
	if warning := cmp.Or(n.unnotified, n.overLimit); warning != "" && err == nil {
		w.Header().Set("Px-Warning", warning)
	}
	switch {
	case errors.As(err, &refused):
		http.Error(w, refused.message, refused.status)
	case errors.As(err, &byRoom) && byRoom.Code != comms.CodeTooMany && !comms.Retryable(byRoom.Code):
		http.Error(w, byRoom.Message, http.StatusForbidden)
	case errors.Is(err, contain.ErrPanic):
		http.Error(w, err.Error(), http.StatusInternalServerError)
	case err != nil: // not 429, which many senders treat as permanent
		h.Logger.Debug("cannot store a webhook message yet", "err", err)
		w.Header().Set("Retry-After", "1")
		http.Error(w, "the message is not stored yet; send it again in a second", http.StatusServiceUnavailable)
	case n.AsJSON:
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(map[string]any{"id": comms.NewSessionID(), "time": time.Now().Unix(), "event": "message", "topic": "px", "message": answer}) //nolint:errcheck // fails only if the caller has disconnected
	default:
		w.Header().Set("Content-Type", "text/plain")
		io.WriteString(w, answer) //nolint:errcheck // fails only if the caller has disconnected
	}
}

// post is a parsed webhook request. It does not keep the raw request body.
type post struct {
	payload.Notice
	bodyHash [sha256.Size]byte
	omitted  int64 // bytes that are missing from the middle of Text

	unnotified, overLimit string // why a mention notifies fewer users than it names, for the sender
}

// process authenticates, reads and stores a request, and returns its parsed form.
func (h *Handler) process(w http.ResponseWriter, req *http.Request) (p post, err error) {
	began := time.Now()
	from, err := h.authenticate(req, "")
	var pools []*semaphore.Weighted
	switch {
	case err == nil:
		pools = []*semaphore.Weighted{from.requests, h.requests}
	case err == errNoHook && strings.Trim(req.URL.Path, "/") == "":
		pools = []*semaphore.Weighted{h.unauthenticated}
	default:
		return p, err
	}
	held, ok := acquire(storeTimeout, pools...)
	if !ok {
		return p, errBusy
	}
	defer held.release()
	waited := time.Since(began)
	var u upload
	inBody := from == nil
	if !inBody {
		u, err = h.readAuthenticatedBody(w, req, from, &held)
	} else {
		u, from, err = h.readNtfyRequest(req)
	}
	if err != nil {
		return p, err
	}
	// Do not use the request's context: the message must be stored even if the sender disconnects.
	ctx, cancel := context.WithTimeout(h.ctx, storeTimeout-waited)
	defer cancel()
	// Wait for a parsing slot without a timeout: the number of waiting requests is limited, and most senders would
	// not retry.
	h.parsing.Acquire(context.Background(), 1) //nolint:errcheck // the context never ends
	p, err = func() (post, error) {
		defer h.parsing.Release(1)
		return parse(req, u)
	}()
	switch {
	case err != nil:
		return p, err
	case inBody && comms.HookKey(p.Topic) != from.key:
		// The request was authenticated with a token found in the body, but the parsed topic field holds something
		// else. The token is then part of the message, and posting the message might reveal it.
		return p, errNoHook
	case p.Quiet:
		return p, nil
	case p.Text == "":
		return p, errEmpty
	case p.Group != "":
		p.unnotified, err = h.postAlerts(ctx, from, p.Notice)
	default:
		p.unnotified, err = h.deliver(ctx, req.Context(), from, p)
	}
	return p, err
}

// topicField matches a token in the field topic of JSON, a form or a multipart form.
var topicField = regexp.MustCompile(`(?:"(?i:topic)"\s*:\s*"|(?:^|&)topic=|name="topic"\s+)([a-z0-9]{26})\b`)

// readNtfyRequest reads and authenticates a request in the format of the ntfy push service, where the body's topic
// field holds the webhook's token. The sender is not authenticated yet, so the body must be small, and is only searched
// for the token, not parsed.
func (h *Handler) readNtfyRequest(req *http.Request) (upload, *authenticatedWebhook, error) {
	u, err := readWhole(req, maxTopicBody)
	if err != nil {
		return u, nil, responseForReadError(err, errInterrupted)
	}
	text, err := decodeBody(req, u, maxTopicBody)
	if err != nil {
		return u, nil, err
	}
	match := topicField.FindSubmatch(text)
	if match == nil {
		return u, nil, errNoHook
	}
	from, err := h.authenticate(req, string(match[1]))
	return u, from, err
}

// parse returns the message in an upload. Plain text that is too long for a message is shortened. JSON is rejected
// instead, because its middle is no less important than its end.
func parse(req *http.Request, u upload) (p post, err error) {
	defer contain.AsError(&err)
	contain.Inject("webhook", u.data)
	body, err := decodeBody(req, u, maxBody)
	if err != nil {
		return p, err
	}
	if u.omitted > 0 {
		var short string
		short, p.omitted = omitMiddle(string(body), u.omitted)
		body = []byte(short)
	}
	p.bodyHash = sha256.Sum256(body)
	p.Notice, err = payload.Read(req, body)
	switch {
	case errors.Is(err, payload.ErrTooLarge):
		return p, &httpError{http.StatusRequestEntityTooLarge, err.Error()}
	case err != nil:
		return p, &httpError{http.StatusBadRequest, err.Error()}
	case len(p.Text) > parts.MaxText && json.Valid(body):
		return p, &httpError{http.StatusRequestEntityTooLarge, parts.TooLong(len(p.Text)).Message}
	case len(p.Text) > parts.MaxText:
		p.Text, p.omitted = omitMiddle(p.Text, p.omitted)
	}
	p.overLimit = atname.LimitNotice(p.Text)
	return p, nil
}

// authenticate returns the webhook whose token is in the request. topic is the ntfy topic from the body, which may be
// the token, or "".
func (h *Handler) authenticate(req *http.Request, topic string) (*authenticatedWebhook, error) {
	secrets := payload.Secrets(req, topic)
	for try := range 2 {
		for _, secret := range secrets {
			key := comms.HookKey(secret)
			switch hook, ok := h.Names.Webhook(key); {
			case ok && hook.Reads:
				return nil, errReadOnly
			case ok:
				return &authenticatedWebhook{hook, h.quotaOf(hook.User), key}, nil
			}
		}
		if try == 0 && len(secrets) > 0 { // the webhook may just have been created
			h.ReadNames(req.Context())
		}
	}
	if !h.Names.Loaded() || h.Names.DamagedRecord() != 0 {
		return nil, errAccountsUnread
	}
	for _, secret := range secrets {
		if err := h.Names.CheckWebhookExpiry(comms.HookKey(secret)); err != nil {
			return nil, &httpError{http.StatusForbidden, err.Error()}
		}
	}
	return nil, errNoHook
}
