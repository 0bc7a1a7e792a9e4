package main

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/admin"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/membership"
)

// machineSettings returns the lines that --machine adds to the configuration file. state is nil on a new machine.
func machineSettings(c *cli.Context, config unitConfig, state *machine.State) (settings []setting, err error) {
	text := c.String("machine")
	if text == "" {
		return nil, nil
	}
	addr, err := machine.ParseAddr(text)
	if err != nil {
		return nil, cmdline.Usagef("--machine %q: %s", text, err)
	}
	if config.nodeFlag(c.App, "store") != "" {
		return nil, cmdline.Usagef("--machine cannot be used with the --store of %s; see px help nats", packageConfig)
	}
	known, _ := machine.ParseAddr(config.flag(c.App, "up", "machine")) // empty if the file has none
	if state != nil {
		known = state.Self().Addr
	}
	switch {
	case known != "" && known != addr:
		return nil, fmt.Errorf("this machine already has the address %s; "+
			"to change it, edit PX_MACHINE in %s, and restart px-machine", known, packageConfig)
	case state != nil:
		return nil, nil
	case known == "":
		settings = append(settings, setting{cmdline.EnvName("machine"), text})
	}
	// A wrong address must be noticed while the old units still run.
	listener, err := membership.Listen(net.JoinHostPort(addr.Host(), "0"))
	if err != nil {
		return nil, fmt.Errorf("--machine %s: use an address of one of this host's network interfaces: %w", text, err)
	}
	listener.Close()
	if config["MACHINE_OPTIONS"] != "" {
		return settings, nil
	}
	options, err := carryOptions(c.App, config, addr)
	if options != "" {
		settings = append(settings, setting{"MACHINE_OPTIONS", options})
	}
	return settings, err
}

// carryOptions returns the flags of px-router and px-shard@NAME as a line for px-machine, which ignores their lines.
func carryOptions(app *cli.App, config unitConfig, addr machine.Addr) (string, error) {
	var carried []option
	for _, line := range []optionLine{{"ROUTER_OPTIONS", "router"}, {"SHARD_OPTIONS", "shard"}} {
		earlier := carried
		for _, o := range parseOptions(app.Command(line.command), config[line.variable]) {
			host, port, _ := net.SplitHostPort(o.value)
			isRouterPort := line.command == "router" && o.name == "listen" && port == strconv.Itoa(addr.Port(machine.PortRouter))
			isImplied := slices.Contains([]string{"127.0.0.1", "localhost", addr.Host()}, host)
			isEverywhere := host == "" || net.ParseIP(host).IsUnspecified()
			isPerNode := slices.Contains([]string{"name", "listen", "advertise", "gossip", "join"}, o.name)
			conflicts := slices.ContainsFunc(earlier, func(e option) bool { return e.name == o.name })
			switch {
			case isRouterPort && isImplied, slices.Contains(earlier, o):
			case isRouterPort && isEverywhere, !isPerNode && !conflicts:
				carried = append(carried, o)
			default:
				return "", fmt.Errorf("cannot carry --%s over from %s to the unit px-machine, so nothing was changed; "+
					"remove that flag from %s, or set MACHINE_OPTIONS there, and then repeat this command",
					o.name, line.variable, packageConfig)
			}
		}
	}
	return formatOptions(carried), nil
}

// option is a flag in a line such as ROUTER_OPTIONS.
type option struct{ name, value string }

func parseOptions(command *cli.Command, line string) (options []option) {
	args := cmdline.SplitOptions(line)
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

// retireNodeUnits stops and disables the units that px-machine replaces.
func retireNodeUnits(ctx context.Context) error {
	if err := systemctl(ctx, "disable", "px-router.service", "px-shard@.service"); err != nil {
		return err
	}
	return systemctl(ctx, "stop", "px-router.service", "px-shard@*")
}

// printSetupToken ends px setup --machine.
func printSetupToken(c *cli.Context, machines *admin.Machines) error {
	fmt.Fprintf(c.App.ErrWriter, "px: within %s, run sudo px setup --join TOKEN on two more machines. Keep this token private:\n",
		cmdline.ShortDuration(defaultTokenLifetime))
	_, err := fmt.Fprintln(c.App.Writer, machines.NewToken(time.Now().Add(defaultTokenLifetime)).Encode())
	return err
}
