package web

import (
	"context"
	"slices"
	"time"

	"positivity-exchange/client/access"
	"positivity-exchange/client/chat"
	"positivity-exchange/comms"
	"positivity-exchange/comms/signon"
)

// accountPanel lists the user's devices.
type accountPanel struct {
	Profile  editProfilePanel
	User     string
	Face     face
	Guest    bool
	Devices  []device
	Passkeys []device
	WebPush  bool // the cluster sends notifications to browsers

	SendsEmail bool
	Email      comms.Email

	SSO       string // see Handler.ssoURL
	Identity  string // see comms.DeviceList.Identity
	SSOAdvice string // for revoking a device; empty without an identity

	HasScheduled bool // signing out may return scheduled messages

	Operator   bool
	CanInvite  bool
	Recoveries []string // by operators, as sentences
}

type device struct {
	Name, Added string
	Current     bool
	Notified    bool   // the device has a push subscription
	Failure     string // why its notifications fail
}

func (s *session) accountPanel() accountPanel {
	p := accountPanel{User: s.st.User, Face: s.face(s.st.User), Guest: !s.chat.Session().Own()}
	p.Operator = s.st.Server.Operator
	p.HasScheduled = slices.ContainsFunc(s.st.Personal.Scheduled(), s.st.WillBePosted)
	p.SSO, p.Identity, p.CanInvite = s.handler.ssoURL(), oneLine(s.panel.identity), !s.st.Server.CannotInvite
	if p.Identity != "" {
		p.SSOAdvice = signon.RevokeAdvice
	}
	for _, r := range s.panel.recoveries {
		p.Recoveries = append(p.Recoveries, chat.DescribeRecovery(r, s.chat.Location(), s.clockLayout()))
	}
	p.SendsEmail, p.Email = s.st.Server.SendsEmail, s.panel.address
	p.WebPush = s.device.state.PushKey != ""
	for _, d := range s.panel.devices {
		one := device{Name: oneLine(d.Name), Current: d.Asks, Notified: p.WebPush && d.PushHost != "", Failure: oneLine(d.PushFailure)}
		if d.Added != 0 {
			one.Added = s.date(time.UnixMilli(d.Added), "2 January")
		}
		if d.Passkey != "" {
			p.Passkeys = append(p.Passkeys, one)
		} else {
			p.Devices = append(p.Devices, one)
		}
	}
	return p
}

// loadDevices loads the account's devices into the dialog, after running the optional request first.
func (s *session) loadDevices(first func(context.Context) error) {
	session := s.chat.Session()
	if !session.Own() {
		return
	}
	s.loadPanel(func(ctx context.Context) (func(), error) {
		if first != nil {
			if err := first(ctx); err != nil {
				return nil, err
			}
		}
		list, err := session.DeviceList(ctx)
		devices := slices.DeleteFunc(list.Devices, func(d comms.Device) bool { return d.Room != "" }) // webhooks
		return func() {
			s.panel.devices, s.panel.recoveries, s.panel.identity = devices, list.Recoveries, list.Identity
			s.panel.address = list.Email
			s.loadDevice(session)
		}, err
	})
}

// revokeDevice removes another device from the account.
func (s *session) revokeDevice(name string) {
	session := s.chat.Session()
	s.loadDevices(func(ctx context.Context) error { return session.RemoveDevice(ctx, name) })
}

// createCode creates the code for the dialog "link", "invitation" or "invite-external".
func (s *session) createCode() {
	session, dialog, room := s.chat.Session(), s.panel.Name, s.st.Active
	s.loadPanel(func(ctx context.Context) (apply func(), err error) {
		var code string
		switch dialog {
		case "invitation":
			code, err = session.NewInvitation(ctx, 1)
		case "invite-external":
			code, err = session.NewExternalInvitation(ctx, room, 1)
		default:
			code, err = session.NewDeviceCode(ctx)
		}
		return func() { s.panel.code, s.panel.codeRoom = code, room }, err
	})
}

// codePanel shows a device or invitation code as text, link and QR code.
type codePanel struct {
	User, Code, URL, Link string
	Room                  string // of an invitation for an external user
	QR                    access.QRCode
	Size                  int  // of the QR code with its margin of four modules
	ForTerminal           bool // the user has come from the link that a terminal prints
}

func (s *session) codePanel() *codePanel {
	if s.panel.code == "" {
		return nil
	}
	p := &codePanel{User: s.st.User, Code: s.panel.code, URL: s.opts.Web, Link: access.DeviceLink(s.opts.Web, s.st.User, s.panel.code)}
	if s.panel.Name != "link" {
		p.Link, p.Room = access.InvitationLink(s.opts.Web, p.Code), s.st.Label(s.panel.codeRoom)
	}
	p.QR = access.NewQRCode(p.Link)
	p.Size, p.ForTerminal = len(p.QR)+8, s.panel.Text == "terminal"
	return p
}
