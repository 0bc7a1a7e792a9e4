package webd

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/cmd/internal/gateway"
)

func TestOnlyALastingFailureClosesThePort(t *testing.T) {
	closes := map[time.Duration]bool{0: false, closeAfter - checkInterval: false, closeAfter + checkInterval: true}
	for outage, want := range closes {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			began := time.Now()
			err := awaitLastingFailure(ctx, func(context.Context) error {
				if time.Since(began)%time.Minute < outage {
					return errors.New("no router")
				}
				return nil
			})
			if got := err != nil; got != want {
				t.Errorf("an outage of %v every minute closes the port: got %t, want %t", outage, got, want)
			}
		})
	}
}

func TestSingleGatewayKeepsItsPortWithoutARouter(t *testing.T) {
	if err := New(Options{}).reasonToClose(t.Context(), gateway.Cluster{Routers: []string{"127.0.0.1:0"}}); err != nil {
		t.Errorf("got %v, want no reason", err)
	}
}
