package chat

import (
	"context"
	"errors"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/refusal"
)

const (
	ConnectTimeout  = 2 * time.Second // how long to wait for each router before reporting that none responds
	registerTimeout = 5 * time.Second
	loginRetryDelay = ConnectTimeout / 4 // pause before retrying a login that failed, for example on a TLS mismatch
)

// LogInFunc creates a session with external credentials; see tui.Options.LogIn.
type LogInFunc = func(context.Context, client.Options) (*client.Session, error)

// LoginRequest holds the parameters of a login.
type LoginRequest struct {
	Name    string // empty: log in as a guest with an assigned name
	Code    string // optional code that adds this device to an account
	Claim   bool   // register the name even if it was used as a guest name before
	Persist bool   // retry until the login succeeds or is rejected, instead of timing out

	MinTimeout time.Duration // lower bound for the login timeouts; 0: use the defaults
	LogIn      LogInFunc     // creates the session; nil: log in with the key in the local profile

	isRetry bool        // repeats the registration of a first login; see Controller.retryRegistration
	onRetry func(error) // receives each error after which Persist repeats the login; may be nil
}

// LoginResult is the outcome of a successful login.
type LoginResult struct {
	Session  *client.Session
	Claimed  bool  // this login registered the name or added this device to the account
	ClaimErr error // why registration failed; nil if it succeeded or was not attempted

	// firstDevice means that a code has added the only device of an account on a private server, as an invitation does.
	firstDevice bool
	// unavailable means that the router could not register the name, as happens while no shard runs.
	unavailable bool
}

// LogIn logs in. On the first login to a cluster it also registers the name, if it is unregistered.
func LogIn(ctx context.Context, opts client.Options, request LoginRequest) (result LoginResult, err error) {
	if request.LogIn == nil {
		opts.RouterCache = profile.RouterCache(opts.Routers)
	}
	if opts.Code = request.Code; opts.Code != "" {
		result.Session, err = request.registerName(ctx, opts)
		result.Claimed = err == nil && result.Session.Own()
		result.firstDevice = result.Claimed && result.Session.Server().Private && request.hasOneDevice(ctx, result.Session)
		return result, err
	}
	result.Session, err = request.NewSession(ctx, opts)
	if err != nil || !request.shouldRegister(result.Session, opts) {
		return result, err
	}
	result.Session.Close()
	if result.Session, result.ClaimErr = request.registerName(ctx, opts); result.ClaimErr == nil {
		result.Claimed, result.ClaimErr = result.Session.Own(), result.Session.WhyGuest()
		result.unavailable = !result.Claimed && result.ClaimErr == nil
		return result, nil
	}
	// The registration may have succeeded although its response was lost. In that case only a login with the newly
	// registered key works, so log in again.
	result.Session, err = request.NewSession(ctx, opts)
	result.Claimed = err == nil && result.Session.Own()
	result.unavailable = !result.Claimed && errors.Is(result.ClaimErr, context.DeadlineExceeded)
	return result, err
}

// hasOneDevice reports whether the session's account is known to have no other device.
func (r *LoginRequest) hasOneDevice(ctx context.Context, s *client.Session) bool {
	ctx, stop := context.WithTimeout(ctx, max(registerTimeout, r.MinTimeout))
	defer stop()
	devices, err := s.Devices(ctx)
	return err == nil && len(devices) == 1
}

// shouldRegister reports whether the session's name is unregistered and should be registered now. A name that was
// used as a guest before needs the user's consent, because bots and scripts may share it.
func (r *LoginRequest) shouldRegister(s *client.Session, opts client.Options) bool {
	isFree := r.Name != "" && s.HasNames() && !s.Own()
	return isFree && (r.Claim || r.isRetry || r.LogIn != nil || !profile.Visited(r.Name, opts.Routers, s.Cluster()))
}

// registerName registers the name and logs in, with a timeout.
func (r *LoginRequest) registerName(ctx context.Context, opts client.Options) (*client.Session, error) {
	ctx, stop := context.WithTimeout(ctx, max(registerTimeout, r.MinTimeout))
	defer stop()
	if r.LogIn != nil {
		opts.Claim = true
		return r.LogIn(ctx, opts)
	}
	return profile.Claim(ctx, opts)
}

// NewSession connects to the cluster. If r.Persist is set, it retries after every error except a rejection, until ctx
// ends. An unresponsive router is not an error: the session tries the routers in turn.
func (r *LoginRequest) NewSession(ctx context.Context, opts client.Options) (s *client.Session, err error) {
	connect := r.LogIn
	if connect == nil {
		connect = client.Connect
		if opts.Key, err = profile.Key(r.Name, opts.Routers); err != nil {
			return nil, err
		}
	}
	if !r.Persist {
		ctx, stop := context.WithTimeout(ctx, max(ConnectTimeout*time.Duration(len(opts.Routers)), r.MinTimeout))
		defer stop()
		return connect(ctx, opts)
	}
	for {
		s, err := connect(ctx, opts)
		if err == nil || refusal.Is(err) {
			return s, err
		}
		if r.onRetry != nil && ctx.Err() == nil {
			r.onRetry(err)
		}
		select {
		case <-time.After(loginRetryDelay):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}
