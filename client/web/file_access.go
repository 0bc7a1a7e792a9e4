package web

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/refusal"
	"positivity-exchange/resources/contain"
)

const (
	// transferLoginLifetime is how long a transferLogin accepts requests. A room full of pictures needs only one login.
	transferLoginLifetime = time.Minute
	// anyUser is no valid username, and makes accessFor accept every signed-in browser.
	anyUser = "*"
)

var errNotSignedIn = errors.New("the browser is not signed in")

// fileAccess is the part of a session that HTTP requests may use.
type fileAccess struct {
	cluster atomic.Pointer[client.Session] // nil while the page is not logged in
}

// transferLogin is the cluster session for the requests of a browser that has no page open at this gateway. It joins no
// room, except to set a picture.
type transferLogin struct {
	ready    chan struct{} // closed once cluster or err is set
	cluster  *client.Session
	err      error
	requests sync.WaitGroup // those that use cluster
}

// accessFor returns a cluster session of the request's browser, which is valid until the request ends. Unless the
// browser is signed in as user, it responds with an error and returns nil.
func (h *Handler) accessFor(w http.ResponseWriter, r *http.Request, user string) *client.Session {
	cluster, err := h.clusterFor(r, user)
	switch {
	case r.Method == http.MethodGet && h.hasLeftOldURL(r, cluster):
		http.Redirect(w, r, h.opts.URL+r.URL.RequestURI(), http.StatusSeeOther)
		return nil
	case refusal.Is(err) || errors.Is(err, errNotSignedIn):
		http.Error(w, "You are not signed in. Open px in this browser, then try again.", http.StatusForbidden)
		return nil
	case err != nil:
		h.failTransfer(w, err)
		return nil
	}
	if h.opts.Transferring != nil {
		h.opts.Transferring(r)
	}
	return cluster
}

// clusterFor returns the cluster session of a page that the browser has open as user, or else of a transferLogin.
func (h *Handler) clusterFor(r *http.Request, user string) (*client.Session, error) {
	if h.cookieOf(r) == "" {
		return nil, errNotSignedIn
	}
	browser := h.browserOf(r)
	matches := func(cluster *client.Session) bool { return user == anyUser || cluster.User() == user }
	for _, cluster := range h.clustersOfPages(browser) {
		if matches(cluster) {
			return cluster, nil
		}
	}
	login, err := h.useTransferLogin(r.Context(), browser)
	if err != nil {
		return nil, err
	}
	<-login.ready
	if login.err == nil && !matches(login.cluster) {
		return nil, errNotSignedIn
	}
	return login.cluster, login.err
}

// clustersOfPages returns the cluster sessions of the pages that a browser has open.
func (h *Handler) clustersOfPages(browser Browser) (clusters []*client.Session) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for key, s := range h.sessions {
		if cluster := s.files.cluster.Load(); key.browser == browser.Key && cluster != nil {
			clusters = append(clusters, cluster)
		}
	}
	return clusters
}

// useTransferLogin returns the browser's login, which it starts if necessary, and keeps it open until ctx ends.
func (h *Handler) useTransferLogin(ctx context.Context, browser Browser) (*transferLogin, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if err := h.ctx.Err(); err != nil {
		return nil, err
	}
	login := h.transferLogins[browser.Key]
	if login == nil {
		login = &transferLogin{ready: make(chan struct{})}
		h.transferLogins[browser.Key] = login
		h.wg.Go(func() { h.runTransferLogin(browser, login) })
	}
	login.requests.Add(1)
	context.AfterFunc(ctx, login.requests.Done)
	return login, nil
}

// runTransferLogin logs in, and closes the session after its last request.
func (h *Handler) runTransferLogin(browser Browser, login *transferLogin) {
	forget := func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		delete(h.transferLogins, browser.Key)
	}
	release, err := h.opts.Admit(browser)
	if err == nil {
		defer release()
		login.cluster, err = h.logInByCookie(browser)
	}
	if err != nil {
		login.err = err
		forget()
		close(login.ready)
		return
	}
	close(login.ready)
	h.awaitEndOfLogin(login.cluster)
	forget()
	login.requests.Wait()
	login.cluster.Close()
}

// logInByCookie logs in to the account that has a browser's key.
func (h *Handler) logInByCookie(browser Browser) (_ *client.Session, err error) {
	defer contain.AsError(&err)
	ctx, cancel := context.WithTimeout(h.ctx, chat.PageTimeout)
	defer cancel()
	ctx = contain.WithSession(ctx, cancel)
	users, err := h.opts.Accounts.UsersOfKey(ctx, browser.Key)
	if err != nil && !errors.Is(err, errors.ErrUnsupported) {
		return nil, err
	}
	if len(users) == 0 {
		return nil, errNotSignedIn
	}
	return h.opts.LogIn(ctx, browser, client.Options{Routers: h.opts.Routers, User: users[0], Logger: h.opts.Logger})
}

// awaitEndOfLogin returns after transferLoginLifetime, or once the router has disconnected the session, as it does when
// the device is revoked or the account expires.
func (h *Handler) awaitEndOfLogin(cluster *client.Session) {
	ctx, cancel := context.WithTimeout(h.ctx, transferLoginLifetime)
	defer cancel()
	for {
		select {
		case <-ctx.Done():
			return
		case e, isOpen := <-cluster.Events():
			if link, _ := e.(client.RouterLink); !isOpen || link.Err != nil {
				return
			}
		}
	}
}
