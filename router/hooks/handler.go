package hooks

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/router/notice"
)

const (
	maxBody      = 1 << 20         // bytes of a request: Alertmanager sends hundreds of alerts at once
	maxRequests  = 100             // that are under way with the secret of a hook
	maxOfName    = 25              // of those, for one name
	maxStrangers = 500             // that are under way without one; only ntfy's form may have it in the body
	maxTopicBody = 64 << 10        // bytes of such a request
	maxKept      = 500             // messages of one name that are not stored yet
	storedWithin = 4 * time.Second // that a sender waits: Gitea gives up after 5 s
)

// Rooms are the rooms of the cluster. The router reaches them.
type Rooms interface {
	// Say has a message stored, and returns once it is. again tells whether it may be stored already.
	Say(ctx context.Context, who comms.Person, p client.Pending, again bool) error
	// Edit gives a message of the same name another text.
	Edit(ctx context.Context, who comms.Person, room string, seq uint64, text string) error
	// History returns a page of a room's records.
	History(ctx context.Context, q comms.History) (comms.HistoryPage, error)
	// Follow has heard called with each new record of a room until ctx ends. It returns once that has begun; ended is
	// closed if the room lets the person hear no more. heard must not block.
	Follow(ctx context.Context, who comms.Person, room string, heard func(comms.Record)) (ended <-chan struct{}, err error)
}

// Options configures a Handler; all are needed.
type Options struct {
	Names     *accounts.Directory
	ReadNames func(context.Context) // brings Names up to date
	Rooms     Rooms
	Go        func(func()) // runs a function for whose end the router waits
	Logger    *slog.Logger
}

// Handler answers tools that post.
type Handler struct {
	Options
	ctx       context.Context
	requests  chan struct{} // has a value for each request under way with a hook's secret
	strangers chan struct{} // and for each other one

	mu         sync.Mutex
	shares     map[string]*share    // by name; a name that has hooks keeps its own for ever
	deliveries map[string]*delivery // that their senders may repeat, by Handler.deliver's key
	boards     map[string]*board    // by the key of the hook
}

// New makes a Handler, which serves until ctx ends.
func New(ctx context.Context, opts Options) *Handler {
	return &Handler{
		Options: opts, ctx: ctx, requests: make(chan struct{}, maxRequests), strangers: make(chan struct{}, maxStrangers),
		shares: map[string]*share{}, deliveries: map[string]*delivery{}, boards: map[string]*board{},
	}
}

// share is what the hooks of one name have under way. It is bounded, so that a tool which says too much, or whose room
// stores nothing, keeps no others from posting.
type share struct {
	requests chan struct{} // has a value for each request
	kept     chan struct{} // and for each message that is not stored yet
}

// shareOf returns the share of a name.
func (h *Handler) shareOf(name string) *share {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.shares[name]
	if s == nil {
		s = &share{make(chan struct{}, maxOfName), make(chan struct{}, maxKept)}
		h.shares[name] = s
	}
	return s
}

// caller is a hook whose secret a request has.
type caller struct {
	accounts.Hook
	*share
	key string // comms.HookKey of the secret
}

// person returns for whom the hook speaks.
func (c *caller) person() comms.Person { return comms.Person{User: c.User, Key: c.key} }

var (
	errBusy    = errors.New("there is too much to do")
	errUnread  = errors.New("it is not known yet which hooks there are")
	errNoHook  = &refusal{http.StatusNotFound, "no such hook: its address is wrong, or was taken back"}
	errReads   = &refusal{http.StatusForbidden, "this hook reads, and does not post: px hook makes one that does"}
	errTooLong = &refusal{http.StatusRequestEntityTooLarge, "more than 1 MiB, or than 64 KiB without a secret in the address or a header"}
	errBroken  = &refusal{http.StatusBadRequest, "the request broke off, or took too long"}
	errEmpty   = &refusal{http.StatusBadRequest, "there is nothing in it that could be shown"}
)

