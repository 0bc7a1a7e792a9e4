package main

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
)

// setupAttempt keeps the web settings of px setup replaceable until a run has succeeded.
type setupAttempt struct {
	config string // the configuration file
	notes  string // the directory that records what unfinished runs have added to that file
}

func packageAttempt() setupAttempt { return setupAttempt{packageConfig, "/var/lib/px-install/setup"} }

// record returns the file with the settings that unfinished runs of the same kind have added.
func (a setupAttempt) record(c *cli.Context) string {
	for _, flag := range []string{"join", "restore"} {
		if c.IsSet(flag) {
			return filepath.Join(a.notes, flag)
		}
	}
	return filepath.Join(a.notes, "new")
}

// run calls setup with a config that lacks the unedited settings of failed runs, if the flags provide new ones.
func (a setupAttempt) run(c *cli.Context, config unitConfig, setup func(*cli.Context, unitConfig) error) error {
	if slices.ContainsFunc([]string{"url", "join", "restore"}, c.IsSet) {
		added, err := cmdline.ReadEnvFile(a.record(c))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		for name, value := range added {
			if config[name] == value {
				delete(config, name)
			}
		}
	}
	if err := setup(c, config); err != nil {
		return err
	}
	return os.RemoveAll(a.notes)
}

// add is addSettings for a run that may still fail. It first removes the lines of the variables that config lacks.
func (a setupAttempt) add(c *cli.Context, config unitConfig, settings []setting) error {
	if err := removeOtherSettings(a.config, config); err != nil {
		return fmt.Errorf("cannot replace the settings: %w", err)
	}
	if err := os.MkdirAll(a.notes, 0o700); err != nil {
		return err
	}
	record, err := os.OpenFile(a.record(c), os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	record.Close()
	// The other settings select units or a cluster, which a later run does not switch.
	web := slices.DeleteFunc(slices.Clone(settings), func(s setting) bool {
		return !slices.Contains(sharedVariables(), s.name)
	})
	if err := addSettings(a.record(c), unitConfig{}, web); err != nil {
		return err
	}
	return addSettings(a.config, config, settings)
}

// removeOtherSettings removes the variables that config lacks from its file.
func removeOtherSettings(path string, config unitConfig) error {
	before, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	saved, err := cmdline.ReadEnvFile(path)
	if err != nil {
		return err
	}
	text := string(before)
	for name, value := range saved {
		if _, isKept := config[name]; !isKept {
			text = strings.ReplaceAll(text, "\n"+name+"="+cmdline.Quote(value)+"\n", "\n")
			text = strings.ReplaceAll(text, "\n"+name+"="+value+"\n", "\n")
		}
	}
	if len(text) == len(before) {
		return nil
	}
	text = regexp.MustCompile(regexp.QuoteMeta(settingsHeading)+`(\n|$)`).ReplaceAllString(text, "$1")
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	// The padding keeps the file valid if the process is killed before it has truncated the file.
	if _, err := f.Write(append([]byte(text), bytes.Repeat([]byte("\n"), len(before)-len(text))...)); err != nil {
		return err
	}
	return errors.Join(f.Truncate(int64(len(text))), f.Sync())
}
