package store

import (
	"context"
	"fmt"
	"maps"

	"github.com/nats-io/nats-server/v2/server"

	"positivity-exchange/cmd/internal/machine"
)

// Counts returns the counts of this store's replicas. It omits the heartbeats, which expire by each server's own clock.
func (s *Store) Counts() machine.Counts {
	before := s.raftGroups(roomsAccount)
	account, err := s.server.JszAccount(&server.JSzOptions{Account: roomsAccount, Streams: true, Config: true, RaftGroups: true})
	if err != nil { // JetStream has stopped, so there are no replicas.
		return nil
	}
	after := s.raftGroups(roomsAccount)
	counts := machine.Counts{}
	for _, detail := range account.Streams {
		if detail.Config == nil || detail.Config.MaxAge != 0 {
			continue
		}
		first, last := before[detail.RaftGroup], after[detail.RaftGroup]
		c := countOf(detail.State)
		c.Applied, c.Logged, c.Term, c.Voters = first.Applied, last.PIndex, last.Term, last.Size
		c.Current = isFollowing(first) && isFollowing(last) && first.Term == last.Term &&
			s.server.JetStreamIsStreamCurrent(roomsAccount, detail.Name)
		counts[detail.Name] = c
	}
	return counts
}

func isFollowing(g server.RaftzGroup) bool { return g.Leader != "" && !g.CatchingUp && !g.Paused }

// raftGroups returns the running Raft groups of the accounts, by name.
func (s *Store) raftGroups(accounts ...string) map[string]server.RaftzGroup {
	groups := map[string]server.RaftzGroup{}
	for _, account := range accounts {
		if status := s.server.Raftz(&server.RaftzOptions{AccountFilter: account}); status != nil {
			maps.Copy(groups, (*status)[account])
		}
	}
	return groups
}

func countOf(state server.StreamState) machine.Count {
	return machine.Count{Last: state.LastSeq, Absent: state.LastSeq - state.Msgs, Bytes: state.Bytes, LastTime: state.LastTime}
}

// HasForked reports whether a stream's leader has another message than the newest one of a count, under the same
// sequence.
func (s *Store) HasForked(ctx context.Context, stream string, c machine.Count) (bool, error) {
	if c.Last == 0 {
		return false, nil
	}
	var reply server.JSApiMsgGetResponse
	err := request(ctx, s.rooms, fmt.Sprintf(server.JSApiMsgGetT, stream), server.JSApiMsgGetRequest{Seq: c.Last}, &reply)
	if server.IsNatsErr(err, server.JSNoMessageFoundErr) {
		return false, nil
	}
	return err == nil && !reply.Message.Time.Equal(c.LastTime), err
}
