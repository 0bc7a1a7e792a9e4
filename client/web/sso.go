package web

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/signon"
)

// A sign-in at a provider takes three requests, which may reach different gateways:
//
//  1. serveSSOStart sends the browser to the provider. State, nonce and verifier derive from a random flow cookie.
//  2. serveSSOCallback redeems the provider's code, and stores the signed result in a second cookie.
//  3. The page posts to serveSSOFinish, which changes the account.
//
// Other sites can trigger the first two, so only the third touches the cookie that is the browser's device key.

const (
	// CallbackPath is where the provider sends browsers back.
	CallbackPath = signon.Path + "/callback"

	flowCookie   = "-sso-flow"
	resultCookie = "-sso-result"
	leftCookie   = "-sso-left" // see leaveSSO
	// flowLifetime leaves time for a second factor or a password reset at the provider.
	flowLifetime   = time.Hour
	resultLifetime = 10 * time.Minute

	// The page that ends a sign-in has one of these after "#sso="; see static/sso.js.
	thenChat   = "chat"
	thenDevice = "device" // also the query in signon.ForDevice
)

var errSSOExpired = errors.New("the sign-in has expired, was begun in another browser, or cookies are blocked")

// Provider is a single sign-on provider. Its errors are shown to the user.
type Provider interface {
	// LoginURL returns the provider's page at which a sign-in begins.
	LoginURL(ctx context.Context, attempt signon.Attempt) (string, error)
	// Identify redeems the code of a callback. It rejects a login that the provider dates before attempt.SwitchedAt.
	Identify(ctx context.Context, code string, attempt signon.Attempt) (signon.Identity, error)
}

// Identities is the gateway's access to the accounts' identities.
type Identities interface {
	// UsersOfIdentity returns the account that is bound to an identity, if there is one.
	UsersOfIdentity(ctx context.Context, id signon.Identity) ([]string, error)
	// SignOn records a sign-in, and adds a device to the account; see comms.SignOn. code is a device code, or an
	// invitation if the identity registers.
	SignOn(ctx context.Context, name, code string, id signon.Identity, key, device string) error
	// OfferSignOn reports the URL at which users renew their sign-ins; see comms.OfferSignOn.
	OfferSignOn(ctx context.Context, url string) error
}

// SSO enables single sign-on, which requires Options.URL.
type SSO struct {
	Provider   Provider
	Identities Identities
	Secret     func() []byte // is the same for all gateways
}

// sign returns the signature of a text for one purpose. It is also a valid PKCE verifier.
func sign(key []byte, purpose, text string) string {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte("positivity-exchange sso " + purpose + " v1\n" + text))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

// flow is one visit to the provider. If the user must log in again, random ends with a dash and the Unix time of the start.
type flow struct{ cookie, then, random string }

// repeatedMark begins the random part of a flow that is repeated with the standard scopes.
const repeatedMark = "_"

func (f flow) attempt() signon.Attempt {
	return signon.Attempt{
		State: f.state(), Nonce: f.derive("nonce"), Verifier: f.derive("verifier"),
		SwitchedAt: f.switchedAt(), StandardScopes: strings.HasPrefix(f.random, repeatedMark),
	}
}

func (f flow) derive(purpose string) string {
	return sign([]byte(f.cookie), purpose, f.then+"."+f.random)
}

func (f flow) state() string { return f.then + "." + f.random + "." + f.derive("state") }

// switchedAt returns when the flow has asked for a new login, or the zero time.
func (f flow) switchedAt() time.Time {
	_, start, _ := strings.Cut(f.random, "-")
	if seconds, err := strconv.ParseInt(start, 10, 64); err == nil {
		return time.Unix(seconds, 0)
	}
	return time.Time{}
}

// parseFlow returns the flow of a callback's state, if it was begun with this cookie.
func parseFlow(cookie, state string) (f flow, ok bool) {
	then, rest, _ := strings.Cut(state, ".")
	random, _, _ := strings.Cut(rest, ".")
	f = flow{cookie, then, random}
	return f, cookie != "" && (then == thenChat || then == thenDevice) && hmac.Equal([]byte(state), []byte(f.state()))
}

// ssoURL returns the page that starts a sign-in, or "" without a provider.
func (h *Handler) ssoURL() string {
	if h.opts.SSO == nil {
		return ""
	}
	return h.opts.URL + signon.Path
}

// withSSO serves a route only if there is a provider.
func (h *Handler) withSSO(serve http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if h.opts.SSO == nil {
			http.Error(w, "Single sign-on is not set up at this address.", http.StatusNotFound)
			return
		}
		w.Header().Set("Cache-Control", "no-store")
		serve(w, r)
	}
}

