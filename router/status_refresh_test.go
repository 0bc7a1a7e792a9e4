package router

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
)

func TestStatusHasTheStoredPolicyUnlessStorageHangs(t *testing.T) {
	for readTime, want := range map[time.Duration]string{time.Millisecond: accounts.PolicyInvited, time.Hour: ""} {
		synctest.Test(t, func(t *testing.T) {
			r, stop := newPipeRouter()
			defer stop()
			r.opts.Gossip = &fakeGossip{table: membership.NewTable(nil)}
			change := comms.ChangeName{User: comms.OperatorUser, Do: comms.SetDoor, Value: accounts.PolicyInvited}
			stored, err := r.opts.Names.Change(change, time.Now())
			if err != nil {
				t.Fatal(err)
			}
			r.opts.ReadNames = func(context.Context) error {
				time.Sleep(readTime) // A hung disk ignores the context.
				r.opts.Names.Apply(comms.Position{Seq: 1, Epoch: 1}, stored, true)
				return nil
			}
			r.wg.Go(func() { r.accountsRefresher.serve(r.ctx, r.readAccounts) })
			c := &conn{router: r, ctx: r.ctx}
			if got := c.status(comms.Status{}).(comms.StatusReport).Door; got != want {
				t.Errorf("with a read of %s: got the policy %q, want %q", readTime, got, want)
			}
		})
	}
}
