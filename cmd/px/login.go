package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/refusal"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/ops/admin"
	"positivity-exchange/comms"
)

// Each command declares the login that it needs. This file has the one rule that chooses it from flags, variables, the
// cluster secret and this device's keys.

// loginSource is one way to find out whom to log in as.
type loginSource int

const (
	fromFlag     loginSource = iota // --user, which may have a variable, or the user of an SSH session
	fromToken                       // the bot of botTokenVariable, unless --user is set
	fromVariable                    // PX_USER, also where --user ignores it
	fromDevice                      // the last user of px client, or else the only account with a key on this device
	fromOwnKey                      // the account that the command manages, if this device has its key
	fromSecret                      // the cluster secret
	fromNobody                      // a guest
)

// need lists the logins that a command accepts, best first. The first one that is available applies. The next is
// tried only if the cluster rejects a guest or the secret.
type need struct {
	sources []loginSource
	claims  bool   // the login must be an account. It is registered again, because the router may not know a new one yet.
	managed string // the account for fromOwnKey
}

// The needs of commands. Those of operators ignore PX_USER, so that a script that sets it for px send still uses the
// cluster secret.
var (
	asVisitor   = need{sources: []loginSource{fromFlag, fromNobody}}
	asUser      = need{sources: []loginSource{fromFlag, fromVariable, fromToken, fromDevice}}
	asAccount   = need{sources: asUser.sources, claims: true}
	asAnyone    = need{sources: []loginSource{fromFlag, fromNobody, fromSecret, fromVariable, fromDevice}}
	asModerator = need{sources: []loginSource{fromFlag, fromToken, fromSecret}}
	asOperator  = need{sources: []loginSource{fromFlag, fromSecret}}

	forStatus       = need{sources: []loginSource{fromNobody, fromFlag, fromSecret}}
	forRoomList     = need{sources: []loginSource{fromNobody, fromFlag, fromSecret, fromVariable, fromDevice}}
	forPrivateFacts = need{sources: []loginSource{fromToken, fromSecret, fromFlag, fromVariable, fromDevice}}
)

// forRoom returns the need of a command that reads or posts in a room. Guests cannot enter private rooms.
func forRoom(room string) need {
	if comms.IsPrivate(room) {
		return asAccount
	}
	return asVisitor
}

// forAccount returns the need of a command that manages an account, as its user or as an operator.
func forAccount(name string) need {
	return need{sources: []loginSource{fromOwnKey, fromFlag, fromSecret}, managed: name}
}

// identity is a login that a command can try.
type identity struct {
	source loginSource
	user   string // empty for fromSecret and fromNobody
}

// candidates returns the logins to try in turn. A user is the last.
func (n need) candidates(c *cli.Context) (all []identity) {
	for _, source := range n.sources {
		if source == fromSecret || source == fromNobody {
			all = append(all, identity{source: source})
		} else if user := n.userFrom(c, source); user != "" {
			return append(all, identity{source, user})
		}
	}
	return all
}

// user returns the user who is the first choice, or "" if that is a guest or the cluster secret, or if there is none.
func (n need) user(c *cli.Context) string {
	if all := n.candidates(c); len(all) > 0 {
		return all[0].user
	}
	return ""
}

// userFrom returns the user that a source names, or "".
func (n need) userFrom(c *cli.Context, source loginSource) string {
	if v := remoteUserFrom(c.Context); v != nil { // An SSH user must not borrow the gateway's environment.
		if source == fromFlag {
			return v.user
		}
		return ""
	}
	routers, _ := parseRouters(c.String("router")) // dial reports an error.
	switch {
	case source == fromFlag:
		return c.String("user")
	case source == fromToken && c.String("user") == "":
		return botName()
	case source == fromVariable:
		return os.Getenv(cmdline.EnvName("user"))
	case source == fromDevice:
		return cmp.Or(profile.LastUser(), profile.OnlyAccount(routers))
	case source == fromOwnKey && c.String("secret-file") == "":
		if key, err := profile.Key(n.managed, routers); key != nil || err != nil { // dial reports the error.
			return n.managed
		}
	}
	return ""
}

