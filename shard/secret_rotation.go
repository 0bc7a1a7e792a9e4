package shard

import (
	"positivity-exchange/comms"
)

// maxClosedPerRound limits how many sessions are closed per maintenance round after a secret rotation. Their clients
// reconnect immediately, and would delay each other if they all did so at once.
const maxClosedPerRound = 500

// closeStaleSecretSessions closes sessions that authenticated with a secret that is no longer accepted. It reports whether
// more may remain.
func (s *Server) closeStaleSecretSessions() (more bool) {
	var ended []*session
	s.open.mu.Lock()
	for sess := range s.open.sessions {
		if s.opts.Keys.CheckSigner(sess.signer) != nil {
			ended = append(ended, sess)
		}
		if len(ended) == maxClosedPerRound {
			break
		}
	}
	s.open.mu.Unlock()
	for _, sess := range ended {
		sess.out.Close(comms.AppendEvent(nil, comms.Goodbye{Reason: comms.CodeExpired}), goodbyeGrace)
	}
	return len(ended) > 0
}
