package setup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/ops/backupdir"
	"positivity-exchange/membership"
)

// backup is an export in a directory of the scheduled backup, with what belongs to it.
type backup struct {
	export
	secretFile, secret string
	filesDir           string            // empty if there is none
	config             map[string]string // nil if there is none
	machine            *machine.State    // nil if there is none, or it is damaged
	skipped            []string          // describes the exports that may be newer, but are unusable or damaged
}

// file returns the path of another file of the backup.
func (b backup) file(name string) string { return filepath.Join(filepath.Dir(b.path), name) }

// readBackup returns the backup with the export at path, or with the newest one if path is a directory.
func readBackup(path string) (b backup, err error) {
	if info, statErr := os.Stat(path); statErr == nil && info.IsDir() {
		var found candidates
		if found, err = readCandidates(path); err == nil {
			b.skipped = found.skipped
			b.export, err = found.choose()
		}
	} else {
		b.export, err = readExport(path)
	}
	if err != nil {
		return b, fmt.Errorf("--restore %s: %w", path, err)
	}
	b.secretFile = b.path + ".secret"
	if shared := b.file("secret"); !exists(b.secretFile) && exists(shared) { // Earlier releases kept only this one.
		b.secretFile = shared
	}
	if !exists(b.secretFile) {
		return b, fmt.Errorf("the backup lacks the cluster secret; copy it to %s, or restore with px import", b.secretFile)
	}
	secret, err := membership.ReadSecret("", b.secretFile, "")
	if err != nil {
		return b, err
	}
	b.secret = secret.String()
	if files := backupdir.FilesBeside(b.path); exists(files) {
		b.filesDir = files
	}
	b.machine, _ = machine.Load(b.file("")) // The plan warns if the file is needed.
	if b.config, err = cmdline.ReadEnvFile(b.file(filepath.Base(ConfigFile))); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return b, err
}

// ImportSource has the parts of a backup that px up --restore imports.
type ImportSource struct {
	Export, Files, SecretFile string // paths; Files may be empty
	Secret                    string
	Notes                     []string // for the operator
}

// FindImport chooses among the exports at path as px setup --restore does.
func FindImport(path string) (ImportSource, error) {
	b, err := readBackup(path)
	source := ImportSource{Export: b.path, Files: b.filesDir, SecretFile: b.secretFile, Secret: b.secret}
	for _, skipped := range b.skipped {
		source.Notes = append(source.Notes, "warning: skipping "+skipped)
	}
	source.Notes = append(source.Notes, "restoring "+b.String())
	if !b.IsUsed {
		source.Notes = append(source.Notes, "warning: that export has no accounts and no messages")
	}
	return source, err
}

// NewestBackup describes the newest export in a backup directory, and those that may be newer, but are unusable. Without
// an export of a used server, the result ends before all records. For any other path, it is zero.
func NewestBackup(dir string) (described machine.Backup, skipped []string) {
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return described, nil
	}
	found, _ := readCandidates(dir) // The restore reports errors.
	described.Ends = time.Unix(0, 0)
	if len(found.usable) == 0 || !found.usable[0].IsUsed {
		return described, found.skipped
	}
	newest := found.usable[0]
	described.Ends, described.Storage, described.Written = newest.Newest, newest.Storage(), newest.Written()
	if state, _ := machine.Load(filepath.Dir(newest.path)); state != nil {
		described.RosterID, described.FromReplicas = state.Roster.ID, !state.SQLite
	}
	for _, e := range found.newestOfEachCluster() {
		if e.Origin != "" {
			described.Origins = append(described.Origins, e.Origin)
		}
	}
	return described, found.skipped
}
