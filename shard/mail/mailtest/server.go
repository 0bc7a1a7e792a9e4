// Package mailtest runs an SMTP server for tests. Like a provider's, it requires TLS and a password.
package mailtest

import (
	"bytes"
	"crypto/tls"
	"io"
	"log"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/http/httptest"
	"net/mail"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"
)

// The server's only login.
const User, Password = "px", "c0rrect h0rse, battery"

// Email is a received message, decoded as by a mail reader.
type Email struct {
	To, Subject, Body string
	Header            mail.Header
}

// Server is an SMTP server on the loopback interface.
type Server struct {
	URL string // for the setting smtp-url

	mu         sync.Mutex
	received   []Email
	onRcpt     func(to string) error
	open, peak int // connections that have logged in
	logins     int // attempts
}

// Start starts a server that uses STARTTLS, or TLS from the start if scheme is "smtps".
func Start(t testing.TB, scheme string) *Server {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &Server{URL: scheme + "://" + User + "@" + listener.Addr().String()}
	certified := httptest.NewTLSServer(nil) // It has a self-signed certificate.
	certified.Close()
	server := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return &session{server: s}, nil }))
	server.TLSConfig = &tls.Config{Certificates: certified.TLS.Certificates}
	server.EnableSMTPUTF8, server.ErrorLog = true, log.New(io.Discard, "", 0)
	if scheme == "smtps" {
		listener = tls.NewListener(listener, server.TLSConfig)
	}
	go server.Serve(listener) //nolint:errcheck // returns when the server is closed
	t.Cleanup(func() {
		server.Close()
		listener.Close() // Serve may not have registered it yet.
	})
	return s
}

// OnRecipient sets a function that can delay or reject each recipient. It may be nil.
func (s *Server) OnRecipient(decide func(to string) error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.onRcpt = decide
}

// Rejection returns an error for OnRecipient, with an enhanced status code.
func Rejection(code, class, subject, detail int, text string) error {
	return &smtp.SMTPError{Code: code, EnhancedCode: smtp.EnhancedCode{class, subject, detail}, Message: text}
}

// Take removes and returns the emails to an address, or all for "".
func (s *Server) Take(to string) (taken []Email) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.received = slices.DeleteFunc(s.received, func(e Email) bool {
		matches := to == "" || e.To == to
		if matches {
			taken = append(taken, e)
		}
		return matches
	})
	return taken
}

// Connections returns the number of attempts to log in, and the most connections that were logged in at once.
func (s *Server) Connections() (logins, peak int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.logins, s.peak
}

// Parse decodes a plain-text message.
func Parse(data []byte) (Email, error) {
	message, err := mail.ReadMessage(bytes.NewReader(data))
	if err != nil {
		return Email{}, err
	}
	subject, err := new(mime.WordDecoder).DecodeHeader(message.Header.Get("Subject"))
	if err != nil {
		return Email{}, err
	}
	body, err := io.ReadAll(quotedprintable.NewReader(message.Body))
	return Email{Subject: subject, Body: strings.ReplaceAll(string(body), "\r\n", "\n"), Header: message.Header}, err
}

type session struct {
	server     *Server
	isLoggedIn bool
	to         string
}

func (*session) AuthMechanisms() []string { return []string{sasl.Plain} }

// Auth is called only after TLS has begun.
func (c *session) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, user, password string) error {
		s := c.server
		s.mu.Lock()
		defer s.mu.Unlock()
		s.logins++
		if user != User || password != Password {
			return smtp.ErrAuthFailed
		}
		c.isLoggedIn = true
		s.open++
		s.peak = max(s.peak, s.open)
		return nil
	}), nil
}

func (c *session) Mail(string, *smtp.MailOptions) error {
	if !c.isLoggedIn {
		return smtp.ErrAuthRequired
	}
	return nil
}

func (c *session) Rcpt(to string, _ *smtp.RcptOptions) error {
	c.server.mu.Lock()
	decide := c.server.onRcpt
	c.server.mu.Unlock()
	c.to = to
	if decide == nil {
		return nil
	}
	return decide(to)
}

func (c *session) Data(r io.Reader) error {
	data, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	email, err := Parse(data)
	if err != nil {
		return err
	}
	email.To = c.to
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	c.server.received = append(c.server.received, email)
	return nil
}

func (*session) Reset() {}

func (c *session) Logout() error {
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	if c.isLoggedIn {
		c.server.open--
	}
	return nil
}
