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
func TestWhoClaimsANameStaysInTheRoom(t *testing.T) {
	ownHome(t)
	t.Setenv("LC_ALL", "") // ServeTerminals sets it
	f := chattest.Serve(t, "general")
	f.GiveNames("C", map[string]string{})
	var given atomic.Bool
	withKey := withKey(t)
	ada := comes(t, term.ServeTerminals(), map[string]string{"TERM": "xterm"}, Options{
		Routers: []string{f.Addr()}, User: "ada",
		LogIn: func(ctx context.Context, opts client.Options) (*client.Session, error) {
			if opts.Claim && !given.Load() {
				return nil, errors.New("no names today")
			}
			return withKey(ctx, opts)
		},
	})
	ada.sees("no names today")
	given.Store(true)
	ada.types("/claim\r")
	ada.sees("ada is your name from now on")
	ada.says(f, "here I am")
}
