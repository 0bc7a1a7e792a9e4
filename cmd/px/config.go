package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/settings"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/room"
)

const configHelp = "Without a command, px config lists each cluster setting with its value and source. " +
	"A setting that differs between nodes has several lines. " +
	`All commands require the cluster secret. See px help setup.md.

--json prints one object per line, with these keys:
  name  the setting
  value  its value
  source  "stored", "suspended", "flag", "inherited" or "default"
  nodes  the nodes on which this value applies
  flags  the value of each node's flag for the setting, by node`

const configChangeHelp = "A change that shortens a retention period requires access to the storage. " +
	"It prints how much it will delete, and prompts for confirmation if the input is a terminal. " + requiresSecret

func configCommand() *cli.Command {
	flags := func() []cli.Flag {
		return slices.Concat(cmdline.ConfirmFlags(), secretOnlyFlags(), storeFlags(), []cli.Flag{logLevelFlag("warn")})
	}
	return &cli.Command{
		Name: "config", Usage: "show or change the settings of the whole cluster",
		UsageText:   "px config [OPTIONS]\npx config COMMAND [OPTIONS]\nexample: px config\nexample: px config set retention 90d",
		Description: configHelp,
		Flags:       append([]cli.Flag{linesJSONFlag(), routerFlag()}, secretFlags()...),
		Action:      withoutArgs(listSettings),
		Subcommands: []*cli.Command{{
			Name: "set", Usage: "store a setting, which overrides the flags of all nodes",
			UsageText: "px config set [OPTIONS] NAME VALUE...\nexample: px config set retention 90d\n" +
				"example: px config set push-host ntfy.lan 10.0.0.0/8\nexample: px config set smtp-password < password.txt",
			Description: "The value applies without a restart. A list replaces the previous list. " +
				"smtp-password is read from standard input instead, and stored encrypted. " + configChangeHelp,
			Flags: flags(), Action: setSetting,
		}, {
			Name: "reset", Usage: "remove a stored setting, so that flags or the default apply",
			UsageText:   "px config reset [OPTIONS] NAME\nexample: px config reset rate-limit",
			Description: "Nodes also drop a value that they have inherited, or have kept from a node that has left. " + configChangeHelp,
			Flags:       flags(), Action: resetSetting,
		}, {
			Name: "resume", Usage: "resume the settings that px import has suspended",
			UsageText:   "px config resume [OPTIONS]\nexample: px config resume",
			Description: "Run this command after a real restore, but not in a restore drill. " + configChangeHelp,
			Flags:       flags(), Action: withoutArgs(resumeSettings),
		}, {
			Name: "test-email", Usage: "send a test email, and print the mail server's answer",
			UsageText:   "px config test-email [OPTIONS] ADDRESS\nexample: px config test-email ada@example.org",
			Description: "A shard sends the email with the stored settings. See px help notifications. " + requiresSecret,
			Flags:       append([]cli.Flag{routerFlag()}, secretFlags()...), Action: testEmail,
		}},
	}
}

// readSettings fetches the cluster's settings from a shard.
func readSettings(c *cli.Context) (cluster settings.Cluster, err error) {
	if c.String("user") != "" {
		return cluster, cmdline.Usagef("px config requires the cluster secret; remove --user")
	}
	o, err := newOperator(c)
	if err != nil {
		return cluster, err
	}
	err = o.query("", func(ctx context.Context, s *client.Session) (err error) {
		cluster, err = o.Settings(ctx, s)
		return err
	})
	return cluster, err
}

// settingLine is one line of px config.
type settingLine struct {
	Name   string            `json:"name"`
	Value  string            `json:"value"`
	Source settings.Source   `json:"source"`
	Nodes  []string          `json:"nodes"`
	Flags  map[string]string `json:"flags"`

	explanation string
}

