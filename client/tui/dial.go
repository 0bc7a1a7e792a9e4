package tui

import (
	"context"
	"errors"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/profile"
)

// logIn creates a session with external credentials; see Options.LogIn.
type logIn = func(context.Context, client.Options) (*client.Session, error)

// loginRequest holds the parameters of a login.
type loginRequest struct {
	name    string // empty: log in as a guest with an assigned name
	code    string // optional code that adds this device to an account
	claim   bool   // register the name even if it was used as a guest name before
	persist bool   // retry until the login succeeds or is rejected, instead of timing out

	minTimeout time.Duration // Options.MinTimeout
	logIn      logIn         // Options.LogIn
}

// loginResult is the outcome of a successful login.
type loginResult struct {
	session  *client.Session
	claimed  bool  // this login registered the name or added this device to the account
	claimErr error // why registration failed; nil if it succeeded or was not attempted
}

// dialSession logs in. On the first login to a cluster it also registers the name, if it is unregistered.
func dialSession(ctx context.Context, opts client.Options, request loginRequest) (result loginResult, err error) {
	if opts.Code = request.code; opts.Code != "" {
		result.session, err = request.registerName(ctx, opts)
		result.claimed = err == nil && result.session.Own()
		return result, err
	}
	result.session, err = request.newSession(ctx, opts)
	if err != nil || !request.shouldRegister(result.session, opts) {
		return result, err
	}
	result.session.Close() //nolint:errcheck // never fails
	if result.session, result.claimErr = request.registerName(ctx, opts); result.claimErr == nil {
		result.claimed, result.claimErr = result.session.Own(), result.session.WhyGuest()
		return result, nil
	}
	// The registration may have succeeded although its response was lost. In that case only its key can log in.
	result.session, err = request.newSession(ctx, opts)
	result.claimed = err == nil && result.session.Own()
	return result, err
}

// shouldRegister reports whether the session's name is unregistered and should be registered now. A name that was
// used as a guest before needs the user's consent, because bots and scripts may share it.
func (r *loginRequest) shouldRegister(s *client.Session, opts client.Options) bool {
	isFree := r.name != "" && s.HasNames() && !s.Own()
	return isFree && (r.claim || r.logIn != nil || !profile.Visited(r.name, opts.Routers, s.Cluster()))
}

// registerName registers the name and logs in, with a timeout.
func (r *loginRequest) registerName(ctx context.Context, opts client.Options) (*client.Session, error) {
	ctx, stop := context.WithTimeout(ctx, max(registerTimeout, r.minTimeout))
	defer stop()
	if r.logIn != nil {
		opts.Claim = true
		return r.logIn(ctx, opts)
	}
	return profile.Claim(ctx, opts)
}

// newSession connects. With persist, it retries every error except a rejection until ctx ends. An unresponsive router
// is not an error: the session tries the routers in turn.
func (r *loginRequest) newSession(ctx context.Context, opts client.Options) (s *client.Session, err error) {
	connect := r.logIn
	if connect == nil {
		connect = client.Connect
		if opts.Key, err = profile.Key(r.name, opts.Routers); err != nil {
			return nil, err
		}
	}
	if !r.persist {
		ctx, stop := context.WithTimeout(ctx, max(connectTimeout*time.Duration(len(opts.Routers)), r.minTimeout))
		defer stop()
		return connect(ctx, opts)
	}
	for {
		s, err := connect(ctx, opts)
		var refused *client.RefusedError
		if err == nil || errors.As(err, &refused) {
			return s, err
		}
		select {
		case <-time.After(loginRetryDelay):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}
