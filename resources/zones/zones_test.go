package zones

import (
	"archive/zip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

func TestBuiltInZonesHaveRecentRules(t *testing.T) {
	t.Parallel()
	sources.once.Do(findSources)
	winter := time.Date(2027, time.January, 20, 12, 0, 0, 0, time.UTC)
	for name, want := range map[string]string{
		"America/Vancouver": "-07:00", "Canada/Pacific": "-07:00", "America/Edmonton": "-06:00", "America/Winnipeg": "-05:00",
		"Africa/Casablanca": "+00:00", "America/Havana": "-04:00", "Europe/Berlin": "+01:00", "Asia/Calcutta": "+05:30",
	} {
		zone := loadBuiltIn(name)
		if zone == nil {
			t.Fatalf("%s is missing", name)
		}
		if got := winter.In(zone).Format("-07:00"); got != want {
			t.Errorf("%s: got the offset %s, want %s", name, got, want)
		}
	}
}

// TestBuiltInZonesIncludeThoseOfGo protects the names that accounts have stored. Some distributions omit the older ones.
func TestBuiltInZonesIncludeThoseOfGo(t *testing.T) {
	t.Parallel()
	sources.once.Do(findSources)
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}
	goZones, err := zip.OpenReader(filepath.Join(strings.TrimSpace(string(root)), "lib", "time", "zoneinfo.zip"))
	if os.IsNotExist(err) {
		t.Skip("this installation of Go has no zones")
	}
	if err != nil {
		t.Fatal(err)
	}
	defer goZones.Close()
	for _, file := range goZones.File {
		if zone := loadBuiltIn(file.Name); zone == nil || zone.String() != file.Name {
			t.Errorf("got the zone %v, want %s", zone, file.Name)
		}
	}
}

func TestOutdatedFilesAreRecognized(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		file, content string
		want          bool
	}{
		{"tzdata.zi", "# version 2025b\n# redo posix_only\n", true},
		{"tzdata.zi", "# version " + version, false},
		{"tzdata.zi", "# version " + strings.TrimSpace(version) + "-rearguard\n", false},
		{"tzdata.zi", "# version 2999a\n", false},
		{"tzdata.zi", "# version unknown\n", false},
		{"+VERSION", "2025b\n", true},
		{"+VERSION", "2999a", false},
		{"America/Vancouver", "TZif", false},
	} {
		if got := isOutdated(fstest.MapFS{c.file: {Data: []byte(c.content)}}); got != c.want {
			t.Errorf("%s with %q: got %t, want %t", c.file, c.content, got, c.want)
		}
	}
}

func TestOtherNamesSelectNoZone(t *testing.T) {
	t.Parallel()
	for _, name := range []string{
		"", "Local", "localtime", "Mars/Olympus", "Europe", ".", "/etc/localtime", "../zoneinfo/UTC", "Europe/Berlin\x00", "zone.tab",
	} {
		if zone := Load(name); zone != nil {
			t.Errorf("%q selects the zone %s", name, zone)
		}
	}
}
