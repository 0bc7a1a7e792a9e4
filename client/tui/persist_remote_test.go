package tui

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/tui/term"
)

// TestRemoteGuestStaysInRoomAfterRegistering covers SSH, where a guest has no saved state.
func TestRemoteGuestStaysInRoomAfterRegistering(t *testing.T) {
	tempHome(t)
	t.Setenv("LC_ALL", "") // ServeTerminals sets it
	f := chattest.Serve(t, "general")
	f.GiveNames("C", map[string]string{})
	var given atomic.Bool
	withKey := withKey(t)
	ada := connectRemoteUser(t, term.ServeTerminals(), map[string]string{"TERM": "xterm"}, Options{
		Routers: []string{f.Addr()}, User: "ada",
		LogIn: func(ctx context.Context, opts client.Options) (*client.Session, error) {
			if opts.Claim && !given.Load() {
				return nil, errors.New("no names today")
			}
			return withKey(ctx, opts)
		},
	})
	ada.awaitText("no names today")
	given.Store(true)
	ada.types("/claim\r")
	ada.awaitText("ada is now registered to you")
	ada.post(f, "here I am")
}
