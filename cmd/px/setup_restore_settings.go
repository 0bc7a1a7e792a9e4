package main

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
)

// restoreSettings returns the lines that a restore adds to the configuration file: those of the backup's file at path,
// and those that px setup would add. It deletes the package's defaults that they replace from config.
func restoreSettings(c *cli.Context, config unitConfig, path string) (settings []setting, err error) {
	if joinsCluster(c.App, config) {
		return nil, fmt.Errorf("a restore creates a new cluster; remove the join token from %s, "+
			"and then repeat this command", packageConfig)
	}
	saved, err := readSavedConfig(c, path)
	if err != nil {
		return nil, err
	}
	packaged := unitConfig{
		"ROUTER_OPTIONS": packagedRouterOptions, "SSH_OPTIONS": "--listen 127.0.0.1:2222", "PX_ANONYMOUS_READ": "off",
	}
	merged := maps.Clone(config)
	add := func(more ...setting) {
		for _, s := range more {
			delete(config, s.name)
			merged[s.name] = s.value
			settings = append(settings, s)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(saved)) {
		own := config[name] // The operator's edits on this machine take precedence.
		if own != saved[name] && (own == "" || own == packaged[name]) {
			add(setting{name, saved[name]})
		}
	}
	if c.String("url") == "" && merged.flag(c.App, "web", "url") == "" {
		return nil, cmdline.Usagef("the backup has no configuration with a URL; " +
			"add the flags of the first setup, as in --url https://chat.example.org --acme")
	}
	web, err := missingSettings(c, merged)
	if err != nil {
		return nil, err
	}
	add(web...)
	add(newServerSettings(merged)...)
	if missing := missingFiles(c.App, merged); len(missing) > 0 {
		return nil, fmt.Errorf("backups omit the files that the configuration names, and this machine lacks %s. "+
			"Copy them here, readable by the system user %s, or remove their settings from %s. Then repeat this command",
			strings.Join(missing, ", "), packageUser, path)
	}
	return settings, nil
}

// readSavedConfig returns the configuration of a backup, without the settings that this machine must not adopt.
func readSavedConfig(c *cli.Context, path string) (saved unitConfig, err error) {
	saved, err = cmdline.ReadEnvFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		fmt.Fprintf(c.App.ErrWriter, "px: the backup has no configuration. If the server had other settings, "+
			"such as --webhook-listen or single sign-on, add them to %s; see px help configuration\n", packageConfig)
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	wasMachine := joinsCluster(c.App, saved) || saved.flag(c.App, "up", "machine") != ""
	before := maps.Clone(saved)
	removeMachineSettings(c.App, saved)
	if c.IsSet("url") {
		old, _ := cmdline.ParseOrigin("url", saved["PX_WEB_URL"])
		wanted, _ := parseWebURL(c, "url") // missingSettings reports an invalid URL.
		if old != nil && wanted != nil && *old != *wanted {
			fmt.Fprintf(c.App.ErrWriter, "px: warning: browsers are signed in at %s, and webhooks use that URL. "+
				"To keep them working, set PX_OLD_URL=%[1]s in %s, and run sudo px setup\n", old, packageConfig)
			delete(saved, "PX_OLD_URL") // The gateway would not start if one of them conflicted with the new URL.
		}
		delete(saved, "PX_WEB_URL")
	}
	if slices.ContainsFunc([]string{"acme", "listen"}, c.IsSet) {
		delete(saved, "WEB_OPTIONS")
	}
	maps.DeleteFunc(before, func(name, value string) bool { return saved[name] == value || name == "PX_DATA" })
	if len(before) > 0 {
		fmt.Fprintf(c.App.ErrWriter, "px: this machine does not adopt these settings of %s, or parts of them: %s\n",
			path, strings.Join(slices.Sorted(maps.Keys(before)), ", "))
	}
	if wasMachine {
		fmt.Fprintln(c.App.ErrWriter, "px: the backup is from one of several machines. "+
			"The server now runs on one machine; px setup --machine grows it again")
		if s := singleShardSetting(); saved[s.name] == "" {
			saved[s.name] = s.value
		}
	}
	state, err := machine.Load(filepath.Dir(path))
	if state != nil {
		addInheritedSettings(c.App, saved, state.Settings)
	} else if wasMachine || err != nil {
		fmt.Fprintf(c.App.ErrWriter, "px: warning: the backup has no usable %s, so it lacks any settings that the machine "+
			"had inherited, such as --retention\n", machine.FileName)
	}
	return saved, nil
}

// addInheritedSettings adds the settings that a machine received when it joined, unless config overrides them.
func addInheritedSettings(app *cli.App, config unitConfig, inherited machine.Settings) {
	for flag, value := range inherited {
		switch name := cmdline.EnvName(flag); {
		case config[name] != "", config.flag(app, "up", flag) != "":
		case flag == "rooms", flag == "web-push": // These values do not have the syntax of their flags.
			fmt.Fprintf(app.ErrWriter, "px: this machine does not adopt the inherited setting --%s\n", flag)
		default:
			config[name] = value
		}
	}
}

// removeMachineSettings removes the settings that locate a machine's storage, its secret and the other machines.
func removeMachineSettings(app *cli.App, config unitConfig) {
	names := []string{"data", "store", "cluster", "secret-file", "machine", "join", "join-file", "no-store", "replaces"}
	isLocal := func(name string) bool { return slices.Contains(names, name) || strings.HasPrefix(name, "nats-") }
	delete(config, "PX_SECRET")
	for _, line := range optionLines() {
		command := app.Command(line.command)
		for _, flag := range command.Flags {
			if isLocal(flag.Names()[0]) {
				maps.DeleteFunc(config, func(name, _ string) bool { return slices.Contains(cmdline.Variables(flag), name) })
			}
		}
		options := parseOptions(command, config[line.variable])
		if kept := slices.DeleteFunc(options, func(o option) bool { return isLocal(o.name) }); len(kept) < len(options) {
			config[line.variable] = formatOptions(kept)
		}
	}
}

// missingFiles describes the files that the configuration names, but that do not exist.
func missingFiles(app *cli.App, config unitConfig) (missing []string) {
	for _, line := range optionLines() {
		for _, f := range app.Command(line.command).Flags {
			if flag, ok := f.(*cli.StringFlag); ok && strings.Contains(flag.Usage, "`FILE`") {
				if path := config.flag(app, line.command, flag.Name); path != "" && !exists(path) {
					missing = append(missing, fmt.Sprintf("%s (--%s)", path, flag.Name))
				}
			}
		}
	}
	slices.Sort(missing)
	return slices.Compact(missing)
}
