package web

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/client"
)

// After a change of the server's URL, static/move.js carries a browser's sign-in over with three redirects, which may
// reach different gateways. They preserve the link in the fragment, and lead only to configured URLs.
//
//  1. At the new URL, serveMoveStart sets a nonce cookie, and passes on its hash.
//  2. At the old URL, serveMoveCode signs that hash together with the hash of the browser's cookie.
//  3. At the new URL, serveMoveFinish checks this code against the nonce, which then becomes the browser's cookie.
//
// The new key replaces the old one in the account. A code therefore works once, and the cookie that browsers keep
// sending to the old name is worthless to that name's next owner.

const (
	// URLsPath responds with the gateway's URL and its old URLs, separated by spaces.
	URLsPath = "/move/urls"

	nonceCookie = "-move"
	// nonceLifetime lets a browser that has missed the last response try again, although its old key is gone.
	nonceLifetime    = 7 * 24 * time.Hour
	moveCodeLifetime = 2 * time.Minute
)

// Move describes the URLs that the server had before Options.URL. They have the same scheme.
type Move struct {
	OldURLs []string
	Secret  func() []byte // is the same for all gateways
	// ReplaceKey gives the device of an account another key; see comms.ReplaceKey.
	ReplaceKey func(ctx context.Context, name, oldKey, newKey string) error
}

// urls returns the body for URLsPath.
func (h *Handler) urls() string {
	return strings.Join(append([]string{h.opts.URL}, h.opts.Move.OldURLs...), " ")
}

// serveURLs lets a page at one of the URLs check that another works, and has the same configuration.
func (h *Handler) serveURLs(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Access-Control-Allow-Origin", "*")
	io.WriteString(w, h.urls()) //nolint:errcheck // the browser has left
}

// isAtOldURL reports whether a request is addressed to an old URL.
func (h *Handler) isAtOldURL(r *http.Request) bool {
	return slices.ContainsFunc(h.opts.Move.OldURLs, func(old string) bool { return strings.HasSuffix(old, "//"+r.Host) })
}

// hasLeftOldURL reports whether a request for an old URL comes from a browser that may be signed in only at the new one.
// cluster is its session or nil. A guest's session stays valid; an account's may outlast its key.
func (h *Handler) hasLeftOldURL(r *http.Request, cluster *client.Session) bool {
	isGuest := cluster != nil && !cluster.Own()
	if isGuest || !h.isAtOldURL(r) {
		return false
	}
	signedIn, err := h.hasAccount(r, h.cookieOf(r))
	return !signedIn && err == nil
}

// withMove serves a step of the move, which returns the path or URL to continue at.
func (h *Handler) withMove(step func(http.ResponseWriter, *http.Request) (next string, err error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		if len(h.opts.Move.OldURLs) == 0 {
			http.Redirect(w, r, "/", http.StatusSeeOther)
			return
		}
		next, err := step(w, r)
		if err != nil {
			h.opts.Logger.Warn("cannot carry a browser's sign-in over to the new URL", "err", err)
			http.Error(w, unreachable, http.StatusServiceUnavailable)
			return
		}
		http.Redirect(w, r, next, http.StatusSeeOther)
	}
}

func (h *Handler) serveMoveStart(w http.ResponseWriter, r *http.Request) (next string, err error) {
	from := r.FormValue("from")
	if !slices.Contains(h.opts.Move.OldURLs, from) {
		return "/", nil
	}
	if signedIn, err := h.hasAccount(r, h.cookieOf(r)); signedIn || err != nil {
		return "/", err
	}
	nonce := cmp.Or(h.readCookie(r, nonceCookie), rand.Text()) // Another tab may need the existing one.
	h.writeCookie(w, nonceCookie, nonce, nonceLifetime)
	return from + "/move/code?for=" + keyOf(nonce), nil
}

func (h *Handler) serveMoveCode(_ http.ResponseWriter, r *http.Request) (next string, err error) {
	if h.cookieOf(r) == "" || !h.isAtOldURL(r) {
		return h.opts.URL + "/", nil
	}
	code := h.moveCode(keyOf(h.cookieOf(r)), r.FormValue("for"), time.Now().Add(moveCodeLifetime).Unix())
	return h.opts.URL + "/move/finish?code=" + url.QueryEscape(code), nil
}

// moveCode returns the permission to replace oldKey with newKey, until a time in Unix seconds.
func (h *Handler) moveCode(oldKey, newKey string, until int64) string {
	text := oldKey + "." + strconv.FormatInt(until, 10)
	return text + "." + sign(h.opts.Move.Secret(), "move", text+"."+newKey)
}

// checkMoveCode returns the old key in a code, if the code is current and was issued for newKey.
func (h *Handler) checkMoveCode(code, newKey string, now time.Time) (oldKey string, ok bool) {
	oldKey, rest, _ := strings.Cut(code, ".")
	stamp, _, _ := strings.Cut(rest, ".")
	until, _ := strconv.ParseInt(stamp, 10, 64) // An invalid time has expired.
	return oldKey, now.Unix() < until && hmac.Equal([]byte(code), []byte(h.moveCode(oldKey, newKey, until)))
}

func (h *Handler) serveMoveFinish(w http.ResponseWriter, r *http.Request) (next string, err error) {
	nonce := h.readCookie(r, nonceCookie)
	oldKey, ok := h.checkMoveCode(r.FormValue("code"), keyOf(nonce), time.Now())
	if nonce == "" || !ok {
		return "/", nil
	}
	if signedIn, err := h.hasAccount(r, h.cookieOf(r)); signedIn || err != nil { // The cookie may be an account's only key.
		return "/", err
	}
	users, err := h.opts.Accounts.UsersOfKey(r.Context(), oldKey)
	for _, user := range users {
		err = cmp.Or(err, h.opts.Move.ReplaceKey(r.Context(), user, oldKey, keyOf(nonce)))
	}
	moved := len(users) > 0
	if err == nil && !moved { // Another tab was first, or a response was lost.
		moved, err = h.hasAccount(r, nonce)
	}
	if err == nil && moved {
		h.replaceCookie(w, r, nonce, cookieLifetime)
		h.writeCookie(w, nonceCookie, "", -time.Second)
	}
	return "/", err
}

// hasAccount reports whether a cookie is the key of an account.
func (h *Handler) hasAccount(r *http.Request, secret string) (bool, error) {
	if secret == "" {
		return false, nil
	}
	users, err := h.opts.Accounts.UsersOfKey(r.Context(), keyOf(secret))
	return len(users) > 0, err
}
