package agent

import (
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/store"
	"positivity-exchange/membership"
)

// proofTimeout is how long the other stores have, after a secret was dropped, to send a report with the new one.
const proofTimeout = missedSyncs * syncInterval

// revocation closes the store connections that were opened with a dropped secret.
type revocation struct {
	secret    membership.Secret // as of the last check
	droppedAt time.Time         // zero unless routes remain to be checked
}

// check is called regularly. Clients are disconnected at once. A route stays open if the process at its other end
// proves on the control port that it has the new secret.
func (r *revocation) check(a *Agent, s *store.Store) error {
	secret := a.keys.Secret()
	if machine.Drops(r.secret, secret) {
		r.droppedAt = time.Now()
		if err := s.DisconnectClients(); err != nil {
			return err
		}
	}
	r.secret = secret
	if r.droppedAt.IsZero() || time.Since(r.droppedAt) < proofTimeout {
		return nil
	}
	var pins []string
	for _, m := range a.roster().Stores() {
		if report, up := a.peers.get(m); up && report.at.After(r.droppedAt) {
			pins = append(pins, report.pin)
		}
	}
	err := s.CloseRoutesExcept(pins)
	if err == nil {
		r.droppedAt = time.Time{}
	}
	return err
}