// refusal is an answer to what would fail again.
type refusal struct {
	status int
	why    string
}

func (r *refusal) Error() string { return r.why }

// ServeHTTP has a room store what a tool posts, and answers once that is done.
func (h *Handler) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	n, err := h.take(w, req)
	var refused *refusal
	var byRoom *client.RefusedError
	switch {
	case errors.As(err, &refused):
		http.Error(w, refused.why, refused.status)
	case errors.As(err, &byRoom) && byRoom.Code != comms.CodeTooMany && !comms.Retryable(byRoom.Code):
		http.Error(w, byRoom.Message, http.StatusForbidden)
	case err != nil: // not 429, which many tools take for a final no
		h.Logger.Debug("a tool has to wait", "err", err)
		w.Header().Set("Retry-After", "1")
		http.Error(w, "not stored yet; send it again", http.StatusServiceUnavailable)
	case n.AsJSON:
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(map[string]any{"id": comms.NewSessionID(), "time": time.Now().Unix(), "event": "message", "topic": "px", "message": "ok"}) //nolint:errcheck // the tool went away
	default:
		w.Header().Set("Content-Type", "text/plain")
		io.WriteString(w, "ok") //nolint:errcheck // the tool went away. Slack's senders take nothing else for a success, not even a line end
	}
}

// take reads a request, and returns what it says once that is stored.
func (h *Handler) take(w http.ResponseWriter, req *http.Request) (n notice.Notice, err error) {
	began := time.Now()
	from, err := h.find(req, "")
	var bounds []chan struct{}
	most := int64(maxBody)
	switch {
	case err == nil:
		bounds = []chan struct{}{from.requests, h.requests}
	case err == errNoHook && strings.Trim(req.URL.Path, "/") == "":
		bounds, most = []chan struct{}{h.strangers}, maxTopicBody
	default:
		return n, err
	}
	tooLate := time.After(storedWithin)
	for _, underWay := range bounds {
		select {
		case underWay <- struct{}{}:
			defer func() { <-underWay }()
		case <-tooLate:
			return n, errBusy
		}
	}
	waited := time.Since(began)
	body, err := io.ReadAll(http.MaxBytesReader(w, req.Body, most))
	if tooLong := (*http.MaxBytesError)(nil); errors.As(err, &tooLong) {
		return n, errTooLong
	} else if err != nil {
		return n, errBroken
	}
	if n, err = notice.Read(req, body); errors.Is(err, notice.ErrTooLarge) {
		return n, &refusal{http.StatusRequestEntityTooLarge, err.Error()}
	} else if err != nil {
		return n, &refusal{http.StatusBadRequest, err.Error()}
	}
	if from == nil {
		if from, err = h.find(req, n.Topic); err != nil {
			return n, err
		}
	}
	switch {
	case n.Quiet:
		return n, nil
	case n.Text == "":
		return n, errEmpty
	}
	// The request's own context would end with a sender that hangs up, and the message goes on.
	ctx, cancel := context.WithTimeout(h.ctx, storedWithin-waited)
	defer cancel()
	if n.Group != "" {
		return n, h.tellAlerts(ctx, from, n)
	}
	return n, h.deliver(ctx, req.Context(), from, n, body)
}

// find returns the hook whose secret a request has. topic is as in notice.Secrets.
func (h *Handler) find(req *http.Request, topic string) (*caller, error) {
	secrets := notice.Secrets(req, topic)
	for try := range 2 {
		for _, secret := range secrets {
			key := comms.HookKey(secret)
			switch hook, ok := h.Names.Hook(key); {
			case ok && hook.Reads:
				return nil, errReads
			case ok:
				return &caller{hook, h.shareOf(hook.User), key}, nil
			}
		}
		if try == 0 && len(secrets) > 0 { // it may have been made a moment ago
			h.ReadNames(req.Context())
		}
	}
	if !h.Names.WasRead() {
		return nil, errUnread
	}
	return nil, errNoHook
}
