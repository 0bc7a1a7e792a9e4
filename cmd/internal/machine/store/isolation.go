package store

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/nats-io/nats-server/v2/server"
)

// probeFile is the file that ProbeDisk overwrites. Its content has no meaning.
const probeFile = "write-probe"

// ProbeDisk writes one byte to the store's disk, and flushes it.
func (s *Store) ProbeDisk() error {
	f, err := os.OpenFile(filepath.Join(s.opts.Dir, subdirectory, probeFile), os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString("\n")
	return errors.Join(err, f.Sync(), f.Close())
}

// CanVote reports whether all Raft groups of this store have entries. NATS counts the vote of an empty replica only if
// all replicas take part in the election.
func (s *Store) CanVote() bool {
	groups := s.raftGroups(roomsAccount, server.DEFAULT_SYSTEM_ACCOUNT)
	for _, g := range groups {
		if g.PIndex == 0 {
			return false
		}
	}
	return len(groups) > 0
}

// FewestVoters returns the size of this store's smallest Raft group.
func (s *Store) FewestVoters() (fewest int) {
	for _, g := range s.raftGroups(roomsAccount, server.DEFAULT_SYSTEM_ACCOUNT) {
		fewest = min(cmp.Or(fewest, g.Size), g.Size)
	}
	return fewest
}

// SetIsolated makes the store reject new routes to and from the named machines. If this machine is among them, the store
// also rejects clients in other processes, so that they connect to another store.
func (s *Store) SetIsolated(names []string) { s.isolated.Store(&names) }

func (s *Store) isIsolated(name string) bool {
	isolated := s.isolated.Load()
	return isolated != nil && slices.Contains(*isolated, name)
}
