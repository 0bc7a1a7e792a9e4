package profile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"positivity-exchange/client/state"
)

// Files below the current directory would be found only from there. They are used only if an older version already
// created them.
func TestNothingIsSavedWithoutHomeDirectory(t *testing.T) {
	for name, c := range map[string]struct {
		home string
		here string // a folder in the current directory
		kept bool
	}{
		"no home":                    {},
		"a home that is no place":    {home: "."},
		"an earlier version's files": {here: ".local/state/positivity-exchange", kept: true},
		"other programs' files":      {here: ".local/state"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for _, v := range []string{"XDG_STATE_HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME"} {
				t.Setenv(v, "")
			}
			t.Setenv("HOME", c.home)
			if err := os.MkdirAll(c.here, 0o700); c.here != "" && err != nil {
				t.Fatal(err)
			}
			routers := []string{"localhost:8080"}
			_, noKey := MakeKey("ada", routers)
			p, noProfile := Open("ada@x")
			t.Cleanup(func() { p.Close() })
			for what, err := range map[string]error{
				"key": noKey, "profile": noProfile, "name": SaveUser("ada", false), "place": SetPlace("x", routers, "C"),
			} {
				if errors.Is(err, errNoHome) == c.kept || c.kept && err != nil {
					t.Errorf("%s: %v", what, err)
				}
			}
			if err := errors.Join(p.Save(state.Saved{}), p.SaveRoom("go", nil, 0)); err != nil {
				t.Errorf("save: %v", err)
			}
			files := 0
			if err := filepath.WalkDir(".", func(_ string, d fs.DirEntry, err error) error {
				if err == nil && !d.IsDir() {
					files++
				}
				return err
			}); err != nil || files > 0 != c.kept {
				t.Errorf("%d files are in the current directory, %v", files, err)
			}
		})
	}
}
