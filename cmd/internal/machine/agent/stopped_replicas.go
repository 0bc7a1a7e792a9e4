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

// StoppedReplicas is the rooms as one or more stopped machines have them.
type StoppedReplicas struct {
	*jetstreamlog.Log

	cluster  string
	machines map[string]string // names by data directory
	replicas *store.Copy
	losses   []string // those that were known before any room was read
	reserved []string // see app.ReserveLostNames
}

// Sources describes from which machine each stream comes, and what px has added.
func (r *StoppedReplicas) Sources() (lines []string) {
	outdated := r.replicas.MayBeOutdated(jetstreamlog.DataStreams(r.cluster))
	for _, stream := range jetstreamlog.DataStreams(r.cluster) {
		if len(r.replicas.Replicas[stream]) == 0 {
			continue
		}
		best, end := r.replicas.Replicas[stream][0], "empty"
		if best.Last > 0 {
			end = "last written " + best.LastTime.UTC().Format(time.DateTime) + " UTC"
		}
		if best.Forked {
			end += "; it had diverged from the other replicas"
		}
		if best.Suspect {
			end += "; its files have shrunk, so it may lack messages"
		}
		if slices.Contains(outdated, stream) {
			end += "; warning: that directory is older than the others, so the stream may lack messages, bans and deletions"
		}
		lines = append(lines, fmt.Sprintf("stream %s: from machine %s (%s), %s", stream, r.machines[best.Dir], best.Dir, end))
	}
	if len(r.reserved) > 0 {
		lines = append(lines, "these accounts are lost, but have roles or private rooms, so px reserves their names: "+
			strings.Join(r.reserved, ", ")+"; px user recover NAME returns one to its user")
	}
	return lines
}

// findLosses records the streams that are missing, diverged, or known to be damaged.
func (r *StoppedReplicas) findLosses(ctx context.Context) error {
	for _, stream := range jetstreamlog.DataStreams(r.cluster) {
		replicas := r.replicas.Replicas[stream]
		if len(replicas) == 0 {
			r.losses = append(r.losses, "there is no replica of stream "+stream+": add another machine's data directory with --survivor DIR")
			continue
		}
		for _, err := range replicas[0].Damage {
			loss := fmt.Sprintf("the replicas are damaged, so rooms may lack any number of messages: %v", err)
			if !slices.Contains(r.losses, loss) {
				r.losses = append(r.losses, loss)
			}
		}
		omissions, err := r.replicas.Omissions(ctx, stream)
		if err != nil {
			return fmt.Errorf("cannot compare the replicas of stream %s: %w", stream, err)
		}
		r.losses = append(r.losses, omissions...)
	}
	return nil
}

// Losses describes the streams and files that are missing, or that reads have found damaged so far.
func (r *StoppedReplicas) Losses(ctx context.Context) ([]string, error) {
	losses := slices.Clone(r.losses)
	for _, stream := range jetstreamlog.DataStreams(r.cluster) {
		hasDropped, err := r.replicas.HasDropped(ctx, stream)
		if err != nil {
			return nil, fmt.Errorf("cannot check the copy of stream %s: %w", stream, err)
		}
		if hasDropped {
			losses = append(losses, fmt.Sprintf("the replica of stream %s is damaged, so its rooms or files may lack any number of messages", stream))
		}
	}
	return losses, nil
}

// Close closes the rooms and deletes their temporary copy.
func (r *StoppedReplicas) Close() error { return errors.Join(r.Log.Close(), r.replicas.Close()) }

// OpenIfStopped calls OpenSurvivors if px is stopped on their machines, and the other machines have no majority. Without
// survivors, it returns nil if the rooms should be opened as usual: cfg.Data has no replicas, or the cluster runs and thus
// has the newest messages.
func OpenIfStopped(ctx context.Context, cfg app.Config, survivors []string, tempDir string) (*StoppedReplicas, error) {
	state, err := machine.Load(cfg.Data)
	if err != nil {
		return nil, err
	}
	var names map[string]string
	if len(survivors) > 0 {
		var roster machine.Roster
		if names, roster, err = machine.LoadSurvivors(append([]string{cfg.Data}, survivors...)); err != nil {
			return nil, err
		}
		state.Roster = roster
	}
	if state == nil || state.SQLite || !state.Roster.Replicated || state.Self().Stage == machine.Removed {
		return nil, nil
	}
	if state.Move.Err() != nil { // Its store does not run, and the recorded addresses may belong to its originals.
		return OpenSurvivors(ctx, cfg, survivors, tempDir)
	}
	down, err := DownStores(ctx, cfg, *state)
	if err != nil {
		return nil, err
	}
	for dir, name := range names {
		if !slices.Contains(down, name) {
			return nil, fmt.Errorf("px still runs on machine %s, to which %s belongs: stop px there before you copy or read its data", name, dir)
		}
	}
	stores := len(state.Roster.Stores())
	switch hasMajority := quorum.Voters(stores).Survives(len(down)); {
	case hasMajority && len(survivors) > 0:
		return nil, errors.New("most machines are running, and may have newer messages: stop px on all machines, or omit --survivor")
	case hasMajority:
		return nil, nil
	case !slices.Contains(down, state.Name):
		return nil, fmt.Errorf("the cluster has no majority, because %d of its %d machines with replicas do not respond (%s): start them; %s",
			len(down), stores, strings.Join(down, ", "), jetstreamlog.RestoreFromSurvivor)
	}
	return OpenSurvivors(ctx, cfg, survivors, tempDir)
}

// OpenSurvivors opens a copy, within tempDir, of each stream's best replica in cfg.Data and the other data directories.
// Their stores must be stopped, or lack a majority.
func OpenSurvivors(ctx context.Context, cfg app.Config, survivors []string, tempDir string) (*StoppedReplicas, error) {
	dirs := append([]string{cfg.Data}, survivors...)
	names, _, err := machine.LoadSurvivors(dirs)
	if err != nil {
		return nil, err
	}
	state, err := machine.Load(cfg.Data)
	if err != nil {
		return nil, err
	}
	replicas, err := store.OpenCopy(ctx, dirs, tempDir, cfg.Logger)
	if err != nil {
		return nil, err
	}
	r := &StoppedReplicas{machines: names, cluster: state.Cluster, replicas: replicas}
	r.Log, err = jetstreamlog.Open(jetstreamlog.Options{ // This creates the missing streams.
		URL: "nats://" + state.Name, Embedded: &jetstreamlog.Embedded{Local: replicas, Metadata: replicas.Metadata},
		Cluster: state.Cluster, Partitions: membership.Partitions, Replicas: 1, Logger: cfg.Logger, Opening: ctx,
	})
	if err == nil {
		_, err = cfg.WithBucket(r.Log, nil)
	}
	if err != nil {
		return nil, errors.Join(err, replicas.Close())
	}
	cfg.Data = tempDir // The survivors' directories must not change.
	cfg.BuildReadCache(ctx, r.Log, app.CacheForRecovery, nil)
	if err := r.findLosses(ctx); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	if r.reserved, err = app.ReserveLostNames(ctx, r.Log); err != nil { // The readable rooms are still worth exporting.
		r.losses = append(r.losses, fmt.Sprintf("cannot check that all users with roles still have their accounts: %v", err))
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
