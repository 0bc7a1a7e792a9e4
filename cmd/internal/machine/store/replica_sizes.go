package store

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/nats-io/nats-server/v2/server"
)

// A leader reports a replica as current once it has the Raft log, even if it is still copying the messages. Operators stop
// the next machine when all replicas are current, so this file asks the stores themselves.

// ConfirmedStreams is like Streams, but a follower is current only if its own store confirms that.
func (s *Store) ConfirmedStreams(ctx context.Context) ([]Stream, error) {
	streams, err := s.Streams(ctx)
	var stores []string
	for _, stream := range streams {
		stores = append(stores, stream.Current...)
	}
	slices.Sort(stores)
	stores = slices.Compact(stores)
	replicas := make([]replicaStates, len(stores))
	var requests sync.WaitGroup
	for i, store := range stores {
		requests.Go(func() { replicas[i], _ = s.replicasOn(ctx, store) }) // A silent store confirms nothing.
	}
	requests.Wait()
	for i := range streams {
		for j, store := range stores {
			streams[i].confirm(store, replicas[j])
		}
	}
	return streams, err
}

// confirm removes a follower from Current if it lacks more than a follower of a busy stream does.
func (s *Stream) confirm(store string, replicas replicaStates) {
	if store == s.Leader || !slices.Contains(s.Current, store) {
		return
	}
	replica, exists := replicas[s.Name]
	hasBegun := replica.LastSeq > 0 || s.Last == 0
	isClose := replica.LastSeq+maxLag > s.Last && int64(replica.Bytes)+maxLagBytes >= s.Bytes
	if !exists || !hasBegun || !isClose {
		s.Current = slices.DeleteFunc(s.Current, func(name string) bool { return name == store })
		s.Healthy = false
	}
}

// replicaStates has one store's replicas, by the name of their stream.
type replicaStates map[string]server.StreamState

func (s *Store) replicasOn(ctx context.Context, store string) (replicaStates, error) {
	query := server.JszEventOptions{
		JSzOptions:         server.JSzOptions{Account: roomsAccount, Streams: true},
		EventFilterOptions: server.EventFilterOptions{Name: store, ExactMatch: true},
	}
	var reply struct {
		server.ApiResponse
		Data server.JSInfo `json:"data"`
	}
	if err := request(ctx, s.system, "$SYS.REQ.SERVER.PING.JSZ", query, &reply); err != nil {
		return nil, fmt.Errorf("cannot ask machine %s for the size of its replica: %w", store, err)
	}
	replicas := replicaStates{}
	for _, account := range reply.Data.AccountDetails {
		for _, replica := range account.Streams {
			replicas[replica.Name] = replica.State
		}
	}
	return replicas, nil
}
