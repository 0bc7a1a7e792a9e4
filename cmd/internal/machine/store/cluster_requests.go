package store

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"positivity-exchange/cmd/internal/machine"
)

const (
	// requestTimeout limits each request. A request that is sent during a leader change gets no reply at all.
	requestTimeout = 2 * time.Second
	// A replica counts as current if its leader has heard from it within maxSilence, and it is at most maxLag entries
	// behind. In a busy stream a healthy replica is always a few entries behind.
	maxSilence, maxLag = 2500 * time.Millisecond, 100
	// maxLagBytes lowers maxLag in a stream with large messages, such as the chunks of files.
	maxLagBytes = 1 << 20
)

// Streams asks the metadata leader where all streams are.
func (s *Store) Streams(ctx context.Context) (streams []Stream, err error) {
	var list server.JSApiStreamListResponse
	if err := request(ctx, s.rooms, server.JSApiStreamList, server.JSApiStreamListRequest{}, &list); err != nil {
		return nil, fmt.Errorf("cannot ask the embedded NATS servers where their replicas are: %w", err)
	}
	for _, info := range list.Streams {
		streams = append(streams, newStream(info.Config.Name, info.Config.Replicas, info.State, info.Cluster))
	}
	for _, name := range list.Missing {
		streams = append(streams, Stream{Name: name})
	}
	return streams, nil
}

// LocalStreams returns the streams of which this store has a replica. Only Name and Leader are reliable for streams that
// another store leads.
func (s *Store) LocalStreams() (streams []Stream) {
	account, err := s.server.JszAccount(&server.JSzOptions{Account: roomsAccount, Streams: true, Config: true})
	if err != nil { // JetStream has stopped, so there are no replicas.
		return nil
	}
	for _, detail := range account.Streams {
		streams = append(streams, newStream(detail.Name, detail.Config.Replicas, detail.State, detail.Cluster))
	}
	return streams
}

func newStream(name string, replicas int, state server.StreamState, info *server.ClusterInfo) Stream {
	stream := Stream{Name: name, Replicas: replicas, Bytes: int64(state.Bytes), Last: state.LastSeq, Lags: map[string]uint64{}}
	messageSize := state.Bytes / max(state.Msgs, 1)
	if info == nil {
		return stream
	}
	stream.Leader, stream.Changing = info.Leader, info.Desired != nil
	if info.Leader != "" {
		stream.Current, stream.Voters = []string{info.Leader}, 1
	}
	for _, r := range info.Replicas {
		stream.Followers = append(stream.Followers, r.Name)
		if !r.Pending {
			stream.Voters++
		}
		if !r.Current {
			stream.Behind = append(stream.Behind, r.Name)
		}
		responds := !r.Offline && !r.Pending && r.Active < maxSilence
		if responds && !r.Current && r.Lag > 0 && r.Active > 0 {
			stream.Lags[r.Name] = r.Lag
		}
		isClose := r.Lag < maxLag && r.Lag*messageSize <= maxLagBytes && r.Active > 0
		if info.Leader != "" && responds && (r.Current || isClose) {
			stream.Current = append(stream.Current, r.Name)
		} else if !r.Offline && r.Lag < maxLag {
			stream.Unnoticed = true
		}
	}
	stream.Healthy = !stream.Changing && len(stream.Holders()) == replicas && len(stream.Current) == replicas
	return stream
}

// metaGroup returns the leader of the metadata group and, if this store is the leader, the other voters.
func (s *Store) metaGroup() (leader string, voters []*server.PeerInfo) {
	info, err := s.server.Jsz(nil)
	if err != nil || info.Meta == nil {
		return "", nil
	}
	return info.Meta.Leader, info.Meta.Replicas
}

// MetaLeader returns the name of the metadata group's leader, or "" if this store knows none.
func (s *Store) MetaLeader() string {
	leader, _ := s.metaGroup()
	return leader
}

// Voters returns those of members that vote in the metadata group. Only the metadata leader knows them.
func (s *Store) Voters(members []machine.Member) []machine.Member {
	_, voters := s.metaGroup()
	return slices.DeleteFunc(slices.Clone(members), func(m machine.Member) bool {
		return !slices.ContainsFunc(voters, func(p *server.PeerInfo) bool { return p.Peer == m.RaftID || p.Name == m.Name })
	})
}

// MetaVoters returns the Raft IDs of the metadata group's voters, as far as this store has followed its log.
func (s *Store) MetaVoters() (ids []string) {
	for _, g := range s.raftGroups(server.DEFAULT_SYSTEM_ACCOUNT) {
		ids = append(slices.Collect(maps.Keys(g.Peers)), g.ID)
	}
	return ids
}

// Resize changes a stream's number of replicas. NATS then adds or removes one voter at a time through the stream's log,
// and continues after a crash or an election.
func (s *Store) Resize(ctx context.Context, stream string, replicas int) error {
	var info server.JSApiStreamInfoResponse
	if err := request(ctx, s.rooms, fmt.Sprintf(server.JSApiStreamInfoT, stream), server.JSApiStreamInfoRequest{}, &info); err != nil {
		return err
	}
	info.Config.Replicas = replicas
	return request(ctx, s.rooms, fmt.Sprintf(server.JSApiStreamUpdateT, stream), info.Config, &server.ApiResponse{})
}

// RemoveVoter removes a machine from the metadata group and from all streams, which NATS then copies to other stores.
// It succeeds if the machine is not a voter.
func (s *Store) RemoveVoter(ctx context.Context, m machine.Member) error {
	// The ID takes precedence. Servers that started after the machine died do not know its name.
	err := request(ctx, s.system, server.JSApiRemoveServer, server.JSApiMetaServerRemoveRequest{Peer: m.RaftID, Server: m.Name}, &server.ApiResponse{})
	if server.IsNatsErr(err, server.JSClusterServerNotMemberErr) {
		return nil
	}
	return err
}

// Apply starts a move.
func (s *Store) Apply(ctx context.Context, m Move) error {
	if m.Leadership {
		return request(ctx, s.rooms, fmt.Sprintf(server.JSApiStreamLeaderStepDownT, m.Stream), stepDown(m.To), &server.ApiResponse{})
	}
	if m.Spare {
		return s.Resize(ctx, m.Stream, withSpare)
	}
	move := server.JSApiMetaServerStreamMoveRequest{Server: m.From, Tags: []string{m.To}}
	return request(ctx, s.system, fmt.Sprintf(server.JSApiServerStreamMoveT, roomsAccount, m.Stream), move, &server.ApiResponse{})
}

// MoveMetaLeader makes the metadata leader step down in favour of the store named to, or of any store if to is empty.
func (s *Store) MoveMetaLeader(ctx context.Context, to string) error {
	return request(ctx, s.system, server.JSApiLeaderStepDown, stepDown(to), &server.ApiResponse{})
}

func stepDown(to string) server.JSApiLeaderStepdownRequest {
	if to == "" {
		return server.JSApiLeaderStepdownRequest{}
	}
	return server.JSApiLeaderStepdownRequest{Placement: &server.Placement{Preferred: to}}
}

func request[Body any](ctx context.Context, nc *nats.Conn, subject string, body Body, reply interface{ ToError() error }) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	data, err := json.Marshal(body)
	if err != nil {
		return err
	}
	msg, err := nc.RequestWithContext(ctx, subject, data)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(msg.Data, reply); err != nil {
		return err
	}
	return reply.ToError()
}

// IsRejection reports whether NATS has responded to a request with an error. After other errors, the outcome is unknown.
func IsRejection(err error) bool {
	_, ok := errors.AsType[*server.ApiError](err)
	return ok
}
