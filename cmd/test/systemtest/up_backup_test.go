package systemtest

import (
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/machine"
)

func TestUpRestoresInsteadOfStartingEmpty(t *testing.T) {
	t.Parallel()
	addr, backups, lost, empty := freeAddr(t), t.TempDir(), t.TempDir(), t.TempDir()
	up := func(data string, flags ...string) []string {
		return append([]string{
			"up", "--shards", "1", "--data", data, "--listen", addr, "--http", "off", "--gossip", "127.0.0.1:0", "--backup", backups,
		}, flags...)
	}
	server := start(t, up(lost)...)
	sendMessages(t, addr, "go", "saved")
	mustPx(t, 0, "backup", "--data", lost, backups)
	server.kill()

	if _, errs, status := px(up(empty)...); status != exitUsage || !strings.Contains(errs, "--restore") {
		t.Errorf("with backups and no rooms: got status %d and %q", status, errs)
	}
	server = start(t, up(empty, "--restore", backups)...)
	sendMessages(t, addr, "go", "newer")
	server.kill()
	server = start(t, up(empty, "--restore", backups)...)
	if got := strings.Join(storedTexts(t, addr, "go", 2), " "); got != "saved newer" {
		t.Errorf("after a second start with --restore, the room has %q", got)
	}
	server.kill()
	start(t, up(t.TempDir(), "--new-cluster")...)
}

func TestOutdatedCopyNeitherServesNorReplacesNewerBackups(t *testing.T) {
	t.Parallel()
	h, backups := newFirstMachineHost(t), t.TempDir()
	server := h.up("--new-cluster")
	h.px("send", "--room", "general", "before the growth")
	h.px("backup", backups)
	server.kill()
	state, err := machine.Load(backups)
	if state == nil {
		t.Fatalf("the backup has no %s: %v", machine.FileName, err)
	}
	// TestSoakChartGrowsUpdatesAndRestores gets this file from a cluster that has really grown.
	if err := machine.WriteFile(backups, "replicated-"+state.Roster.ID, ""); err != nil {
		t.Fatal(err)
	}
	restored := newFirstMachineHost(t)
	restored.up("--restore", backups)
	restored.px("backup", backups)

	h.expect(exitFailed, "outdated copy", "backup", backups)
	h.expect(exitUsage, "outdated copy", "up", "--http", "off", "--backup", backups)
	h.px("backup", t.TempDir())
}
