package setup

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
)

// ConfigFile is the configuration file of the package.
const ConfigFile = "/etc/px.conf"

// OptionLine is a line of the configuration file that has the flags of one systemd unit.
type OptionLine struct{ Variable, Command string }

// OptionLines returns the lines of all units.
func OptionLines() []OptionLine {
	return []OptionLine{
		{"SHARD_OPTIONS", "shard"},
		{"ROUTER_OPTIONS", "router"},
		{"MACHINE_OPTIONS", "up"},
		{"SSH_OPTIONS", "ssh"},
		{"WEB_OPTIONS", "web"},
	}
}

// Config holds the variables of the configuration file, as the systemd units receive them.
type Config struct {
	Values   map[string]string
	Commands *cli.App // defines the flags that the variables and option lines set
}

func (c Config) clone() Config { return c.with(c.Values) }

// with returns a Config with a copy of other values.
func (c Config) with(values map[string]string) Config {
	c.Values = map[string]string{}
	maps.Copy(c.Values, values)
	return c
}

// Flag returns the value that the unit for a command gives a flag, or "" if it gives none.
func (c Config) Flag(command, name string) string {
	var args []string
	for _, line := range OptionLines() {
		if line.Command == command {
			args = cmdline.SplitOptions(c.Values[line.Variable])
		}
	}
	value := cmdline.FlagValue(c.Commands.Command(command), name, args, func(variable string) string { return c.Values[variable] })
	if value == "off" {
		return ""
	}
	return value
}

// NodeFlag returns the value of a flag on which all nodes agree, such as --store.
func (c Config) NodeFlag(name string) string {
	return cmp.Or(c.Flag("router", name), c.Flag("up", name))
}

func (c Config) web(name string) string { return c.Flag("web", name) }

// joinsCluster reports whether the configuration has a join token.
func (c Config) joinsCluster() bool {
	return c.Flag("up", "join-file") != "" || machine.IsToken(c.Flag("up", "join"))
}

// isMachine reports whether the configuration is for one of several machines.
func (c Config) isMachine() bool { return c.joinsCluster() || c.Flag("up", "machine") != "" }

// UsesMachineUnit reports whether a single machine runs px-machine instead of px-router and px-shard@NAME. exists
// reports whether a file exists; unlike systemctl, that works in a unit's sandbox.
func (c Config) UsesMachineUnit(exists func(path string) bool) bool {
	return !exists(enabledLink("px-router")) && (c.Values["MACHINE_OPTIONS"] != "" || exists(enabledLink("px-machine")))
}

// enabledLink returns the file that exists if a service of the package starts at boot.
func enabledLink(service string) string {
	return "/etc/systemd/system/multi-user.target.wants/" + service + ".service"
}

// mapFlags replaces the value of each flag, in variables and option lines, with the result of edit. An empty result
// removes the flag. edit receives a variable once for each command that reads it.
func (c Config) mapFlags(edit func(command, flag, value string) string) {
	for _, line := range OptionLines() {
		for _, flag := range c.Commands.Command(line.Command).Flags {
			for _, name := range cmdline.Variables(flag) {
				if c.Values[name] == "" {
					continue
				}
				if c.Values[name] = edit(line.Command, flag.Names()[0], c.Values[name]); c.Values[name] == "" {
					delete(c.Values, name)
				}
			}
		}
		before := c.options(line)
		var after []option
		for _, o := range before {
			if o.value == "" { // It overrides a variable.
				after = append(after, o)
			} else if value := edit(line.Command, o.name, o.value); value != "" {
				after = append(after, option{o.name, value})
			}
		}
		if !slices.Equal(before, after) {
			c.Values[line.Variable] = formatOptions(after)
		}
	}
}

// removeFlags removes the variables and options of the flags that match.
func (c Config) removeFlags(matches func(flag string) bool) {
	c.mapFlags(func(_, flag, value string) string {
		if matches(flag) {
			return ""
		}
		return value
	})
}

// files returns the paths that the configuration names, each with one of the flags that name it.
func (c Config) files() map[string]string {
	files := map[string]string{}
	for _, line := range OptionLines() {
		for _, f := range c.Commands.Command(line.Command).Flags {
			if flag, ok := f.(*cli.StringFlag); ok && flag.TakesFile {
				files[c.Flag(line.Command, flag.Name)] = flag.Name
			}
		}
	}
	delete(files, "")
	return files
}

// option is a flag in an option line.
type option struct{ name, value string }

func (c Config) options(line OptionLine) (options []option) {
	command, args := c.Commands.Command(line.Command), cmdline.SplitOptions(c.Values[line.Variable])
	for i := 0; i < len(args); i++ {
		name := cmdline.FlagName(args[i])
		if flag := cmdline.FindFlag(command, name); flag != nil {
			name = flag.Names()[0]
		}
		_, value, hasValue := strings.Cut(args[i], "=")
		if _, takesValue := cmdline.KnownFlag(command, args[i]); takesValue && i+1 < len(args) {
			i++
			value = args[i]
		} else if !hasValue {
			value = "true"
		}
		options = append(options, option{name, value})
	}
	return options
}

func formatOptions(options []option) string {
	var args []string
	for _, o := range options {
		arg := "--" + o.name + "=" + o.value
		if strings.ContainsAny(arg, " \t\r\n\"'\\") {
			arg = cmdline.Quote(arg)
		}
		args = append(args, arg)
	}
	return strings.Join(args, " ")
}

// DialableAddr returns the address at which this host reaches a listener, or "" if that is unknown. It prefers the
// spelling of the clients' default router, because saved keys are named after the router.
func DialableAddr(listen string) string {
	host, port, err := net.SplitHostPort(listen)
	if err != nil || port == "0" {
		return ""
	}
	if host == "" || host == "127.0.0.1" || net.ParseIP(host).IsUnspecified() {
		host = "localhost"
	}
	return net.JoinHostPort(host, port)
}
