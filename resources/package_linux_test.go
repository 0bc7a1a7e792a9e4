package resources

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// TestOnlyNewInstallationsExtendTheConfiguration runs the package's scripts in a scratch root, with the arguments that
// dpkg and rpm pass. scripts/upgrade tests the real packages under systemd.
func TestOnlyNewInstallationsExtendTheConfiguration(t *testing.T) {
	for name, c := range map[string]struct {
		args      string
		hasConfig bool
		isNew     bool
	}{
		"dpkg, new":                {args: "install", isNew: true},
		"rpm, new":                 {args: "1", isNew: true},
		"dpkg, upgrade":            {args: "upgrade 0.1 0.2", hasConfig: true},
		"rpm, upgrade":             {args: "2", hasConfig: true},
		"dpkg, removed and put in": {args: "install 0.1 0.2", hasConfig: true},
	} {
		t.Run(name, func(t *testing.T) {
			const script = `
				mkdir "$DPKG_ROOT/etc" "$DPKG_ROOT/bin"
				for stub in getent useradd systemctl; do printf '#!/bin/sh\n' >"$DPKG_ROOT/bin/$stub"; done
				chmod +x "$DPKG_ROOT"/bin/*
				PATH=$DPKG_ROOT/bin:$PATH
				! $1 || cp package/px.conf "$DPKG_ROOT/etc"
				sh package/installing $0
				cp package/px.conf "$DPKG_ROOT/etc"
				sh package/installed
				sh package/installed # dpkg repeats it after a failure`
			root := t.TempDir()
			cmd := exec.Command("sh", "-ec", script, c.args, strconv.FormatBool(c.hasConfig))
			cmd.Env = append(os.Environ(), "DPKG_ROOT="+root)
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			config, err := os.ReadFile(filepath.Join(root, "etc/px.conf"))
			if n := strings.Count(string(config), "\n#PX_WEB_URL="); err != nil || n > 1 || (n == 1) != c.isNew {
				t.Errorf("px.conf has the example %d times (%v), want it: %v", n, err, c.isNew)
			}
		})
	}
}

func TestUnitsAreSandboxed(t *testing.T) {
	units, err := filepath.Glob("package/*.service")
	if err != nil || len(units) == 0 {
		t.Fatalf("no units: %v", err)
	}
	for _, unit := range units {
		out, err := exec.Command("systemd-analyze", "security", "--offline=true", "./"+unit).CombinedOutput()
		match := regexp.MustCompile(`Overall exposure level for \S+ ([0-9.]+)`).FindSubmatch(out)
		if match == nil {
			t.Skipf("systemd-analyze cannot rate units here: %v: %s", err, out)
		}
		if level, _ := strconv.ParseFloat(string(match[1]), 64); level > 2.5 {
			t.Errorf("%s: exposure level = %.1f, want at most 2.5", unit, level)
		}
	}
}