func (h *Handler) serveSSOStart(w http.ResponseWriter, r *http.Request) {
	// Keep an existing cookie, which a sign-in in another tab may need.
	f := flow{cookie: cmp.Or(h.readCookie(r, flowCookie), rand.Text()), then: thenChat, random: rand.Text()}
	query := r.URL.Query()
	if query.Has(thenDevice) {
		f.then = thenDevice
	}
	if query.Has("switch") || h.mayHaveNewUser(r) {
		f.random += fmt.Sprint("-", time.Now().Unix())
	}
	h.sendToProvider(w, r, f)
}

func (h *Handler) sendToProvider(w http.ResponseWriter, r *http.Request, f flow) {
	page, err := h.opts.SSO.Provider.LoginURL(r.Context(), f.attempt())
	if err != nil {
		h.opts.Logger.Warn("cannot start a single sign-on", "err", err)
		h.returnToPage(w, r, f.then, signon.Identity{}, err)
		return
	}
	h.writeCookie(w, flowCookie, f.cookie, flowLifetime)
	http.Redirect(w, r, page, http.StatusSeeOther)
}

// mayHaveNewUser reports whether a browser was signed out or revoked, and has no account since. The provider's session
// may then belong to its previous user.
func (h *Handler) mayHaveNewUser(r *http.Request) bool {
	secret := h.cookieOf(r)
	if secret == "" {
		_, err := r.Cookie(h.cookieName() + leftCookie)
		return err == nil
	}
	users, _ := h.opts.Accounts.UsersOfKey(r.Context(), keyOf(secret)) // After an error, asking the user is safe.
	return len(users) == 0
}

// leaveSSO keeps the browser's next user from completing the current user's sign-in, or from repeating it with the
// provider's session.
func (h *Handler) leaveSSO(w http.ResponseWriter) {
	if h.opts.SSO != nil || h.team.current.Load().server.SignOn != "" {
		h.writeCookie(w, resultCookie, "", -time.Second)
		h.writeCookie(w, leftCookie, "yes", cookieLifetime)
	}
}

func (h *Handler) serveSSOCallback(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	f, ok := parseFlow(h.readCookie(r, flowCookie), query.Get("state"))
	if !ok {
		h.returnToPage(w, r, thenChat, signon.Identity{}, errSSOExpired)
		return
	}
	if query.Get("error") == "invalid_scope" && !f.attempt().StandardScopes {
		h.opts.Logger.Warn("the provider rejects the scopes of a single sign-on, so it is repeated with the standard ones; see --oidc-scopes")
		f.random = repeatedMark + f.random
		h.sendToProvider(w, r, f)
		return
	}
	var id signon.Identity
	var err error
	if query.Has("error") {
		err = fmt.Errorf("the provider responded: %.260s", oneLine(query.Get("error")+" "+query.Get("error_description")))
	} else {
		id, err = h.opts.SSO.Provider.Identify(r.Context(), query.Get("code"), f.attempt())
	}
	if err != nil {
		h.opts.Logger.Warn("a single sign-on failed", "err", err)
	}
	h.returnToPage(w, r, f.then, id, err)
}

// returnToPage redirects to the page, because browsers would reload the callback. The result travels in a cookie, so
// that a link can neither sign a user in nor put words on the page.
func (h *Handler) returnToPage(w http.ResponseWriter, r *http.Request, then string, id signon.Identity, failure error) {
	result := id.String()
	if failure != nil {
		result = url.Values{"error": {failure.Error()}}.Encode()
	}
	h.writeCookie(w, resultCookie, sign(h.opts.SSO.Secret(), "result", result)+"."+result, resultLifetime)
	http.Redirect(w, r, h.opts.URL+"/#sso="+then, http.StatusSeeOther)
}

// resultOf returns what returnToPage has stored in the browser.
func (h *Handler) resultOf(r *http.Request, now time.Time) (signon.Identity, error) {
	signature, result, _ := strings.Cut(h.readCookie(r, resultCookie), ".")
	if !hmac.Equal([]byte(signature), []byte(sign(h.opts.SSO.Secret(), "result", result))) {
		return signon.Identity{}, errSSOExpired
	}
	if fields, _ := url.ParseQuery(result); fields.Has("error") {
		return signon.Identity{}, errors.New(fields.Get("error"))
	}
	id, err := signon.Parse(result)
	if err != nil || now.Sub(time.UnixMilli(id.Time)) > resultLifetime {
		return signon.Identity{}, errSSOExpired
	}
	return id, nil
}