func listSettings(c *cli.Context) error {
	cluster, err := readSettings(c)
	if err != nil {
		return err
	}
	var lines []settingLine
	for _, s := range settings.All() {
		flags := map[string]string{}
		for _, n := range cluster.Holders(s) {
			flags[n.Name] = n.Flags[s.Name]
		}
		groups := cluster.Groups(s)
		for _, g := range groups {
			nodes := append([]string{}, settings.Names(g.Nodes)...) // JSON would have null for nil.
			line := settingLine{s.Name, s.Show(g.Value), g.Source, nodes, flags, explainSource(cluster, s, g)}
			if len(groups) > 1 {
				line.explanation += "; applies on " + strings.Join(nodes, ", ")
			}
			lines = append(lines, line)
		}
	}
	if c.Bool("json") {
		return printJSON(c, lines...)
	}
	return printTable(os.Stdout, func(w io.Writer) {
		fmt.Fprintln(w, "SETTING\tVALUE\tSOURCE")
		for _, line := range lines {
			fmt.Fprintf(w, "%s\t%s\t%s\n", line.Name, line.Value, line.explanation)
		}
	})
}

// explainSource describes the origin of a group's value.
func explainSource(cluster settings.Cluster, s settings.Setting, g settings.Group) string {
	holders := cluster.Holders(s)
	switch {
	case g.Source == settings.FromSuspension:
		return "suspended; px config resume restores " + cluster.Stored[s.Name].Value
	case g.Source == settings.FromStorage && len(holders) > 0:
		return "stored; overrides the flag of " + strings.Join(settings.Names(holders), ", ")
	case g.Source == settings.FromFlag:
		holders = slices.DeleteFunc(holders, func(n settings.Node) bool { return n.Flags[s.Name] != g.Value })
		text := "flag of " + strings.Join(settings.Names(holders), ", ")
		if len(holders) > 0 && slices.Contains(settings.Names(cluster.Departed), holders[0].Name) {
			text += " (not running)"
		}
		return text
	}
	return string(g.Source)
}

// settingArg returns the setting that the first argument names.
func settingArg(c *cli.Context) (settings.Setting, error) {
	name := c.Args().First()
	if s, found := settings.Find(name); found {
		return s, nil
	}
	var names []string
	for _, s := range settings.All() {
		if s.Parse != nil {
			names = append(names, s.Name)
		}
	}
	return settings.Setting{}, cmdline.Usagef("%q is not a cluster setting; use one of: %s", name, strings.Join(names, ", "))
}

// settingValue returns the setting that px config set names, and the normal form of its new value.
func settingValue(c *cli.Context) (s settings.Setting, value string, err error) {
	text := strings.Join(c.Args().Tail(), ",")
	s, err = settingArg(c)
	switch {
	case s.Kind == settings.Secret && text == "":
		value, err = readSealed(c, s.Name)
		return s, value, err
	case s.Kind == settings.Secret && text != settings.Off:
		return s, "", cmdline.Usagef("other users of this host can see arguments; omit the value, and pass %s on standard input", s.Name)
	case strings.Trim(text, ", ") == "":
		return s, "", cmdline.Usagef("px config set requires a name and a value; px config set --help shows an example")
	case err != nil:
		return s, "", err
	case s.Parse == nil:
		return s, "", cmdline.Usagef("%s cannot be stored; start the nodes with --%[1]s instead", s.Name)
	}
	value, err = s.Parse(text)
	if err != nil && s.Name == settings.SMTPURL { // The text may contain a password.
		err = cmdline.Usagef("%s: %v", s.Name, err)
	} else if err != nil {
		err = cmdline.Usagef("%s %q: %v", s.Name, text, err)
	}
	return s, value, err
}

func setSetting(c *cli.Context) error {
	s, value, err := settingValue(c)
	if err != nil {
		return err
	}
	cluster, err := readSettings(c)
	if err != nil {
		return err
	}
	if old := cluster.OldNodes(); len(old) > 0 {
		const format = "cannot store a setting, because the older release on %s would ignore it; " +
			"upgrade all nodes first, or remove a stored value with px config reset"
		return fmt.Errorf(format, strings.Join(old, ", "))
	}
	if s.Name == settings.WebPush && value == settings.On && cluster.WebPushURL(settings.Node{}) == "" {
		return fmt.Errorf("%s requires a node with --web-url and https, because browsers allow notifications only there", s.Name)
	}
	if s.Name == settings.SMTPURL && value != settings.Off && cluster.WebPushURL(settings.Node{}) == "" {
		return fmt.Errorf("%s requires a node with --web-url and https, for the links in emails", s.Name)
	}
	if cluster, err = changeSettings(c, cluster, accounts.SettingSet+" "+s.Name+" "+value); err != nil {
		return err
	}
	printNote("%s is %s on all nodes", s.Name, s.Show(value))
	for _, n := range cluster.Holders(s) {
		printNote("this overrides --%s %s on %s", s.Name, n.Flags[s.Name], n.Name)
	}
	return nil
}

