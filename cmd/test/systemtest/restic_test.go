package systemtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"positivity-exchange/resources/docs"
	"positivity-exchange/resources/testkit/testlevel"
)

func TestSoakOffSiteRecipeExpiresThePreviousHostsSnapshots(t *testing.T) {
	testlevel.Soak(t)
	requireProgram(t, "restic")
	page, _ := docs.Page("backup")
	recipe := regexp.MustCompile(`PX_AFTER_BACKUP="(.*)"`).FindStringSubmatch(page)[1]
	repository := t.TempDir()
	inNewDir := func(line string) string {
		t.Helper()
		cmd := exec.Command("sh", "-ec", "echo export >file; "+line)
		cmd.Dir = t.TempDir()
		cmd.Env = append(os.Environ(), "RESTIC_PASSWORD=example", "RESTIC_REPOSITORY="+filepath.Join(repository, "data"),
			"RESTIC_CACHE_DIR="+filepath.Join(repository, "cache"))
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
		return string(out)
	}
	inNewDir("restic init; restic backup --host previous --time '2020-01-01 03:00:00' .")
	inNewDir(recipe)
	if got := inNewDir("restic snapshots"); strings.Contains(got, "2020-01-01") || !strings.Contains(got, "1 snapshots") {
		t.Errorf("only the new snapshot should remain:\n%s", got)
	}
}
