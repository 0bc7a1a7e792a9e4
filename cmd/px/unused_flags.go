package main

import (
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
)

// The servers share their flags, but not every flag applies to every role. An operator who passes one expects an effect, so px
// warns if it has none. That is no error, because such command lines have always started. Variables cause no warning, because
// one px.conf configures all roles.

// serverRole describes what a server process runs.
type serverRole struct {
	hasRouter, hasShard bool
	isMachine           bool // of a cluster of several, whose machines inherit settings from each other
	usesSQLite          bool
	state               machine.State // the zero value until a machine has started once
}

func roleOf(c *cli.Context) serverRole {
	var role serverRole
	if state, _ := machine.Load(c.String("data")); state != nil { // The server reports a damaged file.
		role.state = *state
	}
	isUp, hasStarted := c.Command.Name == "up", role.state.Name != ""
	hasToken := slices.ContainsFunc(c.StringSlice("join"), machine.IsToken) || c.String("join-file") != ""
	joins := isUp && hasToken && !hasStarted
	isOnlyShard := c.Command.Name == "shard" || (isUp && (c.Bool("no-store") || role.state.Self().NoStore))
	role.hasRouter, role.hasShard = !isOnlyShard, c.Command.Name != "router"
	role.isMachine = hasStarted || joins || c.String("machine") != ""
	role.usesSQLite = c.String("store") == "" && !joins && (!hasStarted || role.state.SQLite)
	return role
}

// flagRule names flags that have no effect if a condition holds.
type flagRule struct {
	applies bool
	reason  string
	flags   []string
}

// unusedFlagRules returns the rules for a server. A flag's first matching rule explains it.
func unusedFlagRules(c *cli.Context) []flagRule {
	role := roleOf(c)
	web, signOn := flagNames(embeddedWebFlags()), flagNames(oidcFlags())
	routerFlags := slices.Concat(flagNames(routerAccessFlags()), web, []string{"file-space", "ssh", "setup"})
	if c.Command.Name == "up" { // In px shard, this is the shard's address.
		routerFlags = append(routerFlags, "listen")
	}
	hasClient := opensClient(c) && !c.Bool("setup") && !role.isMachine
	hasClusterName := role.state.Name != "" || (role.isMachine && !role.usesSQLite)
	isOtherCluster := hasClusterName && c.String("cluster") != role.state.Cluster
	replaced, _ := role.state.Roster.Find(c.String("replaces"))
	isLateReplacement := role.state.Name != "" && !role.state.Joining && replaced.Stage != machine.Removed
	return []flagRule{
		{!role.hasRouter, "this process runs no router", routerFlags},
		{!role.hasShard, "this process runs no shard", []string{
			"retention", "private-retention", "rate-limit", "presence-limit", "no-fence-kill", "nats-read-cache",
		}},
		{!hasClient, "this process opens no client", []string{"user"}},
		{!role.usesSQLite, "the rooms are not in SQLite files", []string{"local-disk", "no-fence-kill"}},
		{role.isMachine && !role.usesSQLite && c.String("sync") != "full", "machines sync every write", []string{"sync"}},
		{isOtherCluster, "a machine keeps the name that its cluster was created with", []string{"cluster"}},
		{isLateReplacement, "this machine has already joined", []string{"replaces"}},
		{isOff(c, "store"), "--store is not set", flagNames(natsFlags())},
		{isOff(c, "web"), "--web is not set", web},
		{isOff(c, "acme"), "--acme is not set", []string{"acme-directory"}},
		{isOff(c, "oidc-issuer"), "--oidc-issuer is not set", signOn},
		{isOff(c, "s3-url"), "--s3-url is not set", flagNames(s3Flags())},
		{isOff(c, "webhook-listen") && !role.isMachine, "--webhook-listen is not set", []string{"anonymous-read"}},
	}
}

// warnOfUnusedFlags prints a warning for each flag on a server's command line that has no effect.
func warnOfUnusedFlags(c *cli.Context) {
	rules := unusedFlagRules(c)
	noVariables := func(string) string { return "" }
	for _, name := range flagNames(c.Command.Flags) {
		isGiven := cmdline.FlagValue(c.Command, name, c.Lineage()[1].Args().Tail(), noVariables) != ""
		i := slices.IndexFunc(rules, func(r flagRule) bool { return r.applies && slices.Contains(r.flags, name) })
		if isGiven && i >= 0 && !isOff(c, name) {
			fmt.Fprintf(c.App.ErrWriter, "px: warning: --%s has no effect, because %s\n", name, rules[i].reason)
		}
	}
}

// isOff reports whether a flag is missing, empty or turned off.
func isOff(c *cli.Context, name string) bool {
	values := []string{c.String(name)}
	if _, isList := cmdline.FindFlag(c.Command, name).(*cli.StringSliceFlag); isList {
		values = c.StringSlice(name)
	}
	return !slices.ContainsFunc(values, func(value string) bool { return !slices.Contains([]string{"", "off", "false"}, value) })
}

func flagNames(flags []cli.Flag) (names []string) {
	for _, f := range flags {
		names = append(names, f.Names()[0])
	}
	return names
}
