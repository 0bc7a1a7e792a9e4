package gateway

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"

	"positivity-exchange/membership"
)

func TestHangingRouterLeavesTimeForTheNext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		asked := false
		c := Cluster{Routers: []string{"hangs", "next"}, Secret: func() membership.Secret { return membership.Secret{} }, Dial: func(ctx context.Context, addr string) (net.Conn, error) {
			if addr == "next" {
				asked = ctx.Err() == nil
				return nil, errors.New("no answer")
			}
			<-ctx.Done()
			return nil, ctx.Err()
		}}
		if _, err := ListKeys(t.Context(), c.Ask, "ada"); err == nil || !asked {
			t.Errorf("the next one is asked in time: %t, %v", asked, err)
		}
	})
}