// requireUser is user for a command that cannot do without.
func (n need) requireUser(c *cli.Context) (string, error) {
	switch user := n.user(c); {
	case user != "":
		return user, nil
	case remoteUserFrom(c.Context) != nil:
		return "", errGuest
	}
	return "", cmdline.Usagef("px %s requires --user for this, with an account; px user register NAME creates one", c.Command.Name)
}

// login is a session, and the rights with which a command has logged in.
type login struct {
	admin.Access
	session *client.Session // for the requests that need no rights
}

// usesSecret reports whether the command has logged in with the cluster secret.
func (l login) usesSecret() bool { return l.Access != l.session }

// logIn logs in with the first choice of a need. opts.User may name a guest.
func logIn(ctx context.Context, c *cli.Context, n need, opts client.Options) (login, error) {
	all := n.candidates(c)
	if len(all) == 0 {
		_, err := n.requireUser(c)
		return login{}, err
	}
	return n.logInAs(ctx, c, all[0], opts)
}

func (n need) logInAs(ctx context.Context, c *cli.Context, id identity, opts client.Options) (login, error) {
	if id.source == fromSecret {
		o, err := newOperator(c)
		if err != nil && n.managed != "" {
			err = fmt.Errorf("this device has no key for %s, so the cluster secret is required: %w", n.managed, err)
		}
		if err != nil {
			return login{}, noSecretError{err}
		}
		s, err := o.connect()
		return login{o.Access(s, n.managed), s}, err
	}
	opts.User, opts.Claim = cmp.Or(id.user, opts.User), n.claims
	s, err := dial(ctx, c, c.String("router"), opts)
	if err == nil && n.claims && !s.Own() {
		s.Close()
		if remoteUserFrom(ctx) != nil {
			return login{}, errGuest
		}
		return login{}, errors.New(chat.AccountRequiredText("px user register " + opts.User))
	}
	return login{s, s}, err
}

// noSecretError means that the cluster secret cannot be read.
type noSecretError struct{ error }

func (e noSecretError) Unwrap() error { return e.error }

// loginFunc is the part of a command that runs while it is logged in.
type loginFunc func(context.Context, login) error

// guestAttempts is how many times runLoggedIn logs in as a guest. While registration is closed, a router admits guests
// for some requests, but disconnects them whenever an account changes.
const guestAttempts = 5

// runLoggedIn logs in, and calls ask like askAndClose. If the need accepts guests, ask must be safe to repeat. room is
// the room whose shard ask contacts, or "" for a router; it is only used in messages.
func runLoggedIn(c *cli.Context, n need, room string, ask loginFunc) error {
	_, failure := n.requireUser(c) // for a need without candidates
	for i, id := range n.candidates(c) {
		err := n.runAs(c, id, room, ask)
		for attempt := 1; id.source == fromNobody && isLoginRejected(err) && attempt < guestAttempts; attempt++ {
			err = n.runAs(c, id, room, ask)
		}
		_, hasNoSecret := errors.AsType[noSecretError](err)
		if !hasNoSecret && !isLoginRejected(err) && !errors.Is(err, errSecretRejected) {
			return err
		}
		if i == 0 || !hasNoSecret { // A rejection explains more.
			failure = err
		}
	}
	return failure
}

func (n need) runAs(c *cli.Context, id identity, room string, ask loginFunc) error {
	l, err := n.logInAs(c.Context, c, id, client.Options{EventBuffer: -1})
	if err != nil {
		return err
	}
	return askAndClose(c, l.session, room, func(ctx context.Context, _ *client.Session) error { return ask(ctx, l) })
}

// isLoginRejected reports whether a router rejected the login's name. For a generated guest name, that means that
// registration is closed.
func isLoginRejected(err error) bool { return refusal.Code(err) == comms.CodeNameTaken }

// withGuestHint adds the fix to the error of a command that was rejected because it logged in as a guest.
func withGuestHint(action cli.ActionFunc) cli.ActionFunc {
	return func(c *cli.Context) error {
		err := action(c)
		if c.String("user") == "" && isLoginRejected(err) {
			return fmt.Errorf("%w (to log in with an account, add --user NAME)", err)
		}
		return err
	}
}

// checkAccountNames returns a usage error if one of a flag's names is not a valid account name.
func checkAccountNames(flag string, names ...string) error {
	for _, name := range names {
		if err := comms.CheckOwnName(name); err != nil {
			return cmdline.Usagef("%s: %s", flag, err)
		}
	}
	return nil
}