func resetSetting(c *cli.Context) error {
	if c.NArg() != 1 {
		return cmdline.Usagef("px config reset requires the name of one setting; px config lists them")
	}
	s, err := settingArg(c)
	if err != nil {
		return err
	}
	cluster, err := readSettings(c)
	if err == nil {
		cluster, err = changeSettings(c, cluster, accounts.SettingReset+" "+s.Name)
	}
	if err == nil {
		printSetting(cluster, s)
	}
	return err
}

func resumeSettings(c *cli.Context) error {
	before, err := readSettings(c)
	if err != nil {
		return err
	}
	suspended := slices.DeleteFunc(settings.All(), func(s settings.Setting) bool { return !before.Stored[s.Name].IsSuspended })
	if len(suspended) == 0 {
		printNote("no setting is suspended")
		return nil
	}
	after, err := changeSettings(c, before, accounts.SettingResume)
	if err != nil {
		return err
	}
	for _, s := range suspended {
		printSetting(after, s)
	}
	return nil
}

func printSetting(cluster settings.Cluster, s settings.Setting) {
	for _, g := range cluster.Groups(s) {
		printNote("%s is %s (%s)", s.Name, s.Show(g.Value), explainSource(cluster, s, g))
	}
}

// changeSettings sends a comms.ChangeSettings after confirming what it deletes, and returns the resulting settings.
func changeSettings(c *cli.Context, before settings.Cluster, change string) (after settings.Cluster, err error) {
	after = before
	if after.Stored, err = accounts.ChangeStoredSettings(before.Stored, change, time.Now()); err != nil {
		return after, err
	}
	after = after.After(before)
	effects, err := deletionEffects(c, before, after)
	if err != nil {
		return after, err
	}
	if len(effects) > 0 || c.Bool("dry-run") {
		if err := cmdline.LogAndConfirm(c, "Continue?", effects...); err != nil {
			return after, err
		}
	}
	return after, sendAccountChange(c, comms.ChangeName{User: comms.OperatorUser, Do: comms.ChangeSettings, Value: change})
}

// deletionEffects describes what is deleted because a change shortens a retention period on any shard.
func deletionEffects(c *cli.Context, before, after settings.Cluster) (effects []string, err error) {
	for _, scope := range []struct{ name, rooms string }{
		{settings.Retention, "public rooms"}, {settings.PrivateRetention, "private rooms, groups and direct messages"},
	} {
		name, shortest := scope.name, settings.Values{}
		for _, n := range after.Nodes {
			old, now := before.ValuesOf(n), after.ValuesOf(n)
			isShortened := n.Role == settings.Shard && room.IsShorterRetention(now.Duration(name), old.Duration(name))
			if isShortened && room.IsShorterRetention(now.Duration(name), shortest.Duration(name)) {
				shortest[name] = now[name]
			}
		}
		if len(shortest) == 0 {
			continue
		}
		expired, err := countExpired(c, shortest)
		if err != nil {
			return nil, fmt.Errorf("cannot count what %s %s would delete, so nothing was changed: %w", name, shortest[name], err)
		}
		effects = append(effects,
			fmt.Sprintf("messages older than %s will be permanently deleted in %s without their own retention period",
				comms.InWords(shortest.Duration(name)), scope.rooms),
			fmt.Sprintf("that is now %s with %s in %s; deletion begins after an hour",
				count(expired.Messages, "message"), count(expired.Files, "file"), count(expired.Rooms, "room")))
	}
	return effects, nil
}

func countExpired(c *cli.Context, values settings.Values) (app.Expired, error) {
	log, err := openStorage(c)
	if err != nil {
		return app.Expired{}, err
	}
	defer log.Close()
	return app.CountExpired(c.Context, log, values)
}
