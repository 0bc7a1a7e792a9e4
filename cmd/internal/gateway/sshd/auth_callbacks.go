package sshd

import (
	"context"
	"errors"
	"net"
	"strings"

	"golang.org/x/crypto/ssh"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/client/state"
	"positivity-exchange/cmd/internal/gateway"
	"positivity-exchange/comms"
)

// maxKeys is how many keys a client may offer. An agent can hold many, and the right one may come last.
const maxKeys = 20

// login holds the authentication state of one connection. The ssh library calls its methods sequentially.
type login struct {
	server  *Server
	ctx     context.Context
	from    string
	local   net.Addr     // the connection's local address
	attempt *authAttempt // nil until the first authentication attempt
	offered bool         // the client has tried public key authentication
}

// config returns the server configuration with this connection's authentication callbacks.
func (l *login) config(host ssh.Signer) *ssh.ServerConfig {
	config := &ssh.ServerConfig{
		ServerVersion: "SSH-2.0-px", MaxAuthTries: maxKeys,
		PublicKeyCallback: l.checkPublicKey, KeyboardInteractiveCallback: l.keyboardInteractive,
		AuthLogCallback: func(_ ssh.ConnMetadata, method string, _ error) { // This also sees keys that never reach checkPublicKey.
			l.offered = l.offered || method == "publickey"
		},
	}
	restrictAlgorithms(config, host)
	return config
}

// identityKey is the key of the *identity in ssh.Permissions.
type identityKey struct{}

func permissions(p identity) *ssh.Permissions {
	return &ssh.Permissions{
		ExtraData: map[any]any{identityKey{}: &p},
		// A FIDO public key does not show whether it was created with no-touch-required. Without this extension the
		// library drops the connection at the first signature made without a touch.
		Extensions: map[string]string{"no-touch-required": ""},
	}
}

// errOtherName rejects a second username on one connection, which would otherwise be a cheap way to enumerate
// accounts.
var errOtherName = errors.New("the username cannot change during authentication; reconnect")

// lookup returns the authentication state for name. It queries a router on the first call.
func (l *login) lookup(name string) (*authAttempt, error) {
	switch {
	case l.attempt != nil && l.attempt.name != name:
		return nil, errOtherName
	case l.attempt != nil:
		return l.attempt, nil
	}
	a := &authAttempt{name: name}
	if comms.CheckUserName(name) != nil {
		name = comms.OperatorUser // It has no keys, and the response still tells whether the server is private.
	}
	var err error
	if a.known, err = gateway.ListKeys(l.ctx, l.server.cluster.Ask, name); err != nil {
		l.server.logger.Warn("cannot authenticate users", "err", err)
		return nil, &ssh.BannerError{Err: err, Message: "px: the cluster is not responding; try again in a moment\n"}
	}
	l.attempt = a
	return a, nil
}

// identity returns an identity for the requested name, without a key.
func (l *login) identity() identity {
	p := identity{name: l.attempt.name, from: l.from}
	if err := comms.CheckUserName(p.name); err != nil {
		p.name, p.notice = "", err.Error()+", as in "+access.SSHCommand(l.server.address(l.local), "ada")
	}
	return p
}

// checkPublicKey decides whether an offered key is acceptable. At this point the client has not proven that it has
// the private key; NewServerConn only returns these permissions after that proof.
func (l *login) checkPublicKey(conn ssh.ConnMetadata, offered ssh.PublicKey) (*ssh.Permissions, error) {
	l.offered = true
	key, err := newKey(offered)
	if err != nil {
		return nil, err
	}
	a, err := l.lookup(conn.User())
	if err == nil {
		err = a.checkOfferedKey(key)
	}
	if err != nil {
		return nil, err
	}
	p := l.identity()
	p.key, p.proven = key, true
	return permissions(p), nil
}

// keyboardInteractive authenticates a client that has no accepted key, either as a guest or with a device code.
func (l *login) keyboardInteractive(conn ssh.ConnMetadata, ask ssh.KeyboardInteractiveChallenge) (*ssh.Permissions, error) {
	a, err := l.lookup(conn.User())
	if err != nil {
		return nil, err
	}
	p := l.identity()
	guest := p
	guest.keyRejected = l.offered
	if a.known.Claimed {
		guest.wanted = a.name
		guest.name, guest.notice = "", a.name+" is registered with an SSH key, so you are logged in as a guest"
	}
	private := a.known.Server.Private
	if private && !a.mayHaveCode() {
		return nil, errNoGuests
	}
	if !a.mayHaveCode() {
		_, err := ask("", "", nil, nil)
		return permissions(guest), err
	}
	text, question := a.codePrompt()
	code, err := ask("", text, []string{question}, []bool{false})
	if err != nil || strings.TrimSpace(code[0]) == "" {
		if private {
			return nil, errNoGuests
		}
		return permissions(guest), err
	}
	if p.key = a.refused[0]; len(a.refused) > 1 {
		number, err := ask("", "", []string{a.keyPrompt()}, []bool{true})
		if err != nil {
			return nil, err
		}
		if p.key, err = a.chosenKey(number[0]); err != nil {
			a.codeError = err.Error()
			return nil, err
		}
	}
	// The /device command of px client prints the username before the code, and users may paste both.
	code[0] = strings.TrimPrefix(strings.TrimSpace(state.LinkToCode(code[0])), a.name+" ")
	// Accept the user only if this AdmitKey request succeeds, not merely because a login with the key works. The client
	// has not proven that it has the private key. An attacker could offer a public key that the account's owner is
	// about to add, wait at this prompt until it is added, and then get in without a valid code.
	_, err = l.server.cluster.Ask(l.ctx, comms.ChangeName{
		User: a.name, Do: comms.AdmitKey, Key: p.key.id, Device: p.key.device,
		Code: comms.HashDeviceCode(a.name, code[0]), Value: comms.HashInvitation(code[0]),
	})
	if err != nil {
		a.codeError = comms.AsError(err).Message
		return nil, err
	}
	p.notice = "Your key " + p.key.device + " was added to the account " + a.name + ". You will not need a device code for this key again."
	return permissions(p), nil
}

// errNoKey is returned when a user without an SSH key tries to register or add a device.
var errNoKey = errors.New("you need an SSH key to register an account or to add a device; create one with ssh-keygen and reconnect")

// logInFunc returns a replacement for client.Connect that vouches for the user's key and address.
func (srv *Server) logInFunc(p *identity) func(context.Context, client.Options) (*client.Session, error) {
	user := gateway.User{Name: p.name, Key: p.key.id, Device: p.key.device, Proven: p.proven, From: p.from}
	return func(ctx context.Context, opts client.Options) (*client.Session, error) {
		s, err := srv.cluster.LogIn(ctx, user, opts)
		if errors.Is(err, gateway.ErrNoKey) {
			err = errNoKey
		}
		return s, err
	}
}
