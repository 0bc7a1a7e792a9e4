package accounts

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
)

func TestRestrictionsFromTheFutureKeepTheirDuration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		setAt := time.Now().AddDate(1, 0, 0)
		until, d, restarted := setAt.Add(time.Hour), New(), New()
		for i, fact := range []comms.Fact{
			{Key: "eve", Value: fmt.Sprint("claimed ", tokenBlockedUntil, until.UnixMilli())},
			{Key: policyKey, Value: Policy{State: PolicyClosed, Until: until}.String()},
		} {
			d.ApplyDated(comms.Position{Seq: uint64(i + 1)}, setAt.UnixMilli(), fact, true)
		}
		if !restarted.Load(d.Save("id"), "id") {
			t.Fatal("the snapshot is rejected")
		}
		for _, want := range []bool{true, false} {
			time.Sleep(59 * time.Minute)
			for _, d := range []*Directory{d, restarted} {
				if got := d.IsBlocked("eve"); got != want {
					t.Errorf("blocked: got %t, want %t", got, want)
				}
				if got := d.Policy().State == PolicyClosed; got != want {
					t.Errorf("closed: got %t, want %t", got, want)
				}
			}
		}
	})
}

func TestAccountFromTheFutureIsNotNewForLong(t *testing.T) {
	for ahead, want := range map[time.Duration]bool{0: true, 14 * time.Hour: true, 2 * futureMargin: false} {
		e := Entry{Since: time.Now().Add(ahead).UnixMilli()}
		if got := e.age(time.Now()) < time.Hour; got != want {
			t.Errorf("%s ahead: new: got %t, want %t", ahead, got, want)
		}
	}
}
