package web

import (
	"context"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/refusal"
	"positivity-exchange/comms"
)

const (
	// pushOfferTTL is how long a gateway remembers whether the cluster offers Web Push.
	pushOfferTTL = 5 * time.Second
	// deviceRetry is the pause before a session loads its device's state again after a failure.
	deviceRetry = 5 * time.Second
)

// pushOffer caches Accounts.OffersWebPush, so that a page costs no request on a cluster without Web Push.
type pushOffer struct {
	turn    chan struct{} // has one slot, whose holder may use the other fields and ask the cluster
	offered bool
	expires time.Time
}

// isOffered reports whether the cluster offers Web Push.
func (o *pushOffer) isOffered(ctx context.Context, accounts Accounts) (bool, error) {
	select {
	case o.turn <- struct{}{}:
		defer func() { <-o.turn }()
	case <-ctx.Done():
		return false, ctx.Err()
	}
	if time.Now().Before(o.expires) {
		return o.offered, nil
	}
	offered, err := accounts.OffersWebPush(ctx)
	if err == nil {
		o.offered, o.expires = offered, time.Now().Add(pushOfferTTL)
	}
	return offered, err
}

// deviceState is what the page needs for notifications and passkeys. While it is zero, the page loads no code for them.
type deviceState struct {
	PushKey  string `json:"pushKey"`  // the cluster's public key; empty if it does not offer Web Push
	Endpoint string `json:"endpoint"` // of the subscription that is stored for this browser

	CanSavePasskey bool   `json:"canSavePasskey"`
	Passkeys       string `json:"passkeys"`     // IDs of the account's passkeys, separated by spaces
	OfferPasskey   bool   `json:"offerPasskey"` // the user has just signed in with the form, and has no passkey
}

// ownDevice is a session's knowledge of its browser.
type ownDevice struct {
	name   string          // see Browser.Device
	origin string          // at which the page was opened
	login  *client.Session // the login that state belongs to
	state  deviceState
}

// renderDevice adds the device's state to the next frame if it has changed. It loads the state for each login and
// connection, because another tab may have changed the subscription.
func (s *session) renderDevice() {
	if login := s.chat.Session(); login != s.device.login || !s.sent.loadsDevice {
		s.device.login, s.device.state, s.sent.loadsDevice = login, deviceState{}, true
		s.loadDevice(login)
	}
	if state := s.device.state; state != s.sent.device {
		s.sent.device, s.next.Device = state, new(state)
	}
}

// loadDevice loads the device's state in the background. Guests have none.
func (s *session) loadDevice(login *client.Session) {
	if login == nil || login != s.device.login || !login.Own() {
		return
	}
	canSavePasskey := s.handler.allowsPasskeys(s.device.origin)
	offersPasskey := canSavePasskey && s.signIn.hello.IsNew
	s.effects.Request(func(ctx context.Context) func() {
		var list comms.DeviceList
		hasPush, err := s.handler.pushOffer.isOffered(ctx, s.handler.opts.Accounts)
		if err == nil && (hasPush || canSavePasskey) {
			list, err = login.DeviceList(ctx)
		}
		return func() {
			if refusal.Is(err) || login != s.device.login {
				return
			}
			if err != nil {
				s.effects.After(deviceRetry, func() { s.loadDevice(login) })
				return
			}
			state := deviceState{CanSavePasskey: canSavePasskey, Passkeys: passkeyIDs(list.Devices)}
			state.OfferPasskey = offersPasskey && state.Passkeys == ""
			if hasPush {
				state.PushKey, state.Endpoint = list.PushKey, list.PushEndpoint
			}
			s.device.state = state
		}
	})
}

// subscribe stores the browser's subscription, or removes it if a.Data is empty.
func (s *session) subscribe(a action) {
	success := "Notifications are on. A test notification is on its way."
	if a.Data == "" {
		success = "Notifications are off on this device."
	} else if !a.IsNew {
		success = ""
	}
	s.changeDevice(comms.ChangeName{Do: comms.SetSubscription, Value: a.Data}, success)
}

// savePasskey adds the passkey that the browser has created to the account.
func (s *session) savePasskey(a action) {
	passkey, err := attestedPasskey(a.Data)
	if err != nil {
		s.chat.Fail("cannot save the passkey: %v", err)
		return
	}
	name := "passkey" + strings.TrimPrefix(s.device.name, "web")
	const success = "Your passkey is saved. Use it to sign in on a new device."
	s.changeDevice(comms.ChangeName{Do: comms.AddPasskey, Value: passkey, Device: name}, success)
}

// changeDevice changes the user's account on behalf of the browser, and shows the result.
func (s *session) changeDevice(change comms.ChangeName, success string) {
	login := s.chat.Session()
	change.User = login.User()
	s.effects.Request(func(ctx context.Context) func() {
		err := login.ChangeName(ctx, change)
		return func() {
			if err != nil {
				s.chat.Fail("%s", errorText(err))
			} else if success != "" {
				s.chat.Say("%s", success)
			}
			if s.panel.Name == "account" {
				s.loadDevices(nil)
			} else {
				s.loadDevice(login)
			}
		}
	})
}
