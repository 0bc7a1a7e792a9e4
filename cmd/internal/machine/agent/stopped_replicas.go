package agent

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/store"
	"positivity-exchange/membership"
	"positivity-exchange/resources/quorum"
	"positivity-exchange/shard/roomlog/jetstreamlog"
)

// stoppedProbeTimeout limits the check whether a machine runs. It is longer than the timeout for connecting.
const stoppedProbeTimeout = 5 * time.Second

// StoppedReplicas is the rooms as one stopped machine has them.
type StoppedReplicas struct {
	*jetstreamlog.Log
	Machine string

	cluster  string
	replicas *store.Copy
}

// Losses describes the streams and files that are missing, or that reads have found damaged so far.
func (r *StoppedReplicas) Losses(ctx context.Context) (losses []string, err error) {
	for _, err := range r.replicas.Damage {
		losses = append(losses, fmt.Sprintf("the replicas are damaged, so rooms may lack any number of messages: %v", err))
	}
	for _, stream := range jetstreamlog.DataStreams(r.cluster) {
		hasDropped, err := r.replicas.HasDropped(ctx, stream)
		switch {
		case err != nil:
			return nil, fmt.Errorf("cannot check the copy of stream %s: %w", stream, err)
		case !slices.Contains(r.replicas.Streams, stream):
			losses = append(losses, fmt.Sprintf("machine %s has no replica of stream %s", r.Machine, stream))
		case hasDropped:
			losses = append(losses, fmt.Sprintf("the replica of stream %s is damaged, so its rooms or files may lack any number of messages", stream))
		}
	}
	return losses, nil
}

// Close closes the rooms and deletes their temporary copy.
func (r *StoppedReplicas) Close() error { return errors.Join(r.Log.Close(), r.replicas.Close()) }

// OpenIfStopped opens a copy of the replicas in cfg.Data if px is stopped there and the other machines have no
// majority. It makes the copy within tempDir. It returns nil if the rooms should be opened as usual: the directory has
// no replicas, or the cluster runs and thus has the newest messages.
func OpenIfStopped(ctx context.Context, cfg app.Config, tempDir string) (*StoppedReplicas, error) {
	state, err := machine.Load(cfg.Data)
	if err != nil || state == nil || state.SQLite || !state.Roster.Replicated || state.Self().Stage == machine.Removed {
		return nil, err
	}
	down, err := DownStores(ctx, cfg, *state)
	stores := len(state.Roster.Stores())
	if err != nil || quorum.Voters(stores).Survives(len(down)) {
		return nil, err
	}
	if !slices.Contains(down, state.Name) {
		return nil, fmt.Errorf("the cluster has no majority, because %d of its %d machines with replicas do not respond (%s): start them; %s",
			len(down), stores, strings.Join(down, ", "), jetstreamlog.RestoreFromSurvivor)
	}
	replicas, err := store.OpenCopy(ctx, cfg.Data, tempDir, cfg.Logger)
	if err != nil {
		return nil, err
	}
	r := &StoppedReplicas{Machine: state.Name, cluster: state.Cluster, replicas: replicas}
	r.Log, err = jetstreamlog.Open(jetstreamlog.Options{ // This creates the missing streams.
		URL: "nats://" + state.Name, Embedded: &jetstreamlog.Embedded{Local: replicas, Metadata: replicas.Metadata},
		Cluster: state.Cluster, Partitions: membership.Partitions, Replicas: 1, Logger: cfg.Logger, Opening: ctx,
	})
	if err != nil {
		return nil, errors.Join(err, replicas.Close())
	}
	return r, nil
}

// DownStores returns the names of the machines with a store on which px does not run.
func DownStores(ctx context.Context, cfg app.Config, state machine.State) ([]string, error) {
	keys, err := cfg.MachineKeys(state.Name)
	if err != nil {
		return nil, err
	}
	client := machine.NewClient(keys)
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, stoppedProbeTimeout)
	defer cancel()
	stores := state.Roster.Stores()
	down := make([]string, len(stores))
	var probes sync.WaitGroup
	for i, m := range stores {
		probes.Go(func() {
			name, err := machine.Identify.Call(ctx, client, m.Addr, struct{}{})
			// A process that accepts the connection may only be busy, or have another secret. Its files must not be copied.
			failure, _ := errors.AsType[*net.OpError](err)
			if err == nil && name != m.Name || failure != nil && failure.Op == "dial" {
				down[i] = m.Name
			}
		})
	}
	probes.Wait()
	return slices.DeleteFunc(down, func(name string) bool { return name == "" }), nil
}
