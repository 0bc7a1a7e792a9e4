package shard

import (
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/mail"
)

// This file connects account changes to package mail.

// probeEmail is the name under which the shard reports undelivered email to its health.Registry.
const probeEmail = "email"

// acceptEmail starts a change that sends an email. It returns nil if it has responded instead.
func (req request) acceptEmail(c comms.ChangeName) *mail.Request {
	email, answer, err := req.session.server.mailer.Accept(c, time.Now())
	if err != nil {
		req.reject(err, accounts.Room)
	} else if email == nil {
		req.send(comms.Done{Room: accounts.Room, Answer: answer})
	}
	return email
}

// sendEmail sends the email of a change in the background, unless storing the change has failed with err. It returns the
// error with which to respond.
func (s *Server) sendEmail(email *mail.Request, err error) error {
	if err != nil {
		email.Cancel()
		return err
	}
	s.wg.Go(func() { email.Send(s.ctx) })
	return mail.ErrPending
}

// warnFormerAddress follows a stored change. before is the user's account before it.
func (s *Server) warnFormerAddress(c comms.ChangeName, before *accounts.Entry) {
	isRemoved := c.Do == comms.ConfigureEmail && c.Value == comms.EmailRemove
	if isRemoved || c.Do == comms.VerifyEmail && before.Email().Next != "" {
		s.wg.Go(func() { s.mailer.WarnFormerAddress(s.ctx, c.User, before.Email()) })
	}
}
