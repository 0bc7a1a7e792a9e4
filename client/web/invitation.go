package web

import (
	"context"
	"errors"
	"io"
	"net/http"

	"positivity-exchange/client/chat"
	"positivity-exchange/comms"
)

// An invitation link normally fills in the sign-in form, and the login then registers its user. This file describes the
// invitation on that form, and accepts it for a user who has an account already. For single sign-on, see finishSSO.

// serveInvitation responds with the reason why the invitation code in the request's body cannot be used. The body is
// empty if it can, or if that is unknown. Headers name the inviter, and mark an invitation for an external user.
func (h *Handler) serveInvitation(w http.ResponseWriter, r *http.Request) {
	var invitation comms.Invitation
	code, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxQueryBytes))
	if err == nil {
		invitation, err = h.opts.Accounts.CheckInvitation(r.Context(), string(code))
	}
	if invitation.By != "" && invitation.By != comms.OperatorUser {
		w.Header().Set("Px-Inviter", invitation.By)
	}
	if invitation.External {
		w.Header().Set("Px-External", "true")
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	refused, is := errors.AsType[*comms.Error](err)
	if is && (refused.Code == comms.CodeBadCode || refused.Code == comms.CodeNameTaken) {
		_, err = io.WriteString(w, oneLine(refused.Message))
	}
	if err != nil {
		h.opts.Logger.Debug("cannot check an invitation", "err", err)
	}
}

// acceptInvitation accepts the invitation code in a.Text. The room does not open, because the user may be typing.
func (s *session) acceptInvitation(a action) {
	account := s.chat.Session()
	s.effects.RequestWithTimeout(chat.PageTimeout, func(ctx context.Context) func() {
		invitation, _ := s.handler.opts.Accounts.CheckInvitation(ctx, a.Text) // Only the confirmation needs it.
		change := comms.ChangeName{User: account.User(), Do: comms.AcceptInvitation, Code: comms.HashInvitation(a.Text)}
		err := account.ChangeName(ctx, change)
		return func() {
			s.next.setOutcome(a.ID, "")
			if err != nil {
				s.chat.Fail("cannot accept the invitation: %s", errorText(err))
			} else if invitation.Room != "" {
				s.chat.Say("the invitation is for %s, which is now among your rooms", s.st.Label(invitation.Room))
			}
		}
	})
}
