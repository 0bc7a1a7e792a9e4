package profile

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// ErrInUse means that another client has the profile open. The profile can be read, but nothing is saved.
var ErrInUse = errors.New("another client is already open with this username; this client will not save drafts or unsent messages")

// Profile is the saved client state of one user in one cluster. It is not safe for concurrent use.
type Profile struct {
	dir      string          // directory with client.json and the lock
	cache    string          // directory of cached room records
	cluster  string          // ID of the profile's cluster; empty if not known yet
	lock     *os.File        // excludes other clients while open
	readOnly bool            // the profile is never written, as after a failure to lock or load it
	broken   map[string]bool // rooms whose cache file is unreadable and must not be overwritten
}

// Open opens the named profile. The name has 1 to 64 characters; all but letters, digits, '-', '_' and '.' are
// replaced by '_'. On any error, including ErrInUse, Open still returns a read-only profile.
func Open(name string) (*Profile, error) {
	folder := fileName(name)
	p := &Profile{dir: filepath.Join(stateHome(), folder), cache: filepath.Join(Home("XDG_CACHE_HOME", ".cache"), folder)}
	makeDir(p.cache) //nolint:errcheck // SaveRoom reports the error; drafts do not need the cache
	err := makeDir(p.dir)
	if err == nil {
		p.lock, err = lockFile(filepath.Join(p.dir, "lock"))
	}
	if p.readOnly = err != nil; p.readOnly && !errors.Is(err, ErrInUse) {
		err = fmt.Errorf("profile: %w", err)
	}
	return p, err
}

// fileName converts a profile or key name to a safe file name.
func fileName(name string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("-_.", r) {
			return r
		}
		return '_'
	}, name)
}

// Close releases the profile's lock.
func (p *Profile) Close() error {
	if p.lock == nil {
		return nil
	}
	return p.lock.Close()
}

// stateFile is the content of client.json, which has everything except the cached records.
type stateFile struct {
	Version int    `json:"version"`
	Cluster string `json:"cluster,omitempty"` // ID of the profile's cluster; missing in files from early versions
	state.Saved
}

func (p *Profile) statePath() string { return filepath.Join(p.dir, "client.json") }

// Load returns the saved state. After an error the profile becomes read-only, so the file is not overwritten.
func (p *Profile) Load() (state.Saved, error) {
	var f stateFile
	if err := readJSON(p.statePath(), &f, func() int { return f.Version }); err != nil {
		p.readOnly = true
		return state.Saved{}, fmt.Errorf("%w (the file was not changed, and nothing will be saved; rename or delete the file to start with an empty profile)", err)
	}
	p.cluster = f.Cluster
	return f.Saved, nil
}

// Save atomically replaces the saved state.
func (p *Profile) Save(s state.Saved) error {
	if p.readOnly {
		return nil
	}
	return writeJSON(p.statePath(), stateFile{version, p.cluster, s})
}

// SetCluster assigns the profile to the cluster with the given ID, unless it already has one, and reports whether it did.
// The next Save persists the assignment.
func (p *Profile) SetCluster(cluster string) bool {
	if p.cluster != "" {
		return false
	}
	p.cluster = cmp.Or(cluster, unnamedCluster)
	return true
}

// BelongsTo reports whether the profile is known to belong to a cluster.
func (p *Profile) BelongsTo(cluster string) bool { return cluster != "" && p.cluster == cluster }

// roomFile is the content of one room's cache file.
type roomFile struct {
	Version int            `json:"version"`
	Cluster string         `json:"cluster,omitempty"` // ID of the cluster that the records came from; may be empty
	Head    uint64         `json:"head"`              // the room's newest sequence number
	Records []comms.Record `json:"records"`           // the newest records, oldest first
}

func (p *Profile) roomPath(name string) string { return filepath.Join(p.cache, name+".json") }

// Rooms lists the rooms that have cached records.
func (p *Profile) Rooms() (names []string) {
	files, _ := os.ReadDir(p.cache) // a missing cache means no rooms
	for _, file := range files {
		if name, is := strings.CutSuffix(file.Name(), ".json"); is && comms.CheckRoomName(name) == nil {
			names = append(names, name)
		}
	}
	return names
}

// LoadRoom returns a room's cached records. After an error the file is not overwritten. A file from another cluster
// is ignored, because a user who deletes a profile may leave its cache behind.
func (p *Profile) LoadRoom(name string) (records []comms.Record, head uint64, err error) {
	if comms.CheckRoomName(name) != nil {
		return nil, 0, nil
	}
	var f roomFile
	if err := readJSON(p.roomPath(name), &f, func() int { return f.Version }); err != nil {
		if p.broken == nil {
			p.broken = map[string]bool{}
		}
		p.broken[name] = true
		return nil, 0, fmt.Errorf("%w (this cache file was not changed; the room's messages are still on the servers)", err)
	}
	if f.Cluster != "" && f.Cluster != p.cluster {
		return nil, 0, nil
	}
	return f.Records, f.Head, nil
}

// SaveRoom replaces a room's cached records.
func (p *Profile) SaveRoom(name string, records []comms.Record, head uint64) error {
	if p.readOnly || p.broken[name] || comms.CheckRoomName(name) != nil {
		return nil
	}
	return writeJSON(p.roomPath(name), roomFile{version, p.cluster, head, records})
}

// ForgetRoom removes a room's cached records.
func (p *Profile) ForgetRoom(name string) error {
	if p.readOnly || comms.CheckRoomName(name) != nil {
		return nil
	}
	if err := os.Remove(p.roomPath(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
