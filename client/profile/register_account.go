package profile

import (
	"context"
	"os"
	"slices"

	"positivity-exchange/client"
	"positivity-exchange/client/refusal"
	"positivity-exchange/comms"
)

// Device returns this machine's name for client.Options.Device, or "" if it has no host name.
func Device() string {
	host, err := os.Hostname()
	if err != nil {
		return ""
	}
	return comms.DeviceName(host)
}

// Claim registers opts.User as an account, stores its key on this device, and returns a session for it. Check
// Session.Own for success, because a cluster may not allow registration.
func Claim(ctx context.Context, opts client.Options) (*client.Session, error) {
	stored, err := storedKey(opts.User, opts.Routers)
	if err != nil {
		return nil, err
	}
	if opts.Code != "" || stored == nil { // The account may have been registered at another of the cluster's routers.
		if s, err := loginWithExistingKey(ctx, opts); s != nil || err != nil {
			return s, err
		}
	}
	before, err := storedKey(opts.User, opts.Routers)
	if err != nil {
		return nil, err
	}
	// Store the key before registering; the account would be lost without it.
	if opts.Key, err = MakeKey(opts.User, opts.Routers); err != nil {
		return nil, err
	}
	opts.Claim = true
	s, err := client.Connect(ctx, opts)
	switch {
	case before == nil && refusal.Is(err):
		removeKey(opts.User, opts.Routers, opts.Key)
	case err == nil: // Record which cluster the routers belong to, so that KnownKey finds the key.
		SetPlace(Place(opts.User, opts.Routers, s.Cluster()), opts.Routers, s.Cluster()) //nolint:errcheck // registration has succeeded anyway, and the client reports the problem later
	}
	return s, err
}

// Unclaim unregisters the session's account (see client.Session.Unclaim) and removes its key from this device.
func Unclaim(ctx context.Context, s *client.Session, routers []string) error {
	if err := s.Unclaim(ctx); err != nil {
		return err
	}
	// Ignore a read error: an unreadable key file cannot be used to log in, so it may stay.
	if key, _ := Key(s.User(), routers); key != nil {
		_, others := learnedKey(s.User(), routers)
		removeKey(s.User(), slices.Concat(routers, others), key)
	}
	if LastUser() == s.User() {
		return os.Remove(lastUserPath())
	}
	return nil
}

// loginWithExistingKey logs in with this device's existing key for opts.User, and adds no device. It returns a nil
// session if that does not authenticate. A rejected key has been revoked and may be compromised, so it is deleted. The
// caller then uses the device code to add a new key to the account.
func loginWithExistingKey(ctx context.Context, opts client.Options) (*client.Session, error) {
	key, err := Key(opts.User, opts.Routers)
	if key == nil || err != nil {
		return nil, err
	}
	opts.Key, opts.Claim = key, false // Without Claim, a router uses the code only as an invitation to a room.
	s, err := client.Connect(ctx, opts)
	switch {
	case err == nil && s.Own():
		return s, nil
	case err == nil:
		s.Close()
	case refusal.Code(err) == comms.CodeNameTaken:
		removeKey(opts.User, opts.Routers, key)
	default:
		return nil, err
	}
	return nil, nil
}
