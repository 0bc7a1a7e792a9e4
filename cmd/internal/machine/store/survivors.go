package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"positivity-exchange/cmd/internal/machine"
)

// Replica describes one stream in the data directory of a stopped machine.
type Replica struct {
	machine.Count
	Dir     string
	Damage  []error // proof that the replica or its store has lost data
	Suspect bool    // see Findings.Suspects
	Forked  bool    // see MarkForked
}

// flaws ranks how little the replica can be trusted.
func (r Replica) flaws() int {
	switch {
	case len(r.Damage) > 0:
		return 3
	case r.Forked:
		return 2
	case r.Suspect:
		return 1
	}
	return 0
}

// compareReplicas orders replicas from best to worst. An intact one precedes a newer one, which may lack any number of
// older messages. Of two that end alike, the one with fewer messages may have lost some unnoticed.
func compareReplicas(a, b Replica) int {
	return cmp.Or(cmp.Compare(a.flaws(), b.flaws()), cmp.Compare(b.Last, a.Last), cmp.Compare(a.Absent, b.Absent))
}

// listReplicas returns the replicas in a data directory by stream, without their counts.
func listReplicas(dataDir string) (map[string]Replica, error) {
	if err := CheckLeftovers(dataDir); err != nil {
		return nil, err
	}
	source := filepath.Join(dataDir, subdirectory)
	files, err := listAllFiles(source)
	if err != nil {
		return nil, fmt.Errorf("cannot read the replicas in %s: %w", dataDir, err)
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("%s has no readable replica: use another machine", source)
	}
	saved, _ := loadInventory(source) // A damaged inventory is no evidence against the replicas.
	damage := cmp.Or(MarkedDamage(dataDir), saved.checkShrunk(source, files))
	forked, forkedErr := Forked(dataDir) // The file exists only if some replica has diverged.
	replicas := map[string]Replica{}
	for stream, sizes := range files {
		r := Replica{Dir: dataDir, Suspect: saved.Streams[stream].largerThan(sizes) != ""}
		r.Forked = forkedErr != nil || slices.Contains(forked, stream)
		if damage != nil {
			r.Damage = []error{damage}
		}
		replicas[stream] = r
	}
	return replicas, nil
}

// findReplicas fills in c.Replicas. If there is a choice, it reads a copy of each replica.
func (c *Copy) findReplicas(ctx context.Context, dataDirs []string) (err error) {
	v := verifier{storeDir: c.dir}
	defer func() { err = errors.Join(err, v.close()) }()
	for _, dir := range dataDirs {
		replicas, err := listReplicas(dir)
		if err != nil {
			return err
		}
		for stream, r := range replicas {
			if len(dataDirs) > 1 {
				if err := v.inspectReplica(ctx, stream, &r); err != nil {
					return fmt.Errorf("cannot read stream %s in %s: %w", stream, dir, err)
				}
			}
			c.Replicas[stream] = append(c.Replicas[stream], r)
		}
	}
	for _, replicas := range c.Replicas {
		slices.SortStableFunc(replicas, compareReplicas)
	}
	return nil
}

// inspectReplica counts a replica's messages. Without the index, NATS verifies all of them.
func (v *verifier) inspectReplica(ctx context.Context, stream string, r *Replica) error {
	if err := v.start(); err != nil {
		return err
	}
	copied := messagesDir(v.scratch.dir, stream)
	if err := r.copyFiles(ctx, copied, messagesDir(filepath.Join(r.Dir, subdirectory), stream)); err != nil {
		return err
	}
	if err := os.RemoveAll(filepath.Join(copied, indexFile)); err != nil {
		return err
	}
	state, err := v.scratch.describe(ctx, stream)
	r.Count = countOf(state)
	if state.Lost != nil {
		r.Damage = append(r.Damage, fmt.Errorf("stream %s in %s has a damaged record", stream, r.Dir))
	}
	return err
}

// MayBeOutdated returns those of the streams whose replicas are all in outdated directories, which lack messages that
// another directory has. A stream's own times would not show that, because it may only have been idle.
func (c *Copy) MayBeOutdated(streams []string) []string {
	isBehind := map[string]bool{}
	for _, stream := range streams {
		for _, r := range c.Replicas[stream] {
			isBehind[r.Dir] = isBehind[r.Dir] || r.Last < c.Replicas[stream][0].Last
		}
	}
	return slices.DeleteFunc(slices.Clone(streams), func(stream string) bool {
		return slices.ContainsFunc(c.Replicas[stream], func(r Replica) bool { return !isBehind[r.Dir] })
	})
}

// Omissions describes the messages that a stream's other replicas have, and the copy lacks.
func (c *Copy) Omissions(ctx context.Context, stream string) (omissions []string, err error) {
	for i, other := range c.Replicas[stream] {
		if i == 0 {
			continue
		}
		best := c.Replicas[stream][0]
		differs, err := c.standalone.HasForked(ctx, stream, other.Count)
		if err != nil {
			return nil, err
		}
		switch {
		case other.Forked, differs && len(other.Damage) == 0:
			omissions = append(omissions, fmt.Sprintf("stream %s has diverged: the replica in %s has other messages than the one in %s, which px uses",
				stream, other.Dir, best.Dir))
		case other.Last > best.Last:
			omissions = append(omissions, fmt.Sprintf("stream %s has newer messages in %s, but px uses %s, because the newer replica may be damaged",
				stream, other.Dir, best.Dir))
		}
	}
	return omissions, nil
}
