package web

import (
	"context"
	"strings"

	"positivity-exchange/client/access"
	"positivity-exchange/comms"
)

// firstInvitationUses is how many users the invitation of the first-run page admits.
const firstInvitationUses = 50

// firstRun is the page on which a new server's first operator names the team, and gets an invitation.
type firstRun struct {
	Name   string
	Public bool
	Busy   bool
	Error  string

	Named      bool       // the settings are stored
	Invitation *codePanel // nil until created
	Uses       int
}

// finishSetup stores the choices of the first-run page, and creates the invitation. choices is as for
// comms.FinishSetup.
func (s *session) finishSetup(choices string) {
	if s.firstRun != nil && s.firstRun.Busy {
		return
	}
	chosen, name, _ := strings.Cut(choices, " ")
	page := &firstRun{Name: strings.TrimSpace(oneLine(name)), Public: chosen == "public", Busy: true, Uses: firstInvitationUses}
	s.firstRun = page
	session := s.chat.Session()
	s.effects.Request(func(ctx context.Context) func() {
		var code string
		err := session.ChangeName(ctx, comms.ChangeName{User: session.User(), Do: comms.FinishSetup, Value: choices})
		named := err == nil
		if named {
			code, err = session.NewInvitation(ctx, firstInvitationUses)
		}
		return func() {
			page.Busy, page.Named = false, named
			if err != nil {
				page.Error = errorText(err)
				return
			}
			link := access.InvitationLink(s.opts.Web, code)
			qr := access.NewQRCode(link)
			page.Invitation = &codePanel{Code: code, Link: link, QR: qr, Size: len(qr) + 8}
		}
	})
}

// renderFirstRun adds the first-run page to the next frame, and reports whether it covers the chat.
func (s *session) renderFirstRun() (shown bool) {
	page := s.firstRun
	switch {
	case page != nil && (page.Busy || page.Named):
	case !s.st.Server.Setup || s.firstRunDone:
		return false
	case page == nil:
		page = &firstRun{}
	}
	if html := s.html("first-run", page); html != s.sent.firstRun {
		s.sent.firstRun = html
		s.next.setPart("setup", html)
	}
	return true
}
