package tui

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/client/tui/term"
	"positivity-exchange/comms"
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

func TestSaveWarningIsOnlyShownWhileItHolds(t *testing.T) {
	st := chatState().Update("general", func(r *state.Room) { r.Waiting = nil })
	a, s := newTestApp(t, 80, 24, st.Posted(client.Pending{Room: "general", ID: "long", Content: strings.Repeat("x", comms.MaxContent)}))
	defer s.Fini()
	a.probe().SaveRemotely()
	if _ = a.probe().Save(false); a.st.Notice != "" {
		t.Errorf("a message in flight causes %q", a.st.Notice)
	}
	a.st.Now, *a.probe().SavedAt = a.st.Now.Add(time.Minute), time.Time{}
	if _ = a.probe().Save(false); !strings.Contains(a.st.Notice, "unsent") {
		t.Errorf("an overdue message causes %q", a.st.Notice)
	}
	stored := testMessage("general", "ada", "x", 5)
	stored.ID, stored.Mine = "long", true
	a.applySessionEvent(stored)
	if _ = a.probe().Save(false); a.st.Notice != "" {
		t.Errorf("a stored message leaves %q", a.st.Notice)
	}
}
