package setup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/atomicfile"
)

// Disk is a Host for the steps that change files.
type Disk struct {
	Root    string                   // precedes all absolute paths except that of a backup; empty outside tests
	Data    string                   // the data directory
	AsOwner func(func() error) error // creates the data directory if necessary, and calls a function as its owner
	Stderr  io.Writer
}

// Inspect reads what a plan for the request needs. commands defines the flags of the units.
func (d Disk) Inspect(req Request, commands *cli.App) (f Facts, err error) {
	f = Facts{Config: Config{Commands: commands}, Data: d.Data, Unfinished: exists(d.Root + notesDir)}
	f.Exists = func(path string) bool { return exists(d.Root + path) }
	f.Read = func(path string) string {
		text, _ := os.ReadFile(d.Root + path) // Root can read every file that exists.
		return string(text)
	}
	if f.Config.Values, err = cmdline.ReadEnvFile(d.Root + ConfigFile); err != nil {
		return f, err
	}
	if f.Attempted, err = cmdline.ParseEnvFile(f.Read(filepath.Join(notesDir, string(req.Kind)))); err != nil {
		return f, fmt.Errorf("%s is damaged: %w; delete it", notesDir, err)
	}
	if f.Machine, err = machine.Load(d.path(".")); err != nil {
		return f, err
	}
	f.Recovering, err = machine.Load(d.path(recoveryDir))
	if err == nil && req.Kind == Restore {
		f.Backup, err = readBackup(req.Backup)
	}
	return f, err
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func (d Disk) path(name string) string {
	if filepath.IsAbs(name) {
		return d.Root + name
	}
	return filepath.Join(d.Root, d.Data, name)
}

// Do executes a step. In the data directory it acts as the owner, whose servers could not use root's files.
func (d Disk) Do(_ context.Context, step Step) error {
	if len(step.Args) > 0 && !filepath.IsAbs(step.Args[0]) {
		return d.AsOwner(func() error { return d.do(step) })
	}
	return d.do(step)
}

func (d Disk) do(step Step) error {
	switch args := step.Args; step.Op {
	case Edit:
		return editConfig(d.path(args[0]), args[1:])
	case Write:
		return machine.WriteFile(filepath.Dir(d.path(args[0])), filepath.Base(args[0]), args[1])
	case Remove:
		return os.RemoveAll(d.path(args[0]))
	case Rename:
		return os.Rename(d.path(args[0]), d.path(args[1]))
	case MoveData:
		return moveData(d.path("."), d.path(args[0]), args[1:])
	case ReportEnd:
		e, err := readExport(d.path(args[0]))
		if err == nil {
			fmt.Fprintf(d.Stderr, "px: recovering %s; any later messages, accounts and bans are lost\n", e)
		}
		return err
	case ReportJoin:
		return d.reportJoin()
	}
	return fmt.Errorf("unknown step %q", step.Op)
}

// editConfig turns the lines that set some variables into comments, and appends the new values. The file only grows, so
// a single write suffices: the file keeps its owner and permissions, and a killed process makes all changes or none.
func editConfig(path string, changes []string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return fmt.Errorf("cannot change the settings: %w", err)
	}
	text, err := io.ReadAll(f)
	if err == nil {
		_, err = f.WriteAt([]byte(applyChanges(string(text), changes)), 0)
	}
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return fmt.Errorf("cannot change the settings: %w", err)
	}
	return nil
}

func applyChanges(text string, changes []string) string {
	var names []string
	added := ""
	for _, change := range changes {
		name, value, isSet := strings.Cut(change, "=")
		names = append(names, name)
		if name == "MACHINE_OPTIONS" && !strings.Contains(text, name+"=") {
			added += "# px-machine runs the router and the shard, and ignores ROUTER_OPTIONS and SHARD_OPTIONS.\n"
		}
		if isSet {
			added += name + "=" + cmdline.Quote(value) + "\n"
		}
	}
	var out, entry string // An entry has several lines if its value continues.
	for line := range strings.Lines(text) {
		entry += line
		variables, err := cmdline.ParseEnvFile(entry)
		if err != nil || len(variables) > 0 && strings.HasSuffix(strings.TrimRight(line, "\r\n"), `\`) {
			continue
		}
		if slices.ContainsFunc(slices.Collect(maps.Keys(variables)), func(name string) bool { return slices.Contains(names, name) }) {
			entry = "#" + strings.ReplaceAll(strings.TrimSuffix(entry, "\n"), "\n", "\n#") + "\n"
		}
		out += entry
		entry = ""
	}
	if added != "" {
		added = "\n# Added by px setup.\n" + added
	}
	return out + entry + added
}

// moveData moves a machine's files to another directory, which also gets a copy of the secret. The machine's state moves
// first, because its new place marks the beginning of the move.
func moveData(data, to string, staying []string) error {
	err := os.Rename(filepath.Join(data, machine.FileName), filepath.Join(to, machine.FileName))
	if err != nil && !exists(filepath.Join(to, machine.FileName)) {
		return err
	}
	secret, err := os.ReadFile(filepath.Join(data, "secret"))
	if err == nil {
		err = machine.WriteFile(to, "secret", string(secret))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	entries, err := os.ReadDir(data)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		path := filepath.Join(data, entry.Name())
		stays := slices.ContainsFunc(staying, func(pattern string) bool {
			matches, _ := filepath.Match(pattern, entry.Name()) // An invalid pattern matches nothing.
			return matches
		})
		if content, err := os.ReadDir(path); stays || err == nil && len(content) == 0 { // An empty directory may be a mount point.
			continue
		}
		if err := os.Rename(path, filepath.Join(to, entry.Name())); err != nil {
			return err
		}
	}
	return errors.Join(atomicfile.SyncDir(to), atomicfile.SyncDir(data))
}

// reportJoin prints why a machine that has joined does not serve users yet.
func (d Disk) reportJoin() error {
	state, err := machine.Load(d.path("."))
	switch {
	case err != nil:
		return err
	case state == nil || state.Joining:
		return errors.New("this machine has not joined; find the cause with journalctl -u px-machine, and then repeat this command")
	case len(state.Roster.Stores()) < machine.FoundingStores:
		fmt.Fprintln(d.Stderr, "px: this machine refuses users until a third machine has joined")
	case !state.Roster.Replicated:
		fmt.Fprintln(d.Stderr, "px: the new machines refuse users until the rooms are copied; sudo px machine list shows the progress")
	}
	return nil
}
