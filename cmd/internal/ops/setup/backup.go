package setup

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog/transfer"
)

// export is a file that px export has written.
type export struct {
	path     string
	newest   time.Time // time of its newest record
	modified time.Time
	damaged  bool // it lacks records. An export that lacks only uploaded files is not damaged.
}

func readExport(path string) (export, error) {
	f, err := os.Open(path)
	if err != nil {
		return export{}, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return export{}, err
	}
	newest, damaged, err := transfer.NewestRecord(f, membership.Partitions)
	return export{path: path, newest: newest, modified: info.ModTime(), damaged: damaged}, err
}

// compareExports compares the records, because a copy of the directory may lack the files' times. Those decide a tie,
// which one record from a wrong clock can cause.
func compareExports(a, b export) int {
	if a.newest.Equal(b.newest) {
		return a.modified.Compare(b.modified)
	}
	return a.newest.Compare(b.newest)
}

func (e export) String() string {
	return fmt.Sprintf("%s, whose newest record is from %s UTC", filepath.Base(e.path), e.newest.UTC().Format(time.DateTime))
}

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
		b.export, b.skipped, err = chooseExport(path)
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
	if exists(b.file("files")) {
		b.filesDir = b.file("files")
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
	return source, err
}

// NewestBackup describes the newest export in a backup directory, and those that may be newer, but are unusable. Without
// a usable one, the result ends before all records. For any other path, it is zero.
func NewestBackup(dir string) (described machine.Backup, skipped []string) {
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return described, nil
	}
	newest, skipped, _ := chooseExport(dir) // The restore reports errors.
	described.Ends = cmp.Or(newest.newest, time.Unix(0, 0))
	if state, _ := machine.Load(dir); state != nil && newest.path != "" {
		described.RosterID, described.FromReplicas = state.Roster.ID, !state.SQLite
	}
	return described, skipped
}

// chooseExport returns the newest export in a directory. If that is damaged and another is not, each lacks something
// that the other has, so the operator must choose.
func chooseExport(dir string) (newest export, skipped []string, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return newest, nil, err
	}
	var exports []export
	for _, entry := range entries {
		name := entry.Name()
		isExport := name == "incomplete.jsonl" || strings.HasPrefix(name, "rooms") && strings.HasSuffix(name, ".jsonl")
		if !isExport {
			continue
		}
		if e, err := readExport(filepath.Join(dir, name)); err != nil {
			skipped = append(skipped, fmt.Sprintf("%s: %v", name, err))
		} else {
			exports = append(exports, e)
		}
	}
	if len(exports) == 0 {
		return newest, skipped, errors.New(strings.Join(append(skipped,
			"there is no usable export named rooms*.jsonl; pass a copy of /var/lib/px-backup, or the path of an export"), "; "))
	}
	slices.SortFunc(exports, func(a, b export) int { return compareExports(b, a) })
	newest = exports[0]
	if i := slices.IndexFunc(exports, func(e export) bool { return !e.damaged }); i > 0 {
		return newest, nil, fmt.Errorf("the newest export was made from damaged storage, and lacks records: %s. The newest intact one is %s. "+
			`Pass the path of one of them; see "Exporting damaged storage" in px help backup`, newest, exports[i])
	}
	for _, e := range exports[1:] {
		if e.damaged { // The damage may have cost it the records that would make it the newest.
			skipped = append(skipped, e.String()+": it was made from damaged storage")
		}
	}
	return newest, skipped, nil
}
