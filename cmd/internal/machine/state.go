package machine

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"sync"

	"positivity-exchange/resources/atomicfile"
	"positivity-exchange/resources/checksum"
	"positivity-exchange/resources/quorum"
)

// FileName is the name of the file in a data directory that holds the State.
const FileName = "machine.json"

// stateFormat is the newest format of the file that this program can read. It is written only to lock out releases up
// to 0.7.0, which would take two of five replicas for a majority, or serve a provisional cluster.
const stateFormat, threeReplicasFormat = 2, 1

// State is what a machine stores about itself and its cluster.
type State struct {
	Format   int    `json:"format"`
	Name     string `json:"name"`
	Cluster  string `json:"cluster"`            // the value of --cluster on the first machine
	SQLite   bool   `json:"sqlite,omitempty"`   // this directory's SQLite files hold the rooms
	Joining  bool   `json:"joining,omitempty"`  // the cluster has not confirmed this machine yet
	Replaces string `json:"replaces,omitempty"` // while Joining: the machine that this one replaces
	Roster   Roster `json:"roster"`

	Move Move `json:"-"` // Load reads it from its own file

	Abandoned bool `json:"abandoned,omitempty"` // the next start empties the directory; see Roster.MayAbandon

	Repairs   []Repair `json:"repairs,omitempty"`   // oldest first
	Repairing bool     `json:"repairing,omitempty"` // the store's files belong to the name before the newest repair

	Settings     Settings `json:"settings,omitempty"`      // inherited when the machine joined, and overwritten by flags
	LastSettings Settings `json:"last_settings,omitempty"` // given or inherited at the last start; never applied

	Restored bool `json:"restored,omitempty"` // it founded the cluster with --peers and --restore

	JoinedWith int64 `json:"joined_with,omitempty"` // identifies the machine's join token by its expiry, in Unix seconds

	// Only the first machine has these, to notice that it has replaced a cluster by accident.
	FoundedEmpty int64 `json:"founded_empty,omitempty"` // when it founded the cluster without any rooms, in Unix seconds
	Contested    bool  `json:"contested,omitempty"`     // machines of another cluster have called it since

	// Only the first machine has these, for its migration.
	PredatesFiles bool   `json:"predates_files,omitempty"` // the SQLite files were created by a release without uploads
	Migrated      string `json:"migrated,omitempty"`       // hash of the rooms at the switch, until the SQLite files are removed
}

// Self returns this machine's entry in the roster.
func (s State) Self() Member {
	m, _ := s.Roster.Find(s.Name) // Load has checked that the entry exists.
	return m
}

// ServesSQLite reports whether the machine may serve users from its SQLite files.
func (s State) ServesSQLite() bool { return s.SQLite && s.Roster.Founding != Provisional }

// IsOutdated reports whether the data directory is a copy from before the rooms were replicated.
func (s State) IsOutdated() bool { return s.SQLite && s.Roster.Replicated }

// Load reads the state from a data directory. It returns nil if the directory does not belong to a machine.
func Load(dir string) (*State, error) {
	if dir == "" {
		return nil, nil
	}
	path := filepath.Join(dir, FileName)
	if info, err := os.Stat(dir); err != nil || !info.IsDir() { // The caller reports an unusable directory in its own terms.
		return nil, nil
	}
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var s State
	if err = checksum.VerifyJSON(data); err == nil {
		err = json.Unmarshal(data, &s)
	}
	if s.Format > stateFormat {
		return nil, fmt.Errorf("%s was written by a newer version of px: upgrade px", path)
	}
	if _, listed := s.Roster.Find(s.Name); err == nil && !listed {
		err = errors.New("this machine is missing from the file's list of machines")
	}
	if err != nil {
		return nil, fmt.Errorf(`%s is damaged: %w; see "Damaged state files" in px help repair`, path, err)
	}
	if s.Move, err = LoadMove(dir, s.Name); err != nil {
		return nil, err
	}
	return &s, nil
}

// Save writes the state to a data directory, so that it survives a power failure.
func (s State) Save(dir string) error {
	s.Format = threeReplicasFormat
	if s.Roster.Replication.Most() > quorum.Default || s.Roster.Founding == Provisional {
		s.Format = stateFormat
	}
	return writeJSON(dir, FileName, s)
}

// jsonFile lists the contents of the files that have a checksum.
type jsonFile interface {
	State | Move | savedGenerations
}

func writeJSON[T jsonFile](dir, name string, content T) error {
	data, err := json.MarshalIndent(content, "", "  ")
	if err != nil {
		return err
	}
	return WriteFile(dir, name, string(checksum.AddToJSON(data)))
}

// readJSON leaves content unchanged if the file is missing.
func readJSON[T jsonFile](dir, name string, content *T) error {
	path := filepath.Join(dir, name)
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if err = checksum.VerifyJSON(data); err == nil {
		err = json.Unmarshal(data, content)
	}
	if err != nil {
		return fmt.Errorf(`%s is damaged: %w; see "Damaged state files" in px help repair`, path, err)
	}
	return nil
}

// WriteFile atomically and durably replaces a file in dir. Only the owner can read the file.
func WriteFile(dir, name, text string) error {
	tmp, err := atomicfile.WriteTemp(dir, name+"-*", text)
	if err == nil {
		defer os.Remove(tmp)
		err = os.Rename(tmp, filepath.Join(dir, name))
	}
	if err == nil {
		err = atomicfile.SyncDir(dir)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", filepath.Join(dir, name), err)
	}
	return nil
}

// File is the state of a running machine. It is safe for concurrent use.
type File struct {
	dir string

	writing sync.Mutex // serializes Update, so that readers never wait for the disk
	final   bool       // UpdateForRestart has saved the state for the next process

	mu      sync.Mutex
	state   State
	changed chan struct{}
}

// NewFile returns a File with a state that is already saved in dir.
func NewFile(dir string, s State) *File {
	return &File{dir: dir, state: s, changed: make(chan struct{})}
}

// State returns the current state. The caller must not modify the roster's members.
func (f *File) State() State {
	s, _ := f.Watch()
	return s
}

// Watch returns the current state, and a channel that is closed when the state changes.
func (f *File) Watch() (State, <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.state, f.changed
}

// Update changes the state. The change becomes visible only after it is on disk.
func (f *File) Update(edit func(*State)) error {
	f.writing.Lock()
	defer f.writing.Unlock()
	before := f.State()
	next := before
	next.Roster = before.Roster.With() // copies the members
	edit(&next)
	if f.final || reflect.DeepEqual(next, before) {
		return nil
	}
	if err := next.Save(f.dir); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	close(f.changed)
	f.state, f.changed = next, make(chan struct{})
	return nil
}

// UpdateForRestart saves a state that only the next process may use. This process keeps the current state, and must not
// report the new one to other machines. Later updates have no effect.
func (f *File) UpdateForRestart(edit func(*State)) error {
	f.writing.Lock()
	defer f.writing.Unlock()
	next := f.State()
	edit(&next)
	err := next.Save(f.dir)
	f.final = err == nil
	return err
}
