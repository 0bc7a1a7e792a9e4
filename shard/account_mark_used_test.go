package shard

import (
	"context"
	"sync/atomic"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/roomlog/memlog"
)

// TestFirstMessagesKeepOrderWhileAccountsAreUnavailable checks that a new account's first messages get a retryable
// error, and are stored in order when resent. Accounts that are already in use are not affected.
func TestFirstMessagesKeepOrderWhileAccountsAreUnavailable(t *testing.T) {
	t.Parallel()
	var decided atomic.Bool
	opts := optionsOn(t, memlog.NewStore().Open())
	opts.Accounts = accounts.New()
	opts.ChangeAccount = func(context.Context, comms.ChangeName) error {
		if !decided.Load() {
			return &comms.Error{Code: comms.CodeNotReady, Retry: 1000}
		}
		return nil
	}
	addr, adas, bobs := run(t, opts).opts.Listener.Addr().String(), newKey(t), newKey(t)
	secret := loginOperator(t, addr)
	for _, change := range []comms.ChangeName{{User: "ada", Do: comms.ClaimName, Key: adas}, {User: "bob", Do: comms.ClaimName, Key: bobs}, {User: "bob", Do: comms.UseName, Key: bobs}} {
		if code := secret.changeAccount(change); code != "" {
			t.Fatalf("%+v: %s", change, code)
		}
	}
	ada, bob := loginAs(t, addr, "ada", adas, ""), loginAs(t, addr, "bob", bobs, "")
	ada.join("go", nil)
	bob.join("go", nil)
	say := func(id string, again bool) comms.Command {
		return comms.SendMessage{Room: "go", ID: id, Content: id, Again: again}
	}
	ada.send(say("1", false), say("2", false))
	ada.expectError(comms.CodeNotReady)
	decided.Store(true)
	ada.expectError(comms.CodeOutOfOrder)
	bob.post("b", "hi")
	ada.message()
	ada.send(say("3", false))
	ada.expectError(comms.CodeOutOfOrder)
	ada.send(say("1", true), say("2", true), say("3", true))
	for _, want := range []string{"1", "2", "3"} {
		if m := ada.message(); m.ID != want {
			t.Errorf("got %+v, want %s", m, want)
		}
	}
}