// ssoForm is the page on which a sign-in ends, unless it needs no answer from the user.
type ssoForm struct {
	Team, Start, Then string // see Handler.ssoURL and flow
	Error, Detail     string

	Label   string // of the identity, if the user must choose its account
	Current string // the account to which the browser belongs, if any
	Name    string
	Exists  bool // the suggested Name is an account, which is probably the user's
	Code    string
}

// serveSSOFinish signs the browser in, and responds with no content. If the identity has no account yet, the request's
// form must name one. Otherwise, and after a failure, the response is that form.
func (h *Handler) serveSSOFinish(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, maxQueryBytes)
	form := ssoForm{Team: teamName(h.team.current.Load().server), Start: h.ssoURL(), Then: thenChat}
	if r.PostFormValue("then") == thenDevice {
		form.Then = thenDevice
	}
	form.Name, form.Code = r.PostFormValue("name"), strings.TrimSpace(r.PostFormValue("code"))
	if r.PostFormValue("cancel") != "" {
		h.leaveSSO(w)
		w.WriteHeader(http.StatusNoContent)
		return
	}
	id, err := h.resultOf(r, time.Now())
	if err != nil {
		form.Error, form.Detail = "You were not signed in. If this is unexpected, show the reason to an operator.", oneLine(err.Error())
		h.serveSSOForm(w, form)
		return
	}
	done, err := h.finishSSO(w, r, id, &form)
	switch refused, is := errors.AsType[*comms.Error](err); {
	case done:
		h.writeCookie(w, resultCookie, "", -time.Second)
		w.WriteHeader(http.StatusNoContent)
		return
	case is && !comms.Retryable(refused.Code):
		form.Error = errorText(refused)
	case err != nil:
		h.opts.Logger.Warn("cannot complete a single sign-on", "err", err)
		form.Error = unreachable
	}
	h.serveSSOForm(w, form)
}

// finishSSO adds the browser to the identity's account, or fills in the form that asks for that account.
func (h *Handler) finishSSO(w http.ResponseWriter, r *http.Request, id signon.Identity, form *ssoForm) (done bool, err error) {
	secret := h.cookieOf(r)
	current, keyErr := h.opts.Accounts.UsersOfKey(r.Context(), keyOf(secret))
	bound, err := h.opts.SSO.Identities.UsersOfIdentity(r.Context(), id)
	if err = cmp.Or(err, keyErr); err != nil {
		return false, err
	}
	if len(current) > 0 {
		form.Current = current[0]
	}
	var name, code string
	if len(bound) > 0 {
		name = bound[0]
	} else {
		form.Label = oneLine(cmp.Or(id.Email, id.Name, id.Subject))
		if form.Name == "" {
			form.Name = cmp.Or(r.PostFormValue("suggest"), id.Username)
			account, _ := h.opts.Accounts.Account(r.Context(), form.Name) // After an error, the form has no hint.
			form.Exists = account.Claimed
			return false, nil
		}
		if name, code, err = parseAccountChoice(form.Name, form.Code); err != nil {
			return false, &comms.Error{Code: comms.CodeBadField, Message: err.Error()}
		}
		id.Registers = code == "" && len(current) == 0
		if id.Registers {
			code = r.PostFormValue("invitation")
		}
	}
	switch {
	case len(current) == 0:
		secret = rand.Text() // A revoked cookie must never be added again.
	case !slices.Contains(current, name):
		h.writeCookie(w, resultCookie, "", -time.Second) // The browser's owner must not complete the sign-in.
		why := "this browser belongs to the account " + form.Current + ", but you have signed in for " + name + ". Sign out first."
		return false, &comms.Error{Code: comms.CodeNameTaken, Message: why}
	}
	if err := h.opts.SSO.Identities.SignOn(r.Context(), name, code, id, keyOf(secret), deviceName(r.UserAgent())); err != nil {
		return false, err
	}
	if err := h.opts.SSO.Identities.OfferSignOn(r.Context(), h.opts.URL); err != nil { // The next sign-in repeats it.
		h.opts.Logger.Warn("cannot start the expiry of linked accounts", "err", err)
	}
	if len(current) == 0 {
		h.replaceCookie(w, r, secret, cookieLifetime)
	}
	return true, nil
}

func (h *Handler) serveSSOForm(w http.ResponseWriter, form ssoForm) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	h.templates.ExecuteTemplate(w, "sso", form) //nolint:errcheck // the browser has left
}
