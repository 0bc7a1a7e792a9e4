package systemtest

import (
	"crypto/ed25519"
	"sync"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// TestUnregisterRacesWithFirstMessage unregisters twice concurrently while the first message is in flight. Only one of the two
// operations may succeed, so that the name's next owner inherits no messages.
func TestUnregisterRacesWithFirstMessage(t *testing.T) {
	router := useSharedCluster(t, "given-back").router
	t.Parallel()
	ctx := testContext(t)
	enter := func(user string) *client.Session {
		_, key, _ := ed25519.GenerateKey(nil)
		var s *client.Session
		await(t, user+" has a name of its own", func() (own bool) {
			var err error
			if s, err = client.Connect(ctx, client.Options{Routers: []string{router}, User: user, Key: key, Claim: true}); err != nil {
				return false
			}
			if own = s.Own(); !own {
				s.Close()
			}
			return own
		})
		return s
	}
	var people sync.WaitGroup
	for _, user := range []string{"mistyped-a", "mistyped-b", "mistyped-c", "mistyped-d", "mistyped-e", "mistyped-f", "mistyped-g", "mistyped-h"} {
		people.Go(func() {
			s := enter(user)
			defer s.Close()
			if err := s.Join(ctx, "given-back", nil); err != nil {
				t.Error(err)
				return
			}
			var giving sync.WaitGroup
			refused := make([]error, 2)
			for i := range refused {
				giving.Go(func() { refused[i] = s.Unclaim(ctx) })
			}
			if _, err := s.Post("given-back", "hello from "+user); err != nil {
				t.Error(err)
			}
			said := false
			for e := range s.Events() {
				message, isMessage := e.(client.Message)
				_, failed := e.(client.SendFailed)
				if said = isMessage && message.Mine; said || failed {
					break
				}
			}
			giving.Wait()
			if givenBack := refused[0] == nil; givenBack == said || givenBack != (refused[1] == nil) {
				t.Errorf("%s has spoken: %t; its name is given back: %v", user, said, refused)
			} else if givenBack {
				enter(user).Close()
			} else if comms.AsError(refused[0]) == nil {
				t.Errorf("%s: %v", user, refused[0])
			}
		})
	}
	people.Wait()
}
