package hooks

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/parts"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/router/notice"
)

const (
	maxRequests  = 100             // that are under way with the secret of a hook, apart from slow uploads
	maxOfName    = 25              // of those, for one name
	maxStrangers = 500             // that are under way without one; only ntfy's form may have it in the body
	maxParsing   = 4               // bodies that are decoded and parsed at once, which takes many times their size in memory
	maxKept      = 500             // messages of one name that are not stored yet; a long one counts once for each comms.MaxContent bytes
	storedWithin = 4 * time.Second // that a sender waits: Gitea gives up after 5 s
)

// Rooms are the rooms of the cluster. The router reaches them.
type Rooms interface {
	// Say has a message of up to parts.MaxText bytes stored, and returns once it is. again tells whether it may be stored already.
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
	requests  slots // requests under way with a hook's secret
	slow      slots // slow uploads, which no longer count as requests
	strangers slots // requests without a secret in the URL or a header
	parsing   slots

	mu         sync.Mutex
	shares     map[string]*share    // by name; a name that has hooks keeps its own for ever
	deliveries map[string]*delivery // that their senders may repeat, by Handler.deliver's key
	boards     map[string]*board    // by the key of the hook
}

// New makes a Handler, which serves until ctx ends.
func New(ctx context.Context, opts Options) *Handler {
	return &Handler{
		Options: opts, ctx: ctx,
		requests: make(slots, maxRequests), slow: make(slots, maxSlow), strangers: make(slots, maxStrangers), parsing: make(slots, maxParsing),
		shares: map[string]*share{}, deliveries: map[string]*delivery{}, boards: map[string]*board{},
	}
}

// share is what the hooks of one name have under way. It is bounded, so that a tool which says too much, or whose room
// stores nothing, keeps no others from posting.
type share struct {
	requests slots
	slow     slots
	kept     slots // messages that are not stored yet
}

// shareOf returns the share of a name.
func (h *Handler) shareOf(name string) *share {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.shares[name]
	if s == nil {
		s = &share{make(slots, maxOfName), make(slots, maxSlowOfName), make(slots, maxKept)}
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
	errBusy   = errors.New("there is too much to do")
	errUnread = errors.New("it is not known yet which hooks there are")
	errNoHook = &refusal{http.StatusNotFound, "no such hook: its address is wrong, or was taken back"}
	errReads  = &refusal{http.StatusForbidden, "this hook reads, and does not post: px hook makes one that does"}
	errEmpty  = &refusal{http.StatusBadRequest, "there is nothing in it that could be shown"}
)

// refusal is the answer to a request of which nothing is stored.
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
	answer := "ok" // Slack's senders take nothing else for a success, not even a line end.
	if n.omitted > 0 {
		answer = "stored without its middle, " + omission(n.omitted) + "\n"
	}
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
		json.NewEncoder(w).Encode(map[string]any{"id": comms.NewSessionID(), "time": time.Now().Unix(), "event": "message", "topic": "px", "message": answer}) //nolint:errcheck // the tool went away
	default:
		w.Header().Set("Content-Type", "text/plain")
		io.WriteString(w, answer) //nolint:errcheck // the tool went away
	}
}

// post is a parsed request. It does not hold the body.
type post struct {
	notice.Notice
	bodyHash [sha256.Size]byte
	omitted  int64 // bytes that are missing from the middle of Text
}

// take reads a request, and returns what it says once that is stored.
func (h *Handler) take(w http.ResponseWriter, req *http.Request) (p post, err error) {
	began := time.Now()
	from, err := h.find(req, "")
	var pools []slots
	switch {
	case err == nil:
		pools = []slots{from.requests, h.requests}
	case err == errNoHook && strings.Trim(req.URL.Path, "/") == "":
		pools = []slots{h.strangers}
	default:
		return p, err
	}
	held, ok := acquire(time.After(storedWithin), pools...)
	if !ok {
		return p, errBusy
	}
	defer held.release()
	waited := time.Since(began)
	var u upload
	inBody := from == nil
	if !inBody {
		u, err = h.receive(w, req, from, &held)
	} else {
		u, from, err = h.receiveWithTopic(req)
	}
	if err != nil {
		return p, err
	}
	// The request's own context would end with a sender that hangs up, and the message goes on.
	ctx, cancel := context.WithTimeout(h.ctx, storedWithin-waited)
	defer cancel()
	// Waiting has no timeout: the request holds a slot, and most senders would not repeat it.
	h.parsing <- struct{}{}
	p, err = func() (post, error) {
		defer func() { <-h.parsing }()
		return parse(req, u)
	}()
	switch {
	case err != nil:
		return p, err
	case inBody && comms.HookKey(p.Topic) != from.key: // The token is elsewhere in the body, and the message might show it.
		return p, errNoHook
	case p.Quiet:
		return p, nil
	case p.Text == "":
		return p, errEmpty
	case p.Group != "":
		return p, h.tellAlerts(ctx, from, p.Notice)
	}
	return p, h.deliver(ctx, req.Context(), from, p)
}

// topicField matches a token in the field topic of JSON, a form or a multipart form.
var topicField = regexp.MustCompile(`(?:"(?i:topic)"\s*:\s*"|(?:^|&)topic=|name="topic"\s+)([a-z0-9]{26})\b`)

// receiveWithTopic reads and authenticates a request in ntfy's format, whose topic is the token. The body is small, and is
// only searched, not parsed.
func (h *Handler) receiveWithTopic(req *http.Request) (upload, *caller, error) {
	u, err := readWhole(req, maxTopicBody)
	if err != nil {
		return u, nil, readFailure(err, errBroken)
	}
	text, err := decode(req, u, maxTopicBody)
	if err != nil {
		return u, nil, err
	}
	match := topicField.FindSubmatch(text)
	if match == nil {
		return u, nil, errNoHook
	}
	from, err := h.find(req, string(match[1]))
	return u, from, err
}

// parse returns the message in an upload. Plain text that is too long for a message is shortened. JSON is rejected
// instead, because its middle is no less important than its end.
func parse(req *http.Request, u upload) (p post, err error) {
	body, err := decode(req, u, maxBody)
	if err != nil {
		return p, err
	}
	if u.omitted > 0 {
		var short string
		short, p.omitted = shorten(string(body), u.omitted)
		body = []byte(short)
	}
	p.bodyHash = sha256.Sum256(body)
	p.Notice, err = notice.Read(req, body)
	switch {
	case errors.Is(err, notice.ErrTooLarge):
		return p, &refusal{http.StatusRequestEntityTooLarge, err.Error()}
	case err != nil:
		return p, &refusal{http.StatusBadRequest, err.Error()}
	case len(p.Text) > parts.MaxText && json.Valid(body):
		return p, &refusal{http.StatusRequestEntityTooLarge, parts.TooLong(len(p.Text)).Message}
	case len(p.Text) > parts.MaxText:
		p.Text, p.omitted = shorten(p.Text, p.omitted)
	}
	return p, nil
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
