package sqlitelog

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"positivity-exchange/shard/roomlog"
)

// A copy of a data directory must not share the original's identity. Otherwise its nodes would join the original
// cluster by gossip, take over some rooms, and store their messages in the copy. cluster.json therefore also records
// a fingerprint of the directory for which the identity was generated. If the fingerprint differs, the first node to
// open the directory generates a new identity.

// inUseWait is how long isInUse waits for a heartbeat.
const inUseWait = 3 * time.Second

// bindIdentity records the directory's fingerprint in cluster.json. If the directory is a copy, it first gets a new
// identity.
func (l *Log) bindIdentity() error {
	fingerprint, createdAt, err := fileFingerprint(filepath.Join(l.dir, "roll"))
	if err != nil || fingerprint == "" {
		return err
	}
	// Several nodes may start at once in a copied directory. List the node files before reading cluster.json: each
	// node writes cluster.json before it registers, so either all listed files came from the original directory, or
	// cluster.json already has this directory's fingerprint.
	entries := l.nodeFiles()
	f, err := l.reloadIdentity(fingerprint)
	if err != nil || f.Place == fingerprint {
		return err
	}
	if f.Place != "" || l.contentOlderThan(createdAt) {
		if err := rejectHardLinkedCopy(l.partitionsDir()); err != nil {
			return err
		}
		inUse, err := l.isInUse(createdAt)
		if err != nil {
			return err
		}
		if f, err = l.reloadIdentity(fingerprint); err != nil || f.Place == fingerprint {
			return err
		}
		if !inUse {
			if err := l.detachFromOriginal(&f, fingerprint, entries); err != nil {
				return err
			}
		}
	}
	f.Place, l.identity = fingerprint, f.Identity
	if err := f.write(l.clusterPath(), os.Rename); err != nil {
		return fmt.Errorf("cannot update cluster.json in data directory %s: %w", l.dir, err)
	}
	return nil
}

// Origin implements roomlog.Tracer. It reveals a backup that was restored into the original directory, which keeps its
// identity.
func (l *Log) Origin(partition int) (origin roomlog.Origin) {
	if fingerprint := l.fileOf(partition).fingerprint.Load(); fingerprint != nil {
		origin.File = *fingerprint
	}
	return origin
}

// detachFromOriginal generates a new identity for a copy, and removes the files that describe the original's nodes.
func (l *Log) detachFromOriginal(f *clusterFile, fingerprint string, entries []string) error {
	for _, path := range entries {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("data directory: %w", err)
		}
	}
	made := sha256.Sum256([]byte(f.Identity + " " + fingerprint)) // deterministic, so that concurrent starts agree
	f.Identity = hex.EncodeToString(made[:12])
	l.logger.Info("this data directory is a copy of another one, so its nodes form a separate cluster", "dir", l.dir)
	return nil
}

// reloadIdentity reads cluster.json, and adopts the identity in it if it was generated for a directory with the given
// fingerprint.
func (l *Log) reloadIdentity(fingerprint string) (clusterFile, error) {
	f, err := readCluster(l.clusterPath())
	if err != nil {
		return f, fmt.Errorf("data directory %s: %w", l.dir, err)
	}
	if f.Place == fingerprint {
		l.identity = f.Identity
	}
	return f, nil
}

// nodeFiles lists the files that describe running nodes: the heartbeat registry, and the addresses that package
// membership uses for discovery.
func (l *Log) nodeFiles() (paths []string) {
	for _, sub := range []string{"roll", "members"} {
		files, _ := os.ReadDir(filepath.Join(l.dir, sub)) // the "members" directory may not exist yet
		for _, f := range files {
			if !strings.HasPrefix(f.Name(), "probe-") { // probe files belong to a node that is starting
				paths = append(paths, filepath.Join(l.dir, sub, f.Name()))
			}
		}
	}
	return paths
}

// contentOlderThan reports whether the directory's content is older than createdAt, the directory's creation time.
// This detects copies of directories written by px's first release, which stored no fingerprint. Besides modification
// times, which some copy tools reset, it also checks a partition's owner record.
func (l *Log) contentOlderThan(createdAt time.Time) bool {
	if info, err := os.Stat(l.clusterPath()); err == nil && info.ModTime().Before(createdAt) {
		return true
	}
	files, err := listPartitionFiles(l.partitionsDir())
	if err != nil {
		return false
	}
	for _, partition := range files.partitions {
		if owner, err := l.Owner(context.Background(), partition); err == nil && owner.Epoch != 0 {
			return startedBefore(owner.Boot, createdAt)
		}
	}
	return false
}

// startedBefore reports whether the node with the given boot ID started before t.
func startedBefore(boot string, t time.Time) bool {
	started, known := bootStartTime(boot)
	return known && started.UnixMilli() < t.UnixMilli()
}

// isInUse reports whether any node is sending heartbeats to this directory's registry. It ignores nodes that started
// before the directory was created, because those use the directory that this one was copied from.
func (l *Log) isInUse(createdAt time.Time) (bool, error) {
	first := map[string]uint64{} // first heartbeat value seen from each node, by boot ID
	for deadline := time.Now().Add(inUseWait); ; time.Sleep(50 * time.Millisecond) {
		entries, err := l.Entries(context.Background())
		if err != nil {
			return false, err
		}
		for _, e := range entries {
			if known, gone := roomlog.ProcessGone(e.OS); known && gone || startedBefore(e.Boot, createdAt) {
				continue
			}
			beat, seen := first[e.Boot]
			if seen && beat != e.Beat {
				return true, nil
			}
			first[e.Boot] = e.Beat
		}
		if len(first) == 0 || time.Now().After(deadline) {
			return false, nil
		}
	}
}
