package web

import (
	"context"
	"fmt"
	"net/http"
	"strconv"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roomlist"
)

// This file has the dialog for the user's email address, and the links in emails. Mail scanners open those links, so a GET
// changes nothing.

// emailDialog is the state of the dialog "email". Its controls send the arguments of /email.
type emailDialog struct {
	comms.Email
	Loaded bool
	Busy   bool // a request is running
}

// manageEmail runs the arguments of /email for the open dialog.
func (s *session) manageEmail(args string) {
	d, account := s.panel.email, s.chat.Session()
	if d == nil || d.Busy { // A double click must not send two codes.
		return
	}
	d.Busy, s.panel.err = true, ""
	s.effects.RequestWithTimeout(chat.PageTimeout, func(ctx context.Context) func() {
		email, err := chat.RunEmail(ctx, account, args)
		return func() {
			d.Busy = false
			if err == nil || email.Address != "" {
				d.Email, d.Loaded = email, true
			}
			if err != nil && s.panel.email == d {
				s.panel.err = errorText(err)
			}
		}
	})
}

// unsubscribeRoute is exempt from the check of the Origin, because mail providers post to it (RFC 8058). It uses no cookie.
const unsubscribeRoute = "POST /unsubscribe/{user}/{token}"

// emailPage is the data of the page that a link in an email opens.
type emailPage struct {
	Text      string
	HasButton bool // the page has the button that unsubscribes
}

func (h *Handler) serveEmailPage(w http.ResponseWriter, status int, page emailPage) {
	w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'self'; form-action 'self'; frame-ancestors 'none'")
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	if err := h.templates.ExecuteTemplate(w, "email-page", page); err != nil {
		h.opts.Logger.Debug("cannot send a page", "err", err)
	}
}

func (h *Handler) serveUnsubscribeForm(w http.ResponseWriter, _ *http.Request) {
	h.serveEmailPage(w, http.StatusOK, emailPage{Text: "Stop the emails from this chat server?", HasButton: true})
}

func (h *Handler) serveUnsubscribe(w http.ResponseWriter, r *http.Request) {
	change := comms.ChangeName{User: r.PathValue("user"), Do: comms.Unsubscribe, Value: r.PathValue("token")}
	err := comms.CheckCommand(change)
	if err == nil {
		err = h.opts.Accounts.Unsubscribe(r.Context(), change.User, change.Value)
	}
	status, text := http.StatusOK, "You are unsubscribed. To get emails again, open Email in your account."
	if code := client.ErrorCode(err); code != "" && !comms.Retryable(code) {
		status, text = http.StatusNotFound, "This link is no longer valid. To stop emails, open Email in your account."
	} else if err != nil {
		status, text = http.StatusServiceUnavailable, "The server is unavailable. Try again later."
	}
	h.serveEmailPage(w, status, emailPage{Text: text})
}

// serveEmailedLink redirects to a message in one of the user's private rooms; see comms.EmailedRoom.
func (h *Handler) serveEmailedLink(w http.ResponseWriter, r *http.Request) {
	var facts []comms.Fact
	account, err := h.clusterFor(r, anyUser)
	if err == nil {
		ctx, cancel := context.WithTimeout(r.Context(), chat.PageTimeout)
		defer cancel()
		facts, err = account.Facts(ctx, comms.PersonalRoom(account.User()))
	}
	seq, _ := strconv.ParseUint(r.PathValue("seq"), 10, 53) // Without a number, the room opens at its reading position.
	for _, fact := range facts {
		room := roomlist.Parse(fact).Room
		if end, isShortened := comms.EmailedRoom(room); isShortened && end == r.PathValue("room") {
			http.Redirect(w, r, fmt.Sprintf("/#%s/%d", room, seq), http.StatusSeeOther)
			return
		}
	}
	text := "This message is in a room that is not among yours."
	if err != nil {
		text = "This message is in a private room. Sign in with this browser, and then open the link again."
	}
	h.serveEmailPage(w, http.StatusForbidden, emailPage{Text: text})
}
