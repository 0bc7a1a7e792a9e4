package setup

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"positivity-exchange/cmd/internal/machine"
)

// A recovery works within the data directory, which may be a mount point, and is the only place that is sure to be
// writable for its owner.
const (
	recoveryDir  = "recovery"                // receives the machine's files, and finally gets oldDataPrefix and its name
	exportDir    = recoveryDir + "/export"   // exists until the end
	progressFile = recoveryDir + "/progress" // has moved or imported

	oldDataPrefix   = "old-"
	moved, imported = "moved", "imported"
)

// IsRecoveryDir reports whether px setup --recover keeps a machine's earlier data in the subdirectory with this name.
func IsRecoveryDir(name string) bool {
	return name == recoveryDir || strings.HasPrefix(name, oldDataPrefix)
}

func (p *planner) recoveryProgress() string { return p.Read(filepath.Join(p.Data, progressFile)) }

// planRecovery turns a survivor of a cluster into the first machine of a new one, at the same address and with
// the same secret. It exports the replicas, moves the machine's files aside, and imports the export.
func (p *planner) planRecovery() error {
	state := cmp.Or(p.Recovering, p.Machine)
	if err := p.checkSurvivor(state); err != nil {
		return err
	}
	old := oldDataPrefix + state.Name
	if p.Recovering == nil {
		p.add(PrintReplicas)
	}
	p.add(Confirm, "Create a new cluster from this machine?",
		"this machine leaves its cluster permanently, and serves the rooms alone",
		"messages that had not reached these replicas are lost: those of the last seconds, or of any time when they were down",
		"px must never start on the other machines again: a majority of them would accept messages that this server never receives",
		"this machine's current data is kept in "+filepath.Join(p.Data, old))

	progress := ""
	if p.Recovering != nil {
		progress = p.recoveryProgress()
	}
	export, files := filepath.Join(p.Data, exportDir, "rooms.jsonl"), filepath.Join(p.Data, exportDir, "files")
	if progress != imported {
		p.add(Systemctl, "stop", "px-backup.timer", "px-backup", "px-web", "px-machine", "px-shard@*")
	}
	if p.Recovering == nil {
		p.add(Remove, exportDir) // The cluster may have run since an interrupted export.
		p.add(ExportReplicas, export, files)
		p.advise(". The data is unchanged; to return to the old cluster, run sudo systemctl start px.target px-backup.timer")
	}
	if progress == "" {
		p.add(Systemctl, "disable", "px-machine") // After a reboot, it would found a cluster without the rooms.
		p.add(MoveData, append([]string{recoveryDir}, p.stayingFiles()...)...)
		p.add(Write, progressFile, moved)
	}
	p.config.removeFlags(isMembershipFlag)
	p.config.Values["PX_MACHINE"] = string(state.Self().Addr)
	p.addInheritedSettings(p.config, state.Settings)
	p.save(false)
	if progress != imported {
		p.add(ReportEnd, export)
		p.add(Import, export, files, "")
		p.advise("; fix the cause, and then repeat this command")
		p.add(Write, progressFile, imported)
	}
	p.startUnits(true)
	p.add(Systemctl, "try-restart", "px-ssh")
	p.awaitCertificate()
	p.say("the server runs on this machine alone. Remove the other machines' DNS records, and run sudo px secret rotate, " +
		"because their disks have the secret. To add machines, run sudo px machine token")
	p.say("delete %s once users have confirmed that no messages are missing", filepath.Join(p.Data, old))
	p.add(Print, p.config.web("url"))
	p.finish()
	p.add(Remove, exportDir)
	p.add(Rename, recoveryDir, old)
	return nil
}

// checkSurvivor returns an error unless the machine has replicas, and no other machine with replicas runs.
func (p *planner) checkSurvivor(state *machine.State) error {
	switch {
	case state == nil || state.SQLite:
		return errors.New("there is nothing to recover, because this server needs no other machine; " +
			"to restore a backup, run sudo px setup --restore DIR")
	case !state.Roster.Replicated || state.Self().NoStore || state.Self().Stage == machine.Removed:
		return errors.New("this machine has no replicas of the rooms; run this command on another machine, " +
			"or restore a backup with sudo px setup --restore DIR")
	case p.Recovering != nil:
		return nil
	}
	running, err := p.probes.RunningStores(*state)
	if len(running) > 0 {
		return fmt.Errorf("px still runs on %s, so nothing was changed; to replace a lost machine, "+
			"run sudo px setup --join TOKEN --replaces NAME on a new one. If too many machines are lost for that, "+
			"stop px on the others, and add their data with --survivor DIR. See px help repair", strings.Join(running, ", "))
	}
	return err
}

// stayingFiles returns patterns for the entries of the data directory that do not belong to the storage.
func (p *planner) stayingFiles() []string {
	patterns := []string{recoveryDir, oldDataPrefix + "*", "secret", machine.ACMEDir, "backup-*", "lost+found"}
	for _, path := range slices.Sorted(maps.Keys(p.config.files())) {
		if inside, ok := strings.CutPrefix(path, filepath.Clean(p.Data)+"/"); ok {
			entry, _, _ := strings.Cut(inside, "/")
			patterns = append(patterns, entry)
		}
	}
	return patterns
}
