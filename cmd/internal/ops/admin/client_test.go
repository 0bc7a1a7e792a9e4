package admin

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
)

func TestSlowRouterIsAskedUntilTheDeadline(t *testing.T) {
	for delay, want := range map[time.Duration]error{5 * time.Second: nil, time.Hour: context.DeadlineExceeded} {
		synctest.Test(t, func(t *testing.T) {
			dial := func(ctx context.Context, _ string) (net.Conn, error) {
				near, far := net.Pipe()
				go io.Copy(io.Discard, far)
				go func() {
					if ctxtime.Sleep(ctx, delay) == nil {
						comms.NewServerConn(far, time.Minute).WriteEvent(comms.SaidPage{})
					}
				}()
				return near, nil
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			routers := []comms.MemberStatus{{Role: "router"}}
			_, err := NewClient(Options{Dial: dial}).askAnyRouter(ctx, routers, comms.ListSaid{User: "ada"})
			if !errors.Is(err, want) {
				t.Errorf("with a delay of %s, got %v, want %v", delay, err, want)
			}
		})
	}
}
