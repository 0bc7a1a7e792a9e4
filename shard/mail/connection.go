package mail

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"
)

// connection is an authenticated connection to the server. It sends one message at a time.
type connection struct {
	config  Config // with which it was opened
	socket  net.Conn
	client  *gomail.Client
	session *smtp.Client
	usedAt  time.Time
}

// dial connects to the server and logs in.
func dial(ctx context.Context, config Config, password string, timeout time.Duration) (*connection, error) {
	c, server := &connection{config: config}, config.Server
	// A local server's certificate rarely names localhost, and nobody can intercept the connection.
	security := &tls.Config{ServerName: server.host, InsecureSkipVerify: server.isLocal(), MinVersion: tls.VersionTLS12}
	stop := func() bool { return false }
	defer func() { stop() }()
	connect := func(dialing context.Context, network, addr string) (net.Conn, error) {
		socket, err := new(net.Dialer).DialContext(dialing, network, addr)
		if err != nil {
			return nil, err
		}
		c.socket = socket
		stop = context.AfterFunc(ctx, func() { socket.Close() }) // The library uses no context after this function.
		if server.startsInTLS {
			return tls.Client(socket, security), nil
		}
		return socket, nil
	}
	policy := gomail.TLSMandatory
	if server.startsInTLS {
		policy = gomail.NoTLS // It concerns only STARTTLS.
	} else if server.isLocal() {
		policy = gomail.TLSOpportunistic
	}
	options := []gomail.Option{
		gomail.WithPort(server.port), gomail.WithTimeout(timeout), gomail.WithDialContextFunc(connect),
		gomail.WithTLSPolicy(policy), gomail.WithTLSConfig(security),
	}
	if web, err := url.Parse(config.WebURL); err == nil && strings.Contains(web.Hostname(), ".") {
		options = append(options, gomail.WithHELO(web.Hostname())) // Many servers reject a host's short name.
	}
	if server.user != "" {
		options = append(options, gomail.WithSMTPAuthCustom(&passwordAuth{user: server.user, password: password}))
	}
	var err error
	if c.client, err = gomail.NewClient(server.host, options...); err != nil {
		return nil, err
	}
	c.session, err = c.client.DialToSMTPClientWithContext(ctx)
	return c, err
}

// passwordAuth logs in with PLAIN or LOGIN. The library's own choice would not use them on a local connection without TLS,
// and prefers mechanisms that servers offer even if they cannot check them against hashed passwords.
type passwordAuth struct {
	smtp.Auth
	user, password string
}

// Start implements smtp.Auth. By now, dial has ensured that the connection is encrypted or local.
func (a *passwordAuth) Start(server *smtp.ServerInfo) (string, []byte, error) {
	switch {
	case slices.Contains(server.Auth, "PLAIN"):
		a.Auth = smtp.PlainAuth("", a.user, a.password, server.Name, true)
	case slices.Contains(server.Auth, "LOGIN"):
		a.Auth = smtp.LoginAuth(a.user, a.password, server.Name, true)
	default:
		return "", nil, fmt.Errorf("the server offers neither PLAIN nor LOGIN, but %q", server.Auth)
	}
	return a.Auth.Start(server)
}

// send returns the server's answer. After an error, the caller must close the connection.
func (c *connection) send(ctx context.Context, message *gomail.Msg) (answer string, err error) {
	defer context.AfterFunc(ctx, func() { c.socket.Close() })()
	_ = c.socket.SetDeadline(time.Time{}) // The library's deadline may have passed. It notices a closed socket itself.
	err = c.client.SendWithSMTPClient(c.session, message)
	c.usedAt = time.Now()
	if message.IsDelivered() { // A later error only shows that the server has closed the connection.
		return message.ServerResponse(), nil
	}
	return "", err
}

// quitTimeout limits the wait for the server's goodbye.
const quitTimeout = time.Second

func (c *connection) close() {
	defer time.AfterFunc(quitTimeout, func() { c.socket.Close() }).Stop()
	_ = c.client.CloseWithSMTPClient(c.session) // QUIT is only a courtesy.
	c.socket.Close()
}

// isStale reports whether an error shows that the server had closed the connection before the message was sent.
func isStale(err error) bool {
	failure, ok := errors.AsType[*gomail.SendError](err)
	return ok && failure.Reason == gomail.ErrConnCheck
}

// rejectsAddress reports whether an error permanently rejects the recipient. Servers also answer RCPT when they refuse
// the sender or to relay, which must not suspend every user's address.
func rejectsAddress(err error) bool {
	failure, ok := errors.AsType[*gomail.SendError](err)
	if !ok || failure.Reason != gomail.ErrSMTPRcptTo {
		return false
	}
	if status := failure.EnhancedStatusCode(); status != "" { // RFC 3463
		return slices.Contains([]string{"5.1.1", "5.1.2", "5.1.3", "5.1.6", "5.1.10", "5.2.1"}, status)
	}
	return slices.Contains([]int{550, 551, 553}, failure.ErrorCode()) && !blamesSender.MatchString(publicCause(err))
}

// blamesSender matches an answer such as Exim's "relay not permitted", which has no enhanced status code.
var blamesSender = regexp.MustCompile(`(?i)relay|authenticat|sender`)
