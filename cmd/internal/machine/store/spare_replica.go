package store

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"positivity-exchange/resources/quorum"
)

// When NATS moves a replica, it deletes the old one as soon as the target is silent or stalls. px therefore gives a large
// stream a fourth replica, and drops one only once three others are complete. The stream's number of replicas is the only
// state, so any metadata leader continues the move. A stream with five replicas, the limit of NATS, gets no spare; four
// stay complete.

const withSpare = quorum.Default + 1

// needsSpare reports whether the stream's replicas move by way of a fourth one.
func (s Stream) needsSpare() bool { return s.Replicas == quorum.Default && s.Bytes > maxLagBytes }

// NextDrop returns a stream with a spare replica and the store that should lose its replica, once the copy has ended or
// failed. The store's name is "" if that store has already been removed.
func NextDrop(streams []Stream, up, leaving []string, room DiskRoom) (s Stream, store string, ok bool) {
	i := slices.IndexFunc(streams, func(s Stream) bool { return s.Replicas == withSpare && len(s.Current) >= quorum.Default })
	if i < 0 {
		return s, "", false
	}
	s = streams[i]
	for _, name := range s.Holders() {
		hasFailed := !slices.Contains(up, name) || !room.Fits(Stream{}, name)
		if (hasFailed && !slices.Contains(s.Current, name)) || (s.Healthy && slices.Contains(leaving, name)) {
			return s, name, true
		}
	}
	if !s.Healthy {
		return s, "", !s.Changing && len(s.Holders()) < withSpare
	}
	replicas, _ := Count(streams)
	return s, slices.MaxFunc(s.Holders(), func(a, b string) int { return cmp.Compare(replicas[a], replicas[b]) }), true
}

// Drop deletes a store's replica of a stream with a spare one. It does nothing unless all other replicas are complete.
func (s *Store) Drop(ctx context.Context, stream Stream, store string) error {
	for _, name := range slices.DeleteFunc(stream.Holders(), func(name string) bool { return name == store }) {
		if complete, err := s.isComplete(ctx, stream, name); !complete {
			return err
		}
	}
	if store == "" {
		return s.Resize(ctx, stream.Name, quorum.Default)
	}
	// A resize lets NATS choose the replica, unless an evacuation arrives within the next two commits. Without a fifth
	// store, NATS rejects an evacuation before the resize. Either request on its own leaves three complete replicas.
	resized := make(chan error, 1)
	go func() { resized <- s.Resize(ctx, stream.Name, quorum.Default) }()
	subject := fmt.Sprintf(server.JSApiStreamEvacuatePeerT, stream.Name)
	for {
		time.Sleep(10 * time.Millisecond)
		isLastAttempt := len(resized) > 0
		err := request(ctx, s.rooms, subject, server.JSApiStreamEvacuatePeerRequest{Peer: store}, &server.ApiResponse{})
		if isLastAttempt || !server.IsNatsErr(err, server.JSPeerRemapErr) {
			return cmp.Or(<-resized, err)
		}
	}
}

// isComplete asks a store whether its replica has reached stream.Last and stream.Bytes.
func (s *Store) isComplete(ctx context.Context, stream Stream, store string) (bool, error) {
	replicas, err := s.replicasOn(ctx, store)
	replica, exists := replicas[stream.Name]
	return exists && replica.LastSeq >= stream.Last && int64(replica.Bytes) >= stream.Bytes, err
}
